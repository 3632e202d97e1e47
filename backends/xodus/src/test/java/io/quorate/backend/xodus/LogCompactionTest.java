package io.quorate.backend.xodus;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.tck.SimulatedDisk;
import io.quorate.spi.storage.tck.SimulatedDisk.Operation;
import io.quorate.spi.storage.tck.TestStorageEnv;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Verifies that compaction is incremental. A member compacts about 100,000 entries at a time, and
 * must keep serving writes meanwhile.
 */
class LogCompactionTest {
    private static final int ENTRY_COUNT = 5_000;

    private final SimulatedDisk disk = new SimulatedDisk();

    @Test
    void appendDoesNotWaitForWholeCompaction() throws Exception {
        SimulatedDisk diskAfterAppend;
        try (RaftLog log = openLog(disk)) {
            log.append(entries(1, ENTRY_COUNT - 1), null).join();
            // A group commit may delete up to twice as many entries as it appends, so keep the last
            // append small.
            log.append(entries(ENTRY_COUNT, 1), new HardState(1, 1, ENTRY_COUNT)).join();
            DiskOperationBlocker writeBlocker =
                    new DiskOperationBlocker(disk, operation -> operation == Operation.OVERWRITE);
            log.compact(ENTRY_COUNT);
            writeBlocker.awaitBlocked();
            CompletableFuture<SimulatedDisk> diskCopyFuture =
                    log.append(entries(ENTRY_COUNT + 1, 1), null).thenApply(done -> disk.copy());
            writeBlocker.release();
            diskAfterAppend = diskCopyFuture.get(60, TimeUnit.SECONDS);
        }
        try (RaftLog log = openLog(diskAfterAppend)) {
            assertTrue(log.baseIndex() < ENTRY_COUNT, "the whole compaction ran before the append");
            assertEquals(ENTRY_COUNT + 1, log.lastIndex());
            assertEquals(1, log.baseTerm());
        }
        // The remaining entries are deleted by the time the log is closed.
        try (RaftLog log = openLog(disk)) {
            assertEquals(ENTRY_COUNT, log.baseIndex());
            assertEquals(1, log.baseTerm());
        }
    }

    private static RaftLog openLog(SimulatedDisk disk) {
        return new XodusStorageProvider()
                .openLog(TestStorageEnv.forDirectory(Path.of("log")).withFileIo(disk));
    }

    private static List<LogEntry> entries(long firstIndex, int count) {
        List<LogEntry> entries = new ArrayList<>(count);
        for (long i = firstIndex; i < firstIndex + count; i++) {
            entries.add(new LogEntry(i, 1, 0, new byte[9]));
        }
        return entries;
    }
}
