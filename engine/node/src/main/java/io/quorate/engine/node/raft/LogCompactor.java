package io.quorate.engine.node.raft;

import static io.quorate.engine.settings.FeatureSettings.SNAPSHOT_CATCHUP_ENTRIES;

import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.storage.RaftLogStorage;
import io.quorate.spi.storage.LogPosition;

/** Compacts the log after a checkpoint. Confined to the Raft thread. */
public final class LogCompactor {
    /**
     * A log may index its entries in memory, so the subscriber retains at most one per this many
     * bytes of the storage share.
     */
    private static final long STORAGE_BYTES_PER_ENTRY = 96;

    private final long catchUpEntries;
    private final long maxLogBytes;
    private final LogSubscriber subscriber;
    private final long maxSubscriberEntries;

    /** The last checkpoint at which the log exceeded its size limit. */
    private long lastOversizedIndex;

    /** Creates the compactor of a member. */
    public LogCompactor(NodeConfig config, LogSubscriber subscriber) {
        this(
                config.get(SNAPSHOT_CATCHUP_ENTRIES),
                config.storage().maxLogBytes(),
                subscriber,
                config.memory().storageBytes() / STORAGE_BYTES_PER_ENTRY);
    }

    /**
     * Creates a compactor.
     *
     * @param catchUpEntries the number of entries retained for slow followers
     * @param maxSubscriberEntries the limit on the entries retained for the subscriber
     */
    LogCompactor(
            long catchUpEntries,
            long maxLogBytes,
            LogSubscriber subscriber,
            long maxSubscriberEntries) {
        this.catchUpEntries = catchUpEntries;
        this.maxLogBytes = maxLogBytes;
        this.subscriber = subscriber;
        this.maxSubscriberEntries = maxSubscriberEntries;
    }

    /**
     * Discards the entries up to the last checkpoint, except for those that slow followers or the
     * subscriber need.
     */
    void compact(RaftLogStorage storage, LogPosition durablePosition, boolean diskFull) {
        long index = onCheckpoint(durablePosition.index(), storage.sizeOnDisk(), diskFull);
        if (storage.canCompact(index)) {
            storage.saveCommit();
            storage.compact(index);
        }
    }

    /**
     * Returns the index up to which the log is to be compacted. Nothing is retained on a full disk.
     *
     * <p>With large values, the catch-up entries alone exceed the size limit, while the subscriber
     * is only a moment behind. An oversized log therefore gives up the catch-up entries first, and
     * the subscriber's if it still needs them the next time that the log is oversized.
     */
    long onCheckpoint(long checkpointIndex, long logBytes, boolean diskFull) {
        if (diskFull) return checkpointIndex;
        if (logBytes <= maxLogBytes) return checkpointIndex - retainedEntries(checkpointIndex);
        long index =
                Math.max(lastOversizedIndex, checkpointIndex - subscriberEntries(checkpointIndex));
        lastOversizedIndex = checkpointIndex;
        return Math.min(index, checkpointIndex);
    }

    boolean isOversized(long logBytes) {
        return logBytes > maxLogBytes;
    }

    /** Returns how many entries up to a checkpoint are retained while there is room. */
    long retainedEntries(long checkpointIndex) {
        return Math.max(catchUpEntries, subscriberEntries(checkpointIndex));
    }

    private long subscriberEntries(long checkpointIndex) {
        long needed = checkpointIndex - (subscriber.firstNeededIndex() - 1);
        return Math.clamp(needed, 0, maxSubscriberEntries);
    }
}
