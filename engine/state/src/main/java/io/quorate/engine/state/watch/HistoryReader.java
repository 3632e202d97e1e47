package io.quorate.engine.state.watch;

import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.mvcc.IndexSnapshot;
import io.quorate.engine.state.mvcc.RecordReader;
import io.quorate.engine.state.schema.KeyValueCodec;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.RevisionKey;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Reads past revisions for unsynced watchers: first from the store, then from the {@link
 * EventHistory}. It runs on the consumer's thread, without locks.
 *
 * <p>No event is missed, because the shared state is read in this order:
 *
 * <ol>
 *   <li>The oldest revision in the history. All revisions up to it are committed.
 *   <li>The published snapshot. The revisions from (1) to its revision are linked in the history.
 *       If they are trimmed concurrently, the batch ends early, and the next batch reads them from
 *       the store.
 *   <li>A view of the store. It has everything that was committed at (1), unless compaction has
 *       deleted it.
 *   <li>The latest compact revision. Compaction publishes it before deleting anything, and keeps
 *       every event from that revision onward. Watchers that need earlier revisions are reported as
 *       compacted.
 * </ol>
 */
final class HistoryReader {
    /** Maximum number of revisions with matching events in one batch. */
    static final int MAX_REVISIONS = 1000;

    /** Approximate size limit of a batch, counting events and the references to them. */
    private static final long MAX_BATCH_BYTES = 1 << 20;

    /**
     * A batch ends after this many scanned events, even without matches, so that the consumer can
     * do other work.
     */
    private static final int MAX_SCANNED_EVENTS = 50_000;

    private static final int REFERENCE_BYTES = 16;

    private final StateStore store;
    private final EventHistory history;
    private final Supplier<IndexSnapshot> snapshotSupplier;

    private final WatcherIndex watcherIndex = new WatcherIndex();
    private final List<Watcher> matchedWatchers = new ArrayList<>();
    private final Consumer<Watcher> collector = this::collectIfAccepted;

    /** The event that {@link #collector} matches against. */
    @SuppressWarnings("NullAway.Init")
    private WatchEvent currentEvent;

    private boolean currentEventMatched;

    /** All events up to this revision have been processed. */
    private long endRevision;

    private long lastMatchedRevision;
    private int matchedRevisionCount;
    private int scannedEventCount;
    private long bytes;

    HistoryReader(
            StateStore store, EventHistory history, Supplier<IndexSnapshot> snapshotSupplier) {
        this.store = store;
        this.history = history;
        this.snapshotSupplier = snapshotSupplier;
    }

    /**
     * The result of one read.
     *
     * @param messages in revision order for each watcher
     * @param endRevision the revision up to which the watchers have now received all events
     * @param compactedWatchers the watchers that need compacted revisions
     */
    record Batch(
            List<WatchMessage.Events> messages,
            long endRevision,
            List<Watcher> compactedWatchers,
            long compactRevision) {}

    /** Reads one batch for the given unsynced watchers. May be called only once per instance. */
    Batch read(List<Watcher> unsyncedWatchers) {
        EventHistory.Node oldest = history.oldest();
        IndexSnapshot snapshot = snapshotSupplier.get();
        try (ReadView view = needsStore(unsyncedWatchers, oldest) ? store.view() : null) {
            long compactRevision = snapshotSupplier.get().compactRevision();
            List<Watcher> compactedWatchers = new ArrayList<>();
            long fromRevision = Long.MAX_VALUE;
            for (Watcher watcher : unsyncedWatchers) {
                if (watcher.nextRevision < compactRevision) {
                    compactedWatchers.add(watcher);
                } else {
                    watcherIndex.add(watcher);
                    fromRevision = Math.min(fromRevision, watcher.nextRevision);
                }
            }
            endRevision = fromRevision - 1;
            if (fromRevision <= snapshot.revision()) {
                read(view, oldest, fromRevision, snapshot.revision());
            }
            return new Batch(
                    buildMessages(snapshot.revision()),
                    endRevision,
                    compactedWatchers,
                    compactRevision);
        }
    }

    private static boolean needsStore(List<Watcher> unsyncedWatchers, EventHistory.Node oldest) {
        for (Watcher watcher : unsyncedWatchers) {
            if (watcher.nextRevision <= oldest.revision) return true;
        }
        return false;
    }

    private void read(
            @Nullable ReadView view,
            EventHistory.Node oldest,
            long fromRevision,
            long lastRevision) {
        if (fromRevision <= oldest.revision
                && !readStore(
                        Objects.requireNonNull(view),
                        fromRevision,
                        Math.min(oldest.revision, lastRevision))) {
            return;
        }
        // Stop at the end of the list: after a snapshot install, the old list ends before the
        // published revision.
        long reachedRevision = Math.min(oldest.revision, lastRevision);
        for (EventHistory.Node node = oldest.next;
                node != null && node.revision <= lastRevision;
                node = node.next) {
            reachedRevision = node.revision;
            if (node.revision < fromRevision) continue;
            if (isBatchFull()) return;
            for (WatchEvent event : node.events) matchEvent(event);
            endRevision = node.revision;
        }
        endRevision = Math.max(endRevision, reachedRevision);
    }

