package io.quorate.engine.backup.restore;

import io.quorate.engine.node.apply.LogReplayer;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.index.HeapGuard;
import io.quorate.engine.state.model.Alarm;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;

import java.util.List;

/** The state machine that a restore replays into. It is never synced. Not thread-safe. */
final class ScratchState implements AutoCloseable {
    private static final int COMPACTION_STEP_RECORDS = 10_000;

    /** A batch of this size is still in the CPU's cache when it is committed. */
    private static final long BATCH_BYTES = 512 << 10;

    /** The approximate size of an entry in the key index. */
    private static final int ENTRY_OVERHEAD_BYTES = 128;

    private static final long MIN_BYTES_BETWEEN_COMPACTIONS = 16 << 20;

    /**
     * A state without compacted history, which therefore depends only on the log.
     *
     * @param view must be closed by the caller
     */
    record Frozen(ReadView view, long revision, List<Alarm> alarms) {}

    private final PipelinedStateStore store;
    private final StateWriter state;
    private long bytesSinceCompaction;

    ScratchState(StateStore scratch) {
        this.store = new PipelinedStateStore(scratch);
        this.state = StateWriter.open(store);
    }

    long revision() {
        return state.revision();
    }

    long index() {
        return state.applied().index();
    }

    void apply(LogEntry entry) {
        LogReplayer.apply(entry, state);
        if (state.uncommittedHeapBytes() > BATCH_BYTES) state.commit(Durability.LAZY).join();
        bytesSinceCompaction += entry.data().length + ENTRY_OVERHEAD_BYTES;
    }

    /**
     * Keeps the memory and the disk space near those that the cluster needed. A compaction scans
     * the whole store, so it waits until the store may have grown by a quarter.
     *
     * @throws io.quorate.spi.storage.StorageException.FatalException if the heap is almost full
     */
    void reclaim() {
        if (state.kv().isCompactionPending()
                && bytesSinceCompaction
                        > Math.max(
                                MIN_BYTES_BETWEEN_COMPACTIONS, state.storage().sizeInUse() / 4)) {
            compactAndCommit();
        }
        HeapGuard.check();
        HeapGuard.checkBudget(state.storage().memoryBytes());
    }

    /** Returns the current state, which later entries do not affect. */
    Frozen freeze() {
        compactAndCommit();
        return new Frozen(state.storage().view(), state.revision(), state.alarms());
    }

    private void compactAndCommit() {
        state.commit(Durability.LAZY).join();
        while (state.kv().isCompactionPending()) {
            state.compactStep(COMPACTION_STEP_RECORDS);
            state.commit(Durability.LAZY).join();
            bytesSinceCompaction = 0;
        }
    }

    @Override
    public void close() {
        try (store) {
            state.close();
        }
    }
}
