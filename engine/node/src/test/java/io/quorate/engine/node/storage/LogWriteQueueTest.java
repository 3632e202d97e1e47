package io.quorate.engine.node.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.SimulatedLog;
import io.quorate.engine.node.snapshot.OutgoingSnapshots;
import io.quorate.engine.node.snapshot.SnapshotFormat;
import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.HardState;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.stream.LongStream;

/** Tests the order of log writes when a full disk rolls some of them back. */
class LogWriteQueueTest {
    private final SimulatedLog log = new SimulatedLog();
    private final LogWriteQueue writeQueue =
            new LogWriteQueue(
                    new RaftLogStorage(
                            log,
                            bytes -> {},
                            Long.MAX_VALUE,
                            0,
                            ConfState.EMPTY,
                            new OutgoingSnapshots(() -> null, SnapshotFormat.NATIVE),
                            () -> 0),
                    new DiskSpaceMonitor(1),
                    () -> {});

    private void enqueueEntries(long first, long last, long term) {
        List<Entry> entries =
                LongStream.rangeClosed(first, last)
                        .mapToObj(i -> new Entry(term, i, EntryType.NORMAL, new byte[] {1}))
                        .toList();
        writeQueue.add(entries, new HardState(term, 0, 0), List.of());
    }

    private void awaitWrites(int count) {
        for (int i = 0; i < count; i++) {
            Wait.until(() -> writeQueue.pollCompleted() != null);
        }
    }

    private void tickUntilRetry() {
        for (int i = 0; i < DiskSpaceMonitor.RETRY_TICKS; i++) {
            writeQueue.tick();
        }
    }

    @Test
    void retriedWritePrecedesLaterTruncation() {
        enqueueEntries(1, 9, 5);
        Wait.until(() -> log.durableIndex() == 9);
        log.fillDisk();
        enqueueEntries(10, 20, 5);
        Wait.until(() -> log.lastIndex() == 9);
        log.freeSpace();
        // Space is available again, but the queue has not seen the failure yet.
        enqueueEntries(8, 9, 6);
        awaitWrites(1);
        Wait.until(() -> writeQueue.pollCompleted() == null && writeQueue.isDiskFull());
        assertEquals(5, log.term(9), "the truncation must wait for the failed write");

        tickUntilRetry();
        awaitWrites(2);
        assertFalse(writeQueue.isDiskFull());
        assertTrue(writeQueue.isEmpty());
        assertEquals(9, log.lastIndex());
        assertEquals(6, log.term(8));
        assertEquals(List.of(9, 11, 2), log.batchSizes());
    }

    @Test
    void truncatingWriteDoesNotOverlapOtherWrites() {
        enqueueEntries(1, 12, 5);
        awaitWrites(1);
        log.stall();
        enqueueEntries(9, 9, 6);
        enqueueEntries(10, 11, 6);
        assertEquals(
                9,
                log.lastIndex(),
                "a rollback of the first write would leave entry 9 of term 5 before entry 10");
        log.release();
        awaitWrites(1);
        assertEquals(11, log.lastIndex());
        log.stall();
        enqueueEntries(12, 13, 6);
        enqueueEntries(13, 13, 7);
        assertEquals(6, log.term(13));
        log.release();
        awaitWrites(3);
        assertEquals(7, log.term(13));
    }

    @Test
    void snapshotCommitIndexIsNotWrittenToOldLog() {
        enqueueEntries(1, 9, 5);
        awaitWrites(1);
        writeQueue.addBeforeSnapshot(new HardState(6, 7, 100));
        awaitWrites(1);
        assertEquals(new io.quorate.spi.storage.HardState(6, 7, 0), log.hardState());
    }
}
