package io.quorate.backend.file.wal;

import static io.quorate.backend.file.FaultyBackends.decorateChannels;
import static io.quorate.backend.file.FaultyBackends.intercept;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.backend.file.FileStorageProvider;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.tck.TestStorageEnv;
import io.quorate.spi.toolkit.NioFileIo;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

/** Closes the log at the one moment that the TCK's race of reads with a close rarely hits. */
class WalCloseTest {
    @TempDir private Path directory;

    private final AtomicReference<Runnable> beforeRead = new AtomicReference<>(() -> {});

    @Test
    void closeDuringADiskReadIsNoStorageFailure() {
        TestStorageEnv env =
                TestStorageEnv.forDirectory(directory)
                        .withFileIo(decorateChannels(new NioFileIo(), this::interceptReads))
                        .with("segment-bytes", "64KiB")
                        .with("cache-bytes", "0");
        try (RaftLog log = new FileStorageProvider().openLog(env)) {
            for (long index = 1; index <= 3; index++) {
                log.append(List.of(new LogEntry(index, 1, 0, new byte[100])), null).join();
            }
            beforeRead.set(log::close);

            assertThrows(
                    StorageException.ClosedException.class, () -> log.read(1, 2, Long.MAX_VALUE));
            assertEquals(List.of(), env.reportedFailures());
        }
    }

    private FileIo.Channel interceptReads(FileIo.Channel file) {
        return intercept(
                FileIo.Channel.class,
                file,
                "read",
                (_, args) -> {
                    beforeRead.get().run();
                    return file.read((ByteBuffer) args[0], (long) args[1]);
                });
    }
}
