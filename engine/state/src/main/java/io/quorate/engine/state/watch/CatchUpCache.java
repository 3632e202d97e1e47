package io.quorate.engine.state.watch;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The missed events that watchers have read most recently. Many clients often watch the same range,
 * and reconnect together. With this cache, they share one read of the history and one copy of each
 * event, and none waits for another.
 *
 * <p>The events are charged to {@link WatchMemory}. The history never changes, so nothing is ever
 * invalidated. {@link #find} is thread-safe; the other methods require the hub's lock.
 */
final class CatchUpCache {
    /** Cheaper reads are not worth caching, and would displace the others. */
    static final long MIN_READ_BYTES = 16 << 10;

    private static final int MAX_SEGMENTS = 64;
    private static final long MAX_BYTES = 16 << 20;

    private final WatchMemory memory;
    private final long maxBytes;

    /** From oldest to newest. */
    private final List<Segment> segments = new CopyOnWriteArrayList<>();

    private long bytes;

    /** All events of a key range in a range of revisions that pass a watch's filters. */
    static final class Segment {
        final long lastRevision;
        final List<WatchEvent> events;
        private final WatchQuery query;
        private final long firstRevision;
        private final long bytes;
        private volatile boolean used = true;

        /** Creates a segment. Events before the first revision are ignored. */
        Segment(WatchQuery query, long firstRevision, long lastRevision, List<WatchEvent> events) {
            this.query = query;
            this.firstRevision = firstRevision;
            this.lastRevision = lastRevision;
            this.events =
                    events.stream().filter(event -> event.revision() >= firstRevision).toList();
            bytes = query.keyBytes() + this.events.stream().mapToLong(WatchEvent::bytes).sum();
        }

        private boolean covers(WatchQuery other, long revision) {
            return firstRevision <= revision
                    && revision <= lastRevision
                    && query.noPuts() == other.noPuts()
                    && query.noDeletes() == other.noDeletes()
                    && Arrays.equals(query.key(), other.key())
                    && Arrays.equals(query.rangeEnd(), other.rangeEnd());
        }
    }

    CatchUpCache(WatchMemory memory) {
        this.memory = memory;
        this.maxBytes = Math.min(MAX_BYTES, memory.maxEventBytes / 2);
    }

    /** Returns a segment with the events of a query at a revision, or null if there is none. */
    @Nullable Segment find(WatchQuery query, long revision) {
        for (Segment segment : segments) {
            if (segment.covers(query, revision)) {
                segment.used = true;
                return segment;
            }
        }
        return null;
    }

    /** Adds a segment in place of the oldest ones, unless it is too large or redundant. */
    void add(Segment segment) {
        if (segment.bytes > maxBytes || find(segment.query, segment.firstRevision) != null) return;
        while (segments.size() == MAX_SEGMENTS || bytes + segment.bytes > maxBytes) {
            remove(segments.getFirst());
        }
        segments.add(segment);
        bytes += segment.bytes;
        memory.retain(segment.events);
    }

    /** Removes the segments that have not been used since the previous call. */
    void removeIdle() {
        for (Segment segment : segments) {
            if (segment.used) segment.used = false;
            else remove(segment);
        }
    }

    void clear() {
        segments.forEach(this::remove);
    }

    private void remove(Segment segment) {
        segments.remove(segment);
        bytes -= segment.bytes;
        memory.release(segment.events);
    }
}