    /**
     * Reads revisions from the store, and returns false if the batch became full before {@code
     * lastRevision} was read.
     */
    private boolean readStore(ReadView view, long fromRevision, long lastRevision) {
        byte[] startKey = RevisionKey.of(fromRevision, 0, false);
        byte[] endKey = RevisionKey.of(lastRevision + 1, 0, false);
        KeyValueCodec codec = new KeyValueCodec();
        long revision = fromRevision - 1;
        try (Cursor cursor = view.cursor(Keyspaces.KEY, startKey, endKey, false)) {
            while (cursor.next()) {
                byte[] revisionKey = cursor.key();
                long mainRevision = RevisionKey.mainRevision(revisionKey);
                if (mainRevision != revision) {
                    // The previous revision is complete, and there are no records in between.
                    endRevision = mainRevision - 1;
                    if (isBatchFull()) return false;
                    revision = mainRevision;
                }
                byte[] key = codec.read(cursor.value()).key();
                matchEvent(
                        WatchEvent.fromRecord(
                                key,
                                mainRevision,
                                RevisionKey.isTombstone(revisionKey),
                                cursor.value()));
            }
        }
        endRevision = lastRevision;
        return true;
    }

    private boolean isBatchFull() {
        return matchedRevisionCount >= MAX_REVISIONS
                || bytes >= MAX_BATCH_BYTES
                || scannedEventCount >= MAX_SCANNED_EVENTS;
    }

    private void matchEvent(WatchEvent event) {
        scannedEventCount++;
        currentEvent = event;
        currentEventMatched = false;
        watcherIndex.visit(event.key(), collector);
        if (!currentEventMatched) return;
        bytes += event.bytes();
        if (event.revision() != lastMatchedRevision) matchedRevisionCount++;
        lastMatchedRevision = event.revision();
    }

    private void collectIfAccepted(Watcher watcher) {
        if (!watcher.accepts(currentEvent)) return;
        if (watcher.collect(currentEvent)) matchedWatchers.add(watcher);
        bytes += REFERENCE_BYTES;
        currentEventMatched = true;
    }

    private List<WatchMessage.Events> buildMessages(long revision) {
        List<WatchMessage.Events> messages = new ArrayList<>(matchedWatchers.size());
        for (Watcher watcher : matchedWatchers) {
            messages.add(
                    new WatchMessage.Events(
                            watcher.id, revision, watcher.takeCollected(), watcher.query));
        }
        return messages;
    }

    /**
     * Loads the previous key-value of each event that does not have it yet. A compacted version is
     * reported as absent.
     */
    static void loadPrevKvs(
            WatchMessage.Events message,
            StateStore store,
            Supplier<IndexSnapshot> snapshotSupplier) {
        List<WatchEvent> events = message.events();
        // Versions are linked from newest to oldest, so traverse that chain only once per key.
        boolean unfiltered = !message.query().noPuts() && !message.query().noDeletes();
        Map<Key, WatchEvent> lastEventByKey =
                unfiltered && events.size() > 1 ? new HashMap<>() : null;
        for (WatchEvent event : events) {
            WatchEvent previousEvent =
                    lastEventByKey == null ? null : lastEventByKey.put(new Key(event.key()), event);
            if (event.isPreviousLoaded()) continue;
            if (event.isCreate()) event.setPrevious(null);
            else if (previousEvent != null) {
                event.setPrevious(previousEvent.isDelete() ? null : previousEvent.keyValue());
            } else event.setPrevious(readPrevious(event, store, snapshotSupplier));
        }
    }

    private static byte @Nullable [] readPrevious(
            WatchEvent event, StateStore store, Supplier<IndexSnapshot> snapshotSupplier) {
        IndexEntry newest = KeyIndex.get(snapshotSupplier.get().root(), event.key());
        IndexEntry previousVersion = newest == null ? null : newest.visibleAt(event.revision() - 1);
        if (previousVersion == null) return null;
        byte[] record = previousVersion.record();
        byte[] key = RevisionKey.of(previousVersion);
        if (record == null) {
            // A record is evicted from the cache only after its commit, so a view opened now has
            // it.
            try (ReadView view = store.view()) {
                record = view.get(Keyspaces.KEY, key);
            }
        }
        // A running compaction can leave gaps in the version chain, but it publishes its revision
        // first.
        if (event.revision() - 1 < snapshotSupplier.get().compactRevision()) return null;
        if (record == null) throw RecordReader.missingRecordException(key);
        return record;
    }

    /** A byte array that can be used as a hash map key. */
    private record Key(byte[] bytes) {
        @Override
        public boolean equals(Object other) {
            return other instanceof Key(byte[] key) && Arrays.equals(bytes, key);
        }

        @Override
        public int hashCode() {
            return Arrays.hashCode(bytes);
        }
    }
}
