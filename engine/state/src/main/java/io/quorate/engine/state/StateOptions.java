package io.quorate.engine.state;

import io.quorate.api.common.memory.MemoryBudget;

/**
 * The cache sizes of a state machine. The two caches share their records, so the memory usage is
 * that of the larger one.
 *
 * @param cacheBytes the size limit for recent records cached for reads; at least 0. Uncommitted
 *     records are always kept
 * @param historyBytes the size limit for recent events cached for lagging watchers; at least 0
 * @param memory the budget that watches are charged to
 */
public record StateOptions(long cacheBytes, long historyBytes, MemoryBudget memory) {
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

    /** Creates options without a memory limit. */
    public StateOptions(long cacheBytes, long historyBytes) {
        this(cacheBytes, historyBytes, MemoryBudget.ofHeap(Long.MAX_VALUE / 2));
    }

    /** Returns a copy with another memory budget. */
    public StateOptions with(MemoryBudget other) {
        return new StateOptions(cacheBytes, historyBytes, other);
    }
}
