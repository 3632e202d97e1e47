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
    private static final int COUNT = 5_000;

    private final SimulatedDisk disk = new SimulatedDisk();

    @Test
    void appendDoesNotWaitForWholeCompaction() throws Exception {
        SimulatedDisk diskAfterAppend;
        try (RaftLog log = open(disk)) {
            log.append(entries(1, COUNT - 1), null).join();
            // Each group allows twice its entry count to be deleted, so keep the last group small.
            log.append(entries(COUNT, 1), new HardState(1, 1, COUNT)).join();
            DiskOperationBlocker writeBlocker =
                    new DiskOperationBlocker(disk, operation -> operation == Operation.EXTEND);
            log.compact(COUNT);
            writeBlocker.awaitBlocked();
            CompletableFuture<SimulatedDisk> diskSnapshot =
                    log.append(entries(COUNT + 1, 1), null).thenApply(done -> disk.copy());
            writeBlocker.release();
            diskAfterAppend = diskSnapshot.get(60, TimeUnit.SECONDS);
        }
        try (RaftLog log = open(diskAfterAppend)) {
            assertTrue(log.baseIndex() < COUNT, "the whole compaction ran before the append");
            assertEquals(COUNT + 1, log.lastIndex());
            assertEquals(1, log.baseTerm());
        }
        // The remaining entries are deleted by the time the log is closed.
        try (RaftLog log = open(disk)) {
            assertEquals(COUNT, log.baseIndex());
            assertEquals(1, log.baseTerm());
        }
    }

    private static RaftLog open(SimulatedDisk disk) {
        return new XodusStorageProvider()
                .openLog(TestStorageEnv.forDirectory(Path.of("log")).withFileIo(disk));
    }

    private static List<LogEntry> entries(long from, int count) {
        List<LogEntry> entries = new ArrayList<>(count);
        for (long i = from; i < from + count; i++) entries.add(new LogEntry(i, 1, 0, new byte[9]));
        return entries;
    }
}
