package io.quorate.engine.state.watch;

import io.quorate.engine.state.index.KeyRange;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * The state of one watch. Transitions are guarded by the lock of the {@link WatchHub}:
 *
 * <pre>
 * new      -&gt; SYNCED     it starts after the current revision
 * new      -&gt; UNSYNCED   it starts at or before the current revision
 * SYNCED   -&gt; UNSYNCED   its stream's queue is full, or a snapshot is installed
 * UNSYNCED -&gt; SYNCED     it has caught up with the dispatcher
 * UNSYNCED -&gt; ENDED      revisions that it needs are compacted
 * any      -&gt; ENDED      it is canceled, or its stream is closed
 * </pre>
 *
 * <p>The other mutable fields belong to the dispatcher while the watcher is SYNCED, and to the
 * stream's consumer while it is UNSYNCED.
 */
final class Watcher {
    enum State {
        SYNCED,
        UNSYNCED,
        ENDED
    }

    final WatchStream stream;
    final long id;
    final WatchQuery query;
    final KeyRange range;

    @SuppressWarnings("NullAway.Init") // set by WatchHub when it registers the watcher
    State state;

    /** The first revision that has not been queued or delivered. */
    long nextRevision;

    /**
     * How many times the consumer had emptied the stream's queue when this watcher became unsynced;
     * see {@link WatchStream#canReadHistory}.
     */
    long unsyncedAtDrainCount;

    /**
     * The position of this watcher in its bucket of a {@link WatcherIndex}. A watcher is in at most
     * one index at a time.
     */
    int slot;

    /** The matching events of the current dispatch or history read; otherwise null. */
    private @Nullable List<WatchEvent> collectedEvents;

    Watcher(WatchStream stream, long id, WatchQuery query, KeyRange range) {
        this.stream = stream;
        this.id = id;
        this.query = query;
        this.range = range;
    }

    boolean accepts(WatchEvent event) {
        return event.revision() >= nextRevision && query.accepts(event);
    }

    /** Collects an event, and returns whether it is the first since {@link #takeCollected()}. */
    boolean collect(WatchEvent event) {
        boolean first = collectedEvents == null;
        if (collectedEvents == null) collectedEvents = new ArrayList<>(4);
        collectedEvents.add(event);
        return first;
    }

    List<WatchEvent> takeCollected() {
        List<WatchEvent> events = Objects.requireNonNull(collectedEvents);
        collectedEvents = null;
        return events;
    }
}
