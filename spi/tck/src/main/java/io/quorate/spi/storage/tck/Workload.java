package io.quorate.spi.storage.tck;

import static io.quorate.spi.storage.tck.RaftLogContract.entry;
import static io.quorate.spi.storage.tck.StateStoreContract.KEYS;
import static io.quorate.spi.storage.tck.StateStoreContract.LAST;
import static io.quorate.spi.storage.tck.StateStoreContract.META;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.WriteBatch;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;

/**
 * An endless sequence of batches, numbered from 1. The content after each batch is a function of
 * its number, so another process or thread can tell whether it sees a whole number of batches.
 */
enum Workload {
    SMALL_BATCHES(3, 500),
    /** Finds backends that split a batch into several transactions. */
    LARGE_BATCHES(1100, 1000),
    /** Also resets the log, or installs snapshots and defragments the state store. */
    SNAPSHOTS(20, 500),
    /** Like {@link #LARGE_BATCHES}, for limits of up to 65,536 operations or 16 MiB. */
    HUGE_BATCHES(66_000, 256),
    /** Also defragments the state store on another thread. */
    DEFRAGMENTATIONS(3, 500);

    static final LogIdentity IDENTITY = new LogIdentity(-17, -18);
    private static final int RECENT_BATCHES = 16;

    /** The number of entries or records in a batch. */
    private final int width;

    private final int valueBytes;

    Workload(int width, int valueBytes) {
        this.width = width;
        this.valueBytes = valueBytes;
    }

    private static String lost(long recovered, long acknowledged) {
        return "recovered %d of %d batches that were reported as durable"
                .formatted(recovered, acknowledged);
    }

    // ---- Raft log: batch n has term n ----

    /** Every third batch has a long uncommitted suffix, which the next one replaces. */
    long lastIndex(long n) {
        return n * width + (n % 3 == 1 ? 2 * Math.min(width, 2000) : 0);
    }

    HardState hardState(long n) {
        return new HardState(n, -n, (n - 1) * width);
    }

    private List<LogEntry> entriesAfter(long base, long n) {
        return LongStream.rangeClosed(base + 1, lastIndex(n))
                .mapToObj(i -> entry(i, Math.min(n, Math.ceilDiv(i, width)), valueBytes))
                .toList();
    }

    CompletableFuture<Void> append(RaftLog log, long n) {
        return log.append(entriesAfter((n - 1) * width, n), hardState(n));
    }

    LogModel logAfter(long n, long base) {
        long baseTerm = Math.ceilDiv(base, width);
        return new LogModel(base, baseTerm, base, entriesAfter(base, n), hardState(n), IDENTITY);
    }

    void writeForever(RaftLog log) {
        SyncTrap.delaySyncs();
        log.initialize(IDENTITY);
        for (long n = 1; ; n++) {
            append(log, n).join();
            WriterProcess.report(n);
            if (this == SNAPSHOTS) log.reset(n * width, n);
            else log.compact(compactIndex(n));
        }
    }

    private long compactIndex(long n) {
        return Math.max(0, this == HUGE_BATCHES ? n - 1 : n - n % 5 - 2) * width;
    }

    /** Asserts that a log holds whole batches of {@link #writeForever(RaftLog)}. */
    void assertRecovered(RaftLog log, long acknowledged) {
        long n = log.hardState().term();
        assertTrue(n >= acknowledged, lost(n, acknowledged));
        long maxBase = this == SNAPSHOTS ? (n - 1) * width : compactIndex(n);
        LogModel expected = logAfter(n, Math.min(log.baseIndex(), maxBase));
        if (this == SNAPSHOTS && log.baseIndex() > maxBase) expected = expected.reset(n * width, n);
        assertEquals("", expected.difference(log), "partial batch or reset");
    }

    // ---- state store: batch n has index n ----

    static LogPosition position(long n) {
        return new LogPosition(n, n);
    }

    private byte[] value(long i, long n) {
        return entry(i, n, valueBytes).data();
    }

    CompletableFuture<Void> commit(StateStore store, long n, Durability durability) {
        WriteBatch batch = new WriteBatch();
        batch.clear(META);
        batch.delete(KEYS, WriterProcess.key(n - 1));
        for (long i = n; i < n + width; i++) batch.put(KEYS, WriterProcess.key(i), value(i, n));
        batch.put(META, WriterProcess.key(n), value(0, n));
        batch.put(LAST, WriterProcess.key(n % RECENT_BATCHES), value(0, n));
        return store.commit(batch, position(n), durability);
    }

    StateModel stateAfter(long n) {
        TreeMap<byte[], byte[]> keys = new TreeMap<>(Arrays::compareUnsigned);
        TreeMap<byte[], byte[]> meta = new TreeMap<>(Arrays::compareUnsigned);
        TreeMap<byte[], byte[]> last = new TreeMap<>(Arrays::compareUnsigned);
        for (long i = n; i < n + width; i++) keys.put(WriterProcess.key(i), value(i, n));
        meta.put(WriterProcess.key(n), value(0, n));
        for (long i = Math.max(1, n - RECENT_BATCHES); i <= n; i++) {
            last.put(WriterProcess.key(i % RECENT_BATCHES), value(0, i));
        }
        return new StateModel(position(n), Map.of(KEYS, keys, META, meta, LAST, last));
    }

    /** Writes batch n, and returns the number of the last batch that must survive a crash. */
    long write(StateStore store, long n) {
        if (this == SNAPSHOTS && n % 3 == 0) {
            stateAfter(n).installIn(store);
            return n;
        }
        boolean sync = n % 2 == 1;
        commit(store, n, sync ? Durability.SYNC : Durability.LAZY).join();
        if (this == SNAPSHOTS && n % 3 == 2) store.defragment();
        return sync ? n : store.durableApplied().index();
    }

    void writeForever(StateStore store) {
        SyncTrap.delaySyncs();
        CompletableFuture<Void> defragmentation = CompletableFuture.completedFuture(null);
        for (long n = 1; ; n++) {
            if (this == DEFRAGMENTATIONS && defragmentation.isDone()) {
                defragmentation.join();
                defragmentation = Races.start(store::defragment);
            }
            WriterProcess.report(write(store, n));
        }
    }

    /** Asserts that a store holds whole batches, and the position of the last one. */
    void assertRecovered(StateStore store, long acknowledged) {
        long n = store.applied().index();
        assertTrue(n >= acknowledged, lost(n, acknowledged));
        assertEquals("", stateAfter(n).difference(store), "the recovered state matches no commit");
        store.verify();
    }
}
