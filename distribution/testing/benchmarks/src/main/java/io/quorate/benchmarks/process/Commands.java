package io.quorate.benchmarks.process;

import io.quorate.benchmarks.config.BenchmarkOptions;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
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

    /** Builds a program in {@code src/main/go} unless it is up to date, and returns its path. */
    public static Path buildGoProgram(String name) throws IOException {
        Path home = BenchmarkOptions.home().toAbsolutePath();
        Path program = home.resolve("target/go").resolve(name);
        String sources = home.resolve("src/main/go").resolve(name).toString();
        run(List.of("go", "-C", sources, "build", "-buildvcs=false", "-o", program.toString()));
        return program;
    }
}
