package io.quorate.engine.state.watch;

/**
 * Opens watch streams on v3 keys. This is the readers' side of the {@link WatchHub}, which
 * documents the guarantees; only the apply thread can publish events. Thread-safe.
 */
public final class Watches {
    final WatchHub hub;

    public Watches(WatchHub hub) {
        this.hub = hub;
    }

    /** Opens a stream without watches; see {@link WatchHub#open}. */
    public WatchStream open(Runnable onAvailable) {
        return hub.open(onAvailable);
    }

    /** Ends all streams, present and future, with {@link WatchMessage.Closed}. Idempotent. */
    public void close() {
        hub.close();
    }

    /** See {@link WatchHub#evictPeriodically}. */
    public void evictPeriodically() {
        hub.evictPeriodically();
    }

    /** Returns the number of open streams. */
    public int openStreamCount() {
        return hub.openStreamCount();
    }

    /** Returns the number of watchers. */
    public int watcherCount() {
        return hub.watcherCount();
    }

    /** Returns the number of unsynced watchers. */
    public int slowWatcherCount() {
        return hub.slowWatcherCount();
    }

    /** Returns the number of queued events, counted once per watcher. */
    public long pendingEventCount() {
        return hub.pendingEventCount();
    }

    /** Returns the total number of delivered events, counted once per watcher. */
    public long deliveredEventCount() {
        return hub.deliveredEventCount();
    }
}
