package io.quorate.packager;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;

/** Runs programs of the build host and waits for them. */
final class ExternalTools {
    private ExternalTools() {}

    static Optional<Path> findOnPath(String program) {
        return Arrays.stream(System.getenv().getOrDefault("PATH", "").split(":"))
                .map(directory -> Path.of(directory, program))
                .filter(Files::isExecutable)
                .findFirst();
    }

    static String run(String... command) throws IOException {
        return run(new ProcessBuilder(command));
    }

    /**
     * Runs a program.
     *
     * @return its combined standard output and error
     * @throws PackagingException with that output if the program fails
     */
    static String run(ProcessBuilder command) throws IOException {
        String name = Path.of(command.command().getFirst()).getFileName().toString();
        Process process = command.redirectErrorStream(true).start();
        process.getOutputStream().close();
        try (InputStream in = process.getInputStream()) {
            String output = new String(in.readAllBytes(), StandardCharsets.UTF_8);
            if (process.waitFor() == 0) return output;
            throw new PackagingException(
                    name + " exited with code " + process.exitValue() + ": " + output.strip());
        } catch (InterruptedException e) {
            process.destroy();
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while running " + name, e);
        }
    }
}
