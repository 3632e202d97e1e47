package io.quorate.benchmarks.process;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Runs external programs. */
public final class Commands {
    private Commands() {}

    /**
     * Runs a program, waits for it to exit, and returns its standard output and error.
     *
     * @throws IOException if it cannot be started or fails; the message contains its output
     */
    public static String run(List<String> command) throws IOException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.onExit().join().exitValue() != 0) {
            throw new IOException(String.join(" ", command) + " failed:\n" + output);
        }
        return output;
    }
}
