package io.quorate.setup;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/** Runs the programs that the setup needs. */
final class Subprocess {
    private Subprocess() {}

    /**
     * Runs a command, and returns its output without the white space around it.
     *
     * @throws IOException with the output, if it fails
     */
    static String run(Object... command) throws IOException {
        List<String> words = Stream.of(command).map(Object::toString).toList();
        Process process = new ProcessBuilder(words).redirectErrorStream(true).start();
        process.getOutputStream().close();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
        if (process.onExit().join().exitValue() == 0) return output;
        throw new IOException("\"%s\" failed: %s".formatted(String.join(" ", words), output));
    }
}
