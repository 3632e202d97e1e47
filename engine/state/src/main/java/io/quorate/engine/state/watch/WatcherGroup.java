package io.quorate.engine.state.watch;

import io.quorate.api.common.Invariants;

import java.util.Map;
import java.util.TreeMap;

/**
 * The watchers of one stream, and the queue that they share. Guarded by the lock of the {@link
 * WatchHub}. The maps are trees, because hash tables would keep their peak size.
 */
final class WatcherGroup {
    final WatchQueue queue;

    /** Indexed by watch ID. */
    final Map<Long, Watcher> watchers = new TreeMap<>();

    /** In the order in which they read the history. */
    final Map<Long, Watcher> unsyncedWatchers = new TreeMap<>();

    /** Incremented when watchers are rewound, which invalidates a concurrent history read. */
    long rewindCount;

    private long nextId;

    WatcherGroup(WatchQueue queue) {
        this.queue = queue;
    }

    long nextFreeId() {
        while (watchers.containsKey(nextId)) nextId++;
        return nextId++;
    }

    /** See {@link WatchHub#checkInvariants}. Returns the number of unsynced watchers. */
    long checkInvariants() {
        long unsynced = 0;
        for (Watcher watcher : watchers.values()) {
            Invariants.check(watcher.state != Watcher.State.ENDED, "ended watchers are removed");
            if (watcher.state == Watcher.State.SYNCED) continue;
            Invariants.check(
                    watcher.equals(unsyncedWatchers.get(watcher.unsyncedOrder)),
                    "an unsynced watcher waits for its turn");
            unsynced++;
        }
        Invariants.checkTotal(
                "the unsynced watchers of a stream", unsyncedWatchers.size(), unsynced);
        return unsynced;
    }

    /** Tells the consumer of a change to {@link #unsyncedWatchers}. */
    void onUnsyncedWatchersChanged() {
        queue.setHasUnsyncedWatchers(!unsyncedWatchers.isEmpty());
    }

    /**
     * Returns whether the consumer may have to read a revision up to the given one, and has not
     * stalled.
     */
    boolean blocksCompaction(long revision) {
        if (queue.isStalled()) return false;
        return queue.hasEventsUpTo(revision)
                || unsyncedWatchers.values().stream().anyMatch(w -> w.nextRevision <= revision);
    }
}
