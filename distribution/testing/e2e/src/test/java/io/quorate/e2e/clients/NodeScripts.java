package io.quorate.e2e.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.e2e.framework.Exec;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Installs the scripts that use the npm package {@code etcd3}. */
final class NodeScripts {
    private static final Path SOURCES = Path.of("src", "test", "node").toAbsolutePath();

    private NodeScripts() {}

    /** Installs a script and its dependencies in a directory of their own, and returns its path. */
    static Path install(String script) {
        Path directory = Path.of("target", "node", script.replace(".js", "")).toAbsolutePath();
        try {
            Files.createDirectories(directory);
            for (String name : List.of("package.json", script)) {
                Files.write(directory.resolve(name), Files.readAllBytes(SOURCES.resolve(name)));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Exec.Result result =
                Exec.run(
                        "npm",
                        "install",
                        "--prefix",
                        directory,
                        "--no-audit",
                        "--prefer-offline",
                        "--fetch-retries=1",
                        "--fetch-timeout=20000",
                        "--no-fund",
                        "--ignore-scripts");
        assertEquals(0, result.exitCode(), result::stderr);
        return directory.resolve(script);
    }
}
