package io.quorate.spi.toolkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;

class FileLockTest {
    @Test
    void refusedAttemptInThisProcessKeepsOtherProcessesOut(@TempDir Path directory)
            throws Exception {
        Path file = directory.resolve("LOCK");
        Path alias = Files.createSymbolicLink(directory.resolve("alias"), directory);
        Path probe =
                Files.writeString(
                        directory.resolve("Probe.java"),
                        """
                        void main(String[] args) throws Exception {
                            IO.print(new RandomAccessFile(args[0], "rw").getChannel().tryLock());
                        }
                        """);
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        try (var _ = new NioFileIo().lock(file);
                var _ = new NioFileIo().lock(directory.resolve("other"))) {
            assertThrows(
                    StorageException.LockedException.class,
                    () -> new NioFileIo().lock(alias.resolve("LOCK")));
            Process process = new ProcessBuilder(java, probe.toString(), file.toString()).start();
            assertEquals("null", process.inputReader().readLine());
        }
        new NioFileIo().lock(file).close();
    }
}
