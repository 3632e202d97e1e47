package io.quorate.engine.node.raft;

import io.quorate.engine.node.storage.RaftLogStorage;
import io.quorate.spi.storage.LogPosition;

/** Compacts the log after a checkpoint. */
public record LogCompactor(long catchUpEntries, long maxLogBytes) {
    /**
     * Discards the entries up to the last checkpoint, except for the catch-up entries for slow
     * followers. None are retained if the log exceeds its size limit or the disk is full.
     */
    void compact(RaftLogStorage storage, LogPosition durablePosition, boolean diskFull) {
        boolean tooLarge = diskFull || storage.sizeOnDisk() > maxLogBytes;
        long retainedEntries = tooLarge ? 0 : catchUpEntries;
        long index = durablePosition.index() - retainedEntries;
        if (storage.canCompact(index)) {
            storage.saveCommit();
            storage.compact(index);
        }
    }
}
