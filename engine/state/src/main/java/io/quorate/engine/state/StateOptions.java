package io.quorate.engine.state;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.engine.state.checkpoint.CheckpointOptions;

import java.util.Optional;

/**
 * The caches of a state machine. The two in memory share their records, so the memory usage is that
 * of the larger one.
 *
 * @param cacheBytes the size limit for recent records cached for reads; at least 0. Uncommitted
 *     records are always kept
 * @param historyBytes the size limit for recent events cached for lagging watchers; at least 0
 * @param memory the budget that watches are charged to
 * @param checkpoints where and how often the key index is checkpointed, if at all
 */
public record StateOptions(
        long cacheBytes,
        long historyBytes,
        MemoryBudget memory,
        Optional<CheckpointOptions> checkpoints) {
    public static final StateOptions DEFAULT = new StateOptions(2L << 20, 2L << 20);

    public StateOptions {
        if (cacheBytes < 0) {
            throw new IllegalArgumentException(
                    "cacheBytes must not be negative, but is " + cacheBytes);
        }
        if (historyBytes < 0) {
            throw new IllegalArgumentException(
                    "historyBytes must not be negative, but is " + historyBytes);
        }
    }

    /** Creates options without a memory limit and without index checkpoints. */
    public StateOptions(long cacheBytes, long historyBytes) {
        this(cacheBytes, historyBytes, MemoryBudget.ofHeap(Long.MAX_VALUE / 2), Optional.empty());
    }

    /** Returns a copy with another memory budget. */
    public StateOptions with(MemoryBudget other) {
        return new StateOptions(cacheBytes, historyBytes, other, checkpoints);
    }

    /** Returns a copy with other options for index checkpoints. */
    public StateOptions withCheckpoints(Optional<CheckpointOptions> other) {
        return new StateOptions(cacheBytes, historyBytes, memory, other);
    }
}
