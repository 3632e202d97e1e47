package io.quorate.engine.state.watch;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;

/**
 * The next missed events of some unsynced watchers, as at most one message per watcher. A message
 * ends at a revision boundary. If a revision is too large to hold, the message has only positions.
 */
final class HistoryBatch {
    /** Maximum number of revisions in a message, as in etcd. */
    static final int MAX_REVISIONS = 1000;

    static final int MAX_WATCHERS = 512;

    /**
     * No further revision is added to a message of this size. A batch ends when its events and its
     * reads add up to it.
     */
    private static final long MAX_BYTES = 1 << 20;

    /** Above this size of the batch, a message keeps only positions. */
    static final long MAX_HELD_BYTES = 2 * MAX_BYTES;

    /** What has been read for each watcher. The batch may be full before their list ends. */
    final List<Part> parts = new ArrayList<>();

    private long eventBytes;

    private HistoryBatch() {}

    /** Reads one batch, for at least one of the watchers, on the thread of their consumer. */
    static HistoryBatch read(HistoryReader reader, List<Watcher> watchers) {
        HistoryBatch batch = new HistoryBatch();
        try (HistoryReader.Session session = reader.openSession()) {
            for (Watcher watcher : watchers) {
                long firstRevision = watcher.nextRevision;
                Part part = batch.new Part(watcher, reader.revision());
                part.read(session, firstRevision);
                part.compacted = firstRevision < reader.oldestRevision();
                batch.parts.add(part);
                if (batch.eventBytes + session.readBytes() >= MAX_BYTES) break;
            }
        }
        return batch;
    }

    /** The result for one watcher. */
    final class Part {
        final Watcher watcher;

        /** Null if the watcher has missed no event. */
        @Nullable PendingEvents message;

        /** The message has all missed events up to this revision. */
        long endRevision;

        /** Whether the watcher needs revisions that are no longer stored. The rest is then void. */
        boolean compacted;

        /** What was not in the cache, if it is worth adding. */
        CatchUpCache.@Nullable Segment uncached;

        private int revisionCount;

        private Part(Watcher watcher, long storeRevision) {
            this.watcher = watcher;
            this.endRevision = storeRevision;
        }

        private void read(HistoryReader.Session session, long firstRevision) {
            long earlierBytes = session.readBytes();
            // One more event shows that the last revision is complete.
            session.read(watcher, firstRevision, 0, endRevision, MAX_REVISIONS + 1, this::add);
            long firstUncached = session.firstUncachedRevision();
            List<WatchEvent> events = message == null ? List.of() : message.events;
            if (events != null
                    && firstUncached <= endRevision
                    && session.readBytes() - earlierBytes >= CatchUpCache.MIN_READ_BYTES) {
                uncached =
                        new CatchUpCache.Segment(watcher.query, firstUncached, endRevision, events);
            }
        }

        private boolean add(WatchEvent event) {
            if (message == null) message = new PendingEvents(watcher, event);
            if (event.revision() != message.lastRevision) {
                if (revisionCount == MAX_REVISIONS || message.eventBytes >= MAX_BYTES) {
                    endRevision = message.lastRevision;
                    return false;
                }
                revisionCount++;
            }
            message.add(event);
            eventBytes += event.bytes();
            if (eventBytes > MAX_HELD_BYTES) message.events = null;
            return true;
        }
    }
}
