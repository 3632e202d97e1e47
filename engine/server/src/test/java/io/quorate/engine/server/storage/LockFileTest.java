package io.quorate.engine.server.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.atomic.AtomicBoolean;

class LockFileTest {
    @TempDir Path directory;

    @Test
    void fileExistsOnlyWhileLocked() throws IOException {
        try (var _ = LockFile.acquire(file())) {
            assertThrows(StorageException.LockedException.class, () -> LockFile.acquire(file()));
            assertTrue(Files.exists(file()));
        }
        assertFalse(Files.exists(file()));
    }

    /** The previous holder deletes the file after this one has opened it. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void otherProcessIsKeptOutAfterTheOpenedFileWasDeleted(boolean isRecreated) throws Exception {
        Path next = Files.createFile(directory.resolve("next"));
        var isFirst = new AtomicBoolean(true);
        Runnable delete =
                () -> {
                    if (!isFirst.getAndSet(false)) return;
                    assertTrue(file().toFile().delete());
                    if (isRecreated) assertTrue(next.toFile().renameTo(file().toFile()));
                };
        try (var _ = LockFile.acquire(file(), delete)) {
            String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
            Process other =
                    new ProcessBuilder(
                                    java,
                                    "-cp",
                                    "target/test-classes",
                                    OtherProcess.class.getName(),
                                    file().toString())
                            .start();
            assertEquals("refused", other.inputReader().readLine());
        }
    }

    @Test
    void symbolicLinkIsNotFollowed() throws IOException {
        Path target = directory.resolve("target");
        Files.createSymbolicLink(file(), target);
        assertThrows(IOException.class, () -> LockFile.acquire(file()));
        assertFalse(Files.exists(target));
    }

    private Path file() {
        return directory.resolve("lock");
    }

    static final class OtherProcess {
        private OtherProcess() {}

        static void main(String[] arguments) throws IOException {
            try (var file =
                    FileChannel.open(
                            Path.of(arguments[0]),
                            StandardOpenOption.CREATE,
                            StandardOpenOption.WRITE)) {
                System.out.println(file.tryLock() == null ? "refused" : "locked");
            }
        }
    }
}
