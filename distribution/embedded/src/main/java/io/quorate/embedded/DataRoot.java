package io.quorate.embedded;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/**
 * The directory that holds the data of a cluster's members.
 *
 * @param isTemporary whether {@link #close} deletes the directory
 */
record DataRoot(Path path, boolean isTemporary) implements AutoCloseable {
    static DataRoot persistent(Path path) {
        return new DataRoot(path, false);
    }

    static DataRoot temporary() {
        try {
            return new DataRoot(Files.createTempDirectory("quorate-embedded-"), true);
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "cannot create a temporary directory; check java.io.tmpdir", e);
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
