package io.quorate.engine.state.watch;

import java.util.ArrayList;
import java.util.List;

/**
 * The next missed events of some unsynced watchers, as one message per watcher. A batch ends at a
 * revision boundary. If a revision is too large to hold, the messages have only positions.
 */
final class HistoryBatch {
    /** Maximum number of revisions with matching events. */
    static final int MAX_REVISIONS = 1000;

    static final int MAX_WATCHERS = 10_000;

    /** No further revision is added at this size, counting events and the references to them. */
    private static final long MAX_BYTES = 1 << 20;

    /** Above this size, the batch keeps only positions. */
    static final long MAX_HELD_BYTES = 2 * MAX_BYTES;

    /**
     * A batch ends after scanning events of this size, even without matches, so that the consumer
     * can do other work.
     */
    private static final long MAX_SCANNED_BYTES = 2 << 20;

    List<PendingEvents> messages = List.of();

    /** The watchers that need revisions which are no longer stored. */
    final List<Watcher> compactedWatchers = new ArrayList<>();

    /** The messages have all events of the other watchers up to this revision. */
    long endRevision;

    /** The size of all events that were visited, whether or not they match. */
    long scannedBytes;

    private final WatcherIndex watcherIndex = new WatcherIndex();
    private final EventMatcher matcher = new EventMatcher(watcherIndex);
    private long scannedRevision;
    private long matchedRevision;
    private int matchedRevisionCount;
    private long eventBytes;

    private HistoryBatch() {}

    /** Reads one batch on the thread of the watchers' consumer. */
    static HistoryBatch read(HistoryReader reader, List<Watcher> watchers) {
        while (true) {
            HistoryBatch batch = new HistoryBatch();
            long fromRevision = batch.addWatchers(watchers, reader.oldestRevision());
            batch.scan(reader, fromRevision);
            if (fromRevision >= reader.oldestRevision()) return batch;
        }
    }

    /** Returns the first revision to read. */
    private long addWatchers(List<Watcher> watchers, long oldestRevision) {
        long fromRevision = Long.MAX_VALUE;
        for (Watcher watcher : watchers) {
            long nextRevision = watcher.nextRevision;
            if (nextRevision < oldestRevision) {
                compactedWatchers.add(watcher);
            } else {
                watcherIndex.add(watcher);
                fromRevision = Math.min(fromRevision, nextRevision);
            }
        }
        return fromRevision;
    }

    private void scan(HistoryReader reader, long fromRevision) {
        long storeRevision = reader.revision();
        endRevision = storeRevision;
        try {
            reader.scan(fromRevision, 0, storeRevision, this::add);
        } finally {
            messages = matcher.take();
        }
        for (PendingEvents message : messages) message.storeRevision = storeRevision;
    }

    private boolean add(WatchEvent event) {
        if (event.revision() != scannedRevision && isFull()) {
            endRevision = event.revision() - 1;
            return false;
        }
        scannedRevision = event.revision();
        scannedBytes += event.bytes();
        if (matcher.match(event)) {
            eventBytes += event.bytes();
            if (event.revision() != matchedRevision) matchedRevisionCount++;
            matchedRevision = event.revision();
            if (bytes() > MAX_HELD_BYTES) matcher.keepOnlyPositions();
        }
        return true;
    }

    private boolean isFull() {
        return matchedRevisionCount >= MAX_REVISIONS
                || bytes() >= MAX_BYTES
                || scannedBytes >= MAX_SCANNED_BYTES;
    }

    private long bytes() {
        return eventBytes + matcher.referenceBytes();
    }
}
