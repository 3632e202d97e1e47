package io.quorate.backend.file.wal;

import static io.quorate.backend.file.FaultyBackends.decorateChannels;
import static io.quorate.backend.file.FaultyBackends.intercept;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.backend.file.FileStorageProvider;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.tck.TestStorageEnv;
import io.quorate.spi.toolkit.NioFileIo;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** Tests that recovery does not mistake the old content of a recycled segment for records. */
class WalRecoveryTest {
    private static final long SEGMENT_BYTES = 1 << 20;

    /** Two segments in use, the next one, two spare files, and the small initial segments. */
    private static final long MAX_LOG_BYTES = 6 * SEGMENT_BYTES;

    private static final int ENTRIES_PER_SEGMENT = 900;

    @TempDir private Path directory;

    /** The kind and term of an ordinary entry also resemble a length and a small segment ID. */
    @Test
    void readsTheLogOnceIfEntriesResembleRecordHeaders() {
        ByteBuffer headers = ByteBuffer.allocate(1024);
        for (long segmentId = 1; headers.hasRemaining(); segmentId++) {
            headers.putInt(300 << 10).putInt(0).putLong(segmentId);
        }
        AtomicLong readBytes = new AtomicLong();
        TestStorageEnv env =
                TestStorageEnv.forDirectory(directory)
                        .withFileIo(countingReads(readBytes))
                        .with("segment-bytes", Long.toString(SEGMENT_BYTES));
        for (long restart = 0; restart < 8; restart++) {
            readBytes.set(0);
            try (RaftLog log = new FileStorageProvider().openLog(env)) {
                assertTrue(
                        readBytes.get() <= MAX_LOG_BYTES,
                        "restart " + restart + " read " + readBytes + " bytes");
                assertEquals(restart * ENTRIES_PER_SEGMENT, log.lastIndex());
                for (int i = 0; i < ENTRIES_PER_SEGMENT; i++) {
                    log.append(
                            List.of(new LogEntry(log.lastIndex() + 1, 1, 0, headers.array())),
                            null);
                }
                log.append(List.of(), new HardState(1, 0, log.lastIndex())).join();
                log.compact(log.lastIndex());
            }
        }
    }

    private static FileIo countingReads(AtomicLong bytes) {
        return decorateChannels(
                new NioFileIo(),
                file ->
                        intercept(
                                FileIo.Channel.class,
                                file,
                                "read",
                                (_, readArgs) -> {
                                    bytes.addAndGet(((ByteBuffer) readArgs[0]).remaining());
                                    return file.read((ByteBuffer) readArgs[0], (long) readArgs[1]);
                                }));
    }
}
