package io.quorate.engine.state.watch;

import io.quorate.engine.state.index.KeyRange;

import org.jspecify.annotations.Nullable;

/**
 * The state of one watch. Transitions are guarded by the lock of the {@link WatchHub}:
 *
 * <pre>
 * new      -&gt; SYNCED     it starts after the current revision
 * new      -&gt; UNSYNCED   it starts at or before the current revision
 * SYNCED   -&gt; UNSYNCED   its events are not queued or are evicted, or a snapshot is installed
 * UNSYNCED -&gt; SYNCED     it has caught up with the dispatcher
 * UNSYNCED -&gt; ENDED      physical compaction has stopped waiting for it
 * any      -&gt; ENDED      it is canceled, or its stream is closed
 * </pre>
 *
 * <p>The other mutable fields belong to the dispatcher while the watcher is SYNCED, and to the
 * stream's consumer while it is UNSYNCED, except that an eviction may rewind {@link #nextRevision}.
 */
final class Watcher {
    enum State {
        SYNCED,
        UNSYNCED,
        ENDED
    }

    final WatcherGroup group;
    final long id;
    final WatchQuery query;
    final KeyRange range;

    /** The compact revision when the watch was created. It never sees anything older. */
    final long compactRevision;

    @SuppressWarnings("NullAway.Init") // set by WatchHub when it registers the watcher
    State state;

    /** The first revision that has not been queued or delivered. */
    long nextRevision;

    /** The key of this watcher in {@link WatcherGroup#unsyncedWatchers}. */
    long unsyncedOrder;

    /** The position of this watcher in its bucket of the {@link WatcherIndex}. */
    int slot;

    /** The message that an {@link EventMatcher} is building; otherwise null. */
    @Nullable PendingEvents collected;

    Watcher(WatcherGroup group, long id, WatchQuery query, KeyRange range, long compactRevision) {
        this.group = group;
        this.id = id;
        this.query = query;
        this.range = range;
        this.compactRevision = compactRevision;
    }

    boolean accepts(WatchEvent event) {
        return event.revision() >= nextRevision && query.accepts(event);
    }
}
