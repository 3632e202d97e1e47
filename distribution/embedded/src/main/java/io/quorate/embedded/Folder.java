package io.quorate.embedded;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/**
 * Where members keep their data.
 *
 * @param isTemporary whether closing deletes it
 */
record Folder(Path path, boolean isTemporary) implements AutoCloseable {
    static Folder kept(Path path) {
        return new Folder(path, false);
    }

    static Folder temporary() {
        try {
            return new Folder(Files.createTempDirectory("quorate-embedded-"), true);
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "cannot make a temporary directory; check java.io.tmpdir", e);
        }
    }

    @Override
    public void close() {
        if (!isTemporary || Files.notExists(path)) return;
        try (Stream<Path> files = Files.walk(path)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) Files.delete(file);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot delete " + path, e);
        }
    }
}
