package io.quorate.engine.node.raft;

import io.quorate.engine.node.apply.LogSubscriber;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.storage.RaftLogStorage;
import io.quorate.spi.storage.LogPosition;

/**
 * Compacts the log after a checkpoint.
 *
 * @param catchUpEntries the number of entries retained for slow followers
 * @param maxSubscriberEntries the limit on the entries retained for the subscriber
 */
public record LogCompactor(
        long catchUpEntries,
        long maxLogBytes,
        LogSubscriber subscriber,
        long maxSubscriberEntries) {
    /**
     * A log may index its entries in memory, so the subscriber retains at most one per this many
     * bytes of the storage share.
     */
    private static final long STORAGE_BYTES_PER_ENTRY = 96;

    /** Creates the compactor of a member. */
    public LogCompactor(NodeConfig config, LogSubscriber subscriber) {
        this(
                config.catchUpEntries(),
                config.maxLogBytes(),
                subscriber,
                config.memory().storageBytes() / STORAGE_BYTES_PER_ENTRY);
    }

    /**
     * Discards the entries up to the last checkpoint, except for those that slow followers or the
     * subscriber need. None are retained if the log exceeds its size limit or the disk is full.
     */
    void compact(RaftLogStorage storage, LogPosition durablePosition, boolean diskFull) {
        boolean tooLarge = diskFull || storage.sizeOnDisk() > maxLogBytes;
        long index =
                durablePosition.index() - (tooLarge ? 0 : retainedEntries(durablePosition.index()));
        if (storage.canCompact(index)) {
            storage.saveCommit();
            storage.compact(index);
        }
    }

    /** Returns how many entries up to a checkpoint are retained while there is room. */
    long retainedEntries(long checkpointIndex) {
        long needed = checkpointIndex - (subscriber.firstNeededIndex() - 1);
        return Math.max(catchUpEntries, Math.min(needed, maxSubscriberEntries));
    }
}
