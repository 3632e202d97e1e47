package io.quorate.packager;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Runs programs of this machine to their end. */
final class Tools {
    private Tools() {}

    static Optional<Path> find(String program) {
        return Arrays.stream(System.getenv().getOrDefault("PATH", "").split(":"))
                .map(folder -> Path.of(folder, program))
                .filter(Files::isExecutable)
                .findFirst();
    }

    /**
     * Writes an archive that does not show when or by which user it was made.
     *
     * @param what further options of GNU tar, then names in the folder
     */
    static void tar(Path archive, Path folder, String... what) throws IOException {
        ProcessBuilder tar =
                new ProcessBuilder("tar", "-cf", archive.toString(), "-C", folder.toString());
        tar.command().addAll(List.of("--format=gnu", "--sort=name", "--mtime=" + Trees.TIME));
        tar.command().addAll(List.of("--owner=0", "--group=0", "--numeric-owner"));
        tar.command().addAll(List.of(what));
        run(tar);
    }

    static String run(String... command) throws IOException {
        return run(new ProcessBuilder(command));
    }

    /**
     * @return what the program printed, on both streams
     * @throws PackException with that text, when it failed
     */
    static String run(ProcessBuilder command) throws IOException {
        String name = Path.of(command.command().getFirst()).getFileName().toString();
        Process process = command.redirectErrorStream(true).start();
        process.getOutputStream().close();
        try (InputStream in = process.getInputStream()) {
            String output = new String(in.readAllBytes(), StandardCharsets.UTF_8);
            if (process.waitFor() == 0) return output;
            throw new PackException(
                    name + " ended with " + process.exitValue() + ": " + output.strip());
        } catch (InterruptedException e) {
            process.destroy();
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while " + name + " ran", e);
        }
    }
}
