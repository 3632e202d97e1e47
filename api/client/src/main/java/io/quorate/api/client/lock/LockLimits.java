package io.quorate.api.client.lock;

/**
 * The limits of a {@link LockTable}. The simulation uses small ones.
 *
 * @param maxEntries the waiters and the keys together
 * @param maxLostNames the names that are kept for holders which do not know of their loss
 * @param maxWatches further queues depend on their {@link QueueChecks} alone
 * @param maxEarlyDeletions for each queue. More deletions during one request end its watch
 * @param pageKeys the keys in one page of {@link Predecessors}
 */
public record LockLimits(
        int maxEntries, int maxLostNames, int maxWatches, int maxEarlyDeletions, int pageKeys) {
    /** The limits of every client. */
    public static final LockLimits DEFAULTS = new LockLimits(250_000, 65_536, 4_096, 1_024, 64);
}
