package io.quorate.engine.state.watch;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;

/** The events of a message that fits in one small page, which is neither charged nor evicted. */
final class ResidentEvents implements EventCursor {
    private static final int MAX_BYTES = 32 << 10;

    private final List<WatchEvent> events;
    private int index;
    private int markedIndex;

    ResidentEvents(List<WatchEvent> events) {
        this.events = events;
    }

    /** Returns the events, with previous key-values if requested, or null if they do not fit. */
    static @Nullable ResidentEvents tryLoad(PendingEvents pending, HistoryReader reader) {
        List<WatchEvent> events = pending.events;
        WatchQuery query = pending.watcher.query;
        if (events == null || pending.eventBytes > MAX_BYTES) return null;
        if (!query.prevKv()) return new ResidentEvents(events);
        while (true) {
            long compactRevision = reader.oldestRevision(pending.watcher);
            List<WatchEvent> loaded =
                    reader.inOneState(() -> withPrevious(reader, events, query, compactRevision));
            if (compactRevision != reader.oldestRevision(pending.watcher)) continue;
            return loaded.isEmpty() ? null : new ResidentEvents(loaded);
        }
    }

    /** Adds the previous key-values, or returns an empty list if they make the message large. */
    private static List<WatchEvent> withPrevious(
            HistoryReader reader, List<WatchEvent> events, WatchQuery query, long compactRevision) {
        List<WatchEvent> loaded = new ArrayList<>(events.size());
        long remainingBytes = MAX_BYTES;
        try (var session = reader.openSession()) {
            var previous = session.previousLoader(query, compactRevision);
            for (WatchEvent event : events) {
                WatchEvent complete = previous.load(event, remainingBytes);
                if (complete == null || complete.bytes() > remainingBytes) return List.of();
                remainingBytes -= complete.bytes();
                loaded.add(complete);
            }
        }
        return loaded;
    }

    @Override
    public int count() {
        return events.size();
    }

    @Override
    public long residentBytes() {
        long bytes = 0;
        for (WatchEvent event : events) bytes += event.bytes();
        return bytes;
    }

    @Override
    public @Nullable WatchEvent peek() {
        return index < events.size() ? events.get(index) : null;
    }

    @Override
    public void advance() {
        index++;
    }

    @Override
    public void beginMeasuring() {
        markedIndex = index;
    }

    @Override
    public void endMeasuring() {
        index = markedIndex;
    }
}
