package io.quorate.backend.file.wal;

import static io.quorate.backend.file.FaultyBackends.decorateChannels;
import static io.quorate.backend.file.FaultyBackends.intercept;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.backend.file.FileStorageProvider;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.tck.SimulatedDisk;
import io.quorate.spi.storage.tck.TestStorageEnv;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/** Tests the head marker and segment rollover. */
class WalHeadMarkerTest {
    private static final Path DIRECTORY = Path.of("/log");

    private final SimulatedDisk disk = new SimulatedDisk();

    @Test
    void appendWithinASegmentNeedsOneFsync() throws IOException {
        try (RaftLog log = open(disk)) {
            append(log, 10);
            Path segment = DIRECTORY.resolve(WalSegment.fileName(newestSegmentId()));
            AtomicInteger fsyncCount = new AtomicInteger();
            disk.injectFaults((operation, path) -> {
                // The next segment is prepared on another thread.
                boolean isWriterThread =
                        Thread.currentThread().getName().equals("quorate-log-writer");
                if (operation.isSync() && (isWriterThread || path.equals(segment))) {
                    fsyncCount.incrementAndGet();
                }
            });
            for (int i = 0; i < 100; i++) append(log, 10);
            assertEquals(100, fsyncCount.get());
        }
    }

    /** An interrupted copy into a preallocated file produces this kind of corruption. */
    @Test
    void syncedRecordsOverwrittenWithZerosAreCorruption() throws IOException {
        try (RaftLog log = open(disk)) {
            for (int i = 0; i < 5; i++) append(log, 10);
        }
        long syncedOffset = WalWatermark.read(disk, DIRECTORY, newestSegmentId());
        assertTrue(syncedOffset > WalFormat.SEGMENT_HEADER_BYTES);
        Path segment = DIRECTORY.resolve(WalSegment.fileName(newestSegmentId()));
        for (long from = syncedOffset - 48; from >= 0; from -= 8) {
            try (FileIo.Channel file = disk.open(segment, FileIo.Mode.READ_WRITE)) {
                file.write(ByteBuffer.allocate((int) (syncedOffset - from)), from);
            }
            assertThrows(
                    StorageException.CorruptionException.class, () -> open(disk), "from " + from);
        }
    }

    /** On a copy-on-write file system, a write to a preallocated segment can fail partway. */
    @Test
    void appendAfterAFailedSegmentSwitchSurvivesARestart() {
        AtomicBoolean diskFull = new AtomicBoolean();
        TestStorageEnv env =
                TestStorageEnv.forDirectory(DIRECTORY).withFileIo(partiallyWritingFileIo(diskFull));
        // Each large entry needs its own segment. The failed segment has the full size, so it is
        // recycled instead of deleted.
        try (RaftLog log = new FileStorageProvider().openLog(env.with("segment-bytes", "64KiB"))) {
            append(log, 40_000);
            append(log, 40_000);
            diskFull.set(true);
            Exception error = assertThrows(CompletionException.class, () -> append(log, 40_000));
            assertInstanceOf(StorageException.NoSpaceException.class, error.getCause());
            diskFull.set(false);
            append(log, 10);
        }
        try (RaftLog log = open(disk)) {
            assertEquals(3, log.lastIndex());
            assertEquals(10, log.read(3, 4, Long.MAX_VALUE).getFirst().data().length);
        }
    }

    /**
     * Returns a file system on which, while the flag is set, a write stores its first bytes and
     * then reports a full disk.
     */
    private FileIo partiallyWritingFileIo(AtomicBoolean diskFull) {
        return decorateChannels(
                disk,
                file ->
                        intercept(
                                FileIo.Channel.class,
                                file,
                                "write",
                                (_, writeArgs) -> {
                                    ByteBuffer bytes = (ByteBuffer) writeArgs[0];
                                    if (diskFull.get()) bytes.limit(Math.min(bytes.limit(), 4096));
                                    file.write(bytes, (long) writeArgs[1]);
                                    if (diskFull.get()) {
                                        throw new FileIo.DiskFullException("full", null);
                                    }
                                    return null;
                                }));
    }

    private long newestSegmentId() throws IOException {
        return WalHeadMarker.find(disk, DIRECTORY).segmentId();
    }

    private static RaftLog open(FileIo io) {
        return new FileStorageProvider()
                .openLog(TestStorageEnv.forDirectory(DIRECTORY).withFileIo(io));
    }

    private static void append(RaftLog log, int bytes) {
        log.append(List.of(new LogEntry(log.lastIndex() + 1, 1, 0, new byte[bytes])), null).join();
    }
}
