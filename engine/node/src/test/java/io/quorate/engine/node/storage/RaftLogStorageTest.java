package io.quorate.engine.node.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.SimulatedLog;
import io.quorate.engine.node.snapshot.OutgoingSnapshots;
import io.quorate.engine.node.snapshot.SnapshotFormat;
import io.quorate.engine.raft.LogStorage;
import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.HardState;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;

class RaftLogStorageTest {
    private static final OutgoingSnapshots NO_SNAPSHOTS =
            new OutgoingSnapshots(
                    () -> {
                        throw new AssertionError("unexpected snapshot request");
                    },
                    SnapshotFormat.NATIVE);

    private final SimulatedLog log = new SimulatedLog();
    private final RaftLogStorage storage =
            new RaftLogStorage(
                    log, bytes -> {}, Long.MAX_VALUE, 0, ConfState.EMPTY, NO_SNAPSHOTS, () -> 0);

    @Test
    void commitIndexAloneIsNotWritten() {
        append(entries(1, 3, 1), new HardState(1, 7, 0));
        assertTrue(append(List.of(), new HardState(1, 7, 3)).isDone());
        assertEquals(0, log.hardState().commit());
        storage.applied(3);
        storage.append(entries(4, 4, 1), storage.commit());
        assertEquals(
                3, log.hardState().commit(), "the commit index is written with the next batch");
        append(List.of(), new HardState(1, 7, 4));
        storage.applied(4);
        storage.saveCommit();
        assertEquals(4, log.hardState().commit());
        assertEquals(List.of(3, 1, 0), log.batchSizes());
        append(List.of(), new HardState(2, 7, 4));
        assertEquals(2, log.hardState().term(), "a new term or vote is written immediately");
    }

    /**
     * The write of the vote is queued behind another write. If saveCommit wrote the vote first, the
     * queued write would complete too early.
     */
    @Test
    void saveCommitDoesNotWriteQueuedVote() {
        append(entries(1, 3, 1), new HardState(1, 7, 0));
        storage.setHardState(new HardState(2, 9, 3));
        storage.applied(3);
        storage.saveCommit();
        assertEquals(1, log.hardState().term());
        log.stall();
        assertFalse(
                storage.append(List.of(), storage.commit()).isDone(),
                "the vote is not durable yet");
        assertEquals(2, log.hardState().term());
    }

    @Test
    void commitIndexIsCappedAtAppliedWhileBatchesAreInFlight() {
        append(entries(1, 3, 1), new HardState(1, 7, 1));
        storage.applied(2);
        storage.setHardState(new HardState(1, 7, 4));
        storage.append(entries(4, 4, 1), 0);
        assertEquals(2, log.hardState().commit(), "a full disk may roll back the earlier batches");
    }

    @Test
    void appliedIndexRaisesStoredCommitIndex() {
        append(entries(1, 9, 1), new HardState(1, 7, 2));
        var restartedStorage =
                new RaftLogStorage(
                        log,
                        bytes -> {},
                        Long.MAX_VALUE,
                        5,
                        ConfState.EMPTY,
                        NO_SNAPSHOTS,
                        () -> 0);
        assertEquals(new HardState(1, 7, 5), restartedStorage.initialState().hardState());
    }

    @Test
    void restartTreatsAllMembershipChangesButTheLastAsCommitted() {
        List<Entry> entries = new ArrayList<>(entries(1, 9, 1));
        for (int index : new int[] {3, 5, 8}) {
            entries.set(index - 1, new Entry(1, index, EntryType.CONF_CHANGE, new byte[0]));
        }
        append(entries, new HardState(1, 7, 2));
        var restartedStorage =
                new RaftLogStorage(
                        log,
                        bytes -> {},
                        Long.MAX_VALUE,
                        0,
                        ConfState.EMPTY,
                        NO_SNAPSHOTS,
                        () -> 0);
        assertEquals(new HardState(1, 7, 5), restartedStorage.initialState().hardState());
    }

    @Test
    void recentEntriesAreServedFromCache() throws Exception {
        List<Entry> appendedEntries = entries(1, 3000, 1);
        storage.append(appendedEntries, storage.commit());
        List<Entry> readEntries = storage.entries(1000, 2501, Long.MAX_VALUE);
        assertEquals(1501, readEntries.size());
        assertSame(appendedEntries.get(999), readEntries.getFirst());
        storage.applied(2000);
        assertEquals(
                appendedEntries.get(999).index(),
                storage.entries(1000, 1001, 1).getFirst().index());
        assertSame(appendedEntries.get(2000), storage.entries(2001, 2002, 1).getFirst());
    }

    @Test
    void overwrittenSuffixIsUnavailable() throws Exception {
        storage.append(entries(1, 10, 1), storage.commit());
        storage.append(entries(6, 7, 2), storage.commit());
        assertEquals(7, storage.lastIndex());
        assertEquals(1, storage.term(5));
        assertEquals(2, storage.term(7));
        assertThrows(LogStorage.UnavailableException.class, () -> storage.term(8));
        assertThrows(
                LogStorage.UnavailableException.class, () -> storage.entries(6, 9, Long.MAX_VALUE));
    }

    @Test
    void readIsLimitedByBytesButNeverEmpty() throws Exception {
        storage.append(entries(1, 10, 1), storage.commit());
        assertEquals(1, storage.entries(1, 11, 0).size());
        assertEquals(2, storage.entries(1, 11, 2).size());
        storage.applied(10);
        assertEquals(
                2, storage.entries(1, 11, 2).size(), "the limit also applies to reads from disk");
    }

    @Test
    void compactedEntriesThrowCompactedException() throws Exception {
        append(entries(1, 10, 1), new HardState(1, 7, 10));
        storage.applied(10);
        storage.compact(4);
        assertEquals(5, storage.firstIndex());
        assertEquals(1, storage.term(4));
        assertThrows(LogStorage.CompactedException.class, () -> storage.term(3));
        assertThrows(
                LogStorage.CompactedException.class, () -> storage.entries(4, 6, Long.MAX_VALUE));
        assertEquals(6, storage.entries(5, 11, Long.MAX_VALUE).size());
    }

    private CompletableFuture<Void> append(List<Entry> entries, HardState hardState) {
        storage.setHardState(hardState);
        return storage.append(entries, storage.commit());
    }

    private static List<Entry> entries(long first, long last, long term) {
        return new ArrayList<>(
                LongStream.rangeClosed(first, last)
                        .mapToObj(i -> new Entry(term, i, EntryType.NORMAL, new byte[] {(byte) i}))
                        .toList());
    }
}
