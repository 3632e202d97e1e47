package io.quorate.engine.state.watch;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;

/**
 * The events of one undelivered message: all events of a watcher between two positions in the
 * history. The positions identify them, so the list is only a cache.
 *
 * <p>Not thread-safe. One thread builds an instance, and the queue hands it to the consumer.
 */
final class PendingEvents implements WatchQueue.Queued {
    final Watcher watcher;
    final long firstRevision;
    final int firstSubRevision;
    long lastRevision;
    int lastSubRevision;
    int count;

    /** The total of {@link WatchEvent#bytes}. */
    long eventBytes;

    /** Null if the events must be read from the history. */
    @Nullable List<WatchEvent> events = new ArrayList<>(4);

    /** The revision up to which the watcher has all its events once it has this message. */
    long headerRevision;

    /** The size that counts toward the limit of the stream's queue. */
    long queuedBytes;

    PendingEvents(Watcher watcher, WatchEvent first) {
        this.watcher = watcher;
        this.firstRevision = first.revision();
        this.firstSubRevision = first.subRevision();
    }

    void add(WatchEvent event) {
        lastRevision = event.revision();
        lastSubRevision = event.subRevision();
        count++;
        eventBytes += event.bytes();
        if (events != null) events.add(event);
    }
}
