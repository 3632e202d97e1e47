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
    private static final int MAX_SCANNED_RECORDS = 50_000;

    private static final int REFERENCE_BYTES = 16;

    private final StateStore store;
    private final EventHistory history;
    private final Supplier<IndexSnapshot> snapshots;

    private final WatcherIndex index = new WatcherIndex();
    private final List<Watcher> matchedWatchers = new ArrayList<>();
    private final Consumer<Watcher> collect = this::collect;

    /** The event that {@link #collect} matches against. */
    @SuppressWarnings("NullAway.Init")
    private WatchEvent event;

    private boolean matched;

    /** All events up to this revision have been processed. */
    private long endRevision;

    private long lastMatchedRevision;
    private int revisions;
    private int scanned;
    private long bytes;

    HistoryReader(StateStore store, EventHistory history, Supplier<IndexSnapshot> snapshots) {
        this.store = store;
        this.history = history;
        this.snapshots = snapshots;
    }

    /**
     * The result of one read.
     *
     * @param messages in revision order for each watcher
     * @param endRevision the revision up to which the watchers have now received all events
     * @param compacted the watchers that need compacted revisions
     */
    record Batch(
            List<WatchMessage.Events> messages,
            long endRevision,
            List<Watcher> compacted,
            long compactRevision) {}

    /** Reads one batch for the given unsynced watchers. May be called only once per instance. */
    Batch read(List<Watcher> unsynced) {
        EventHistory.Node oldest = history.oldest();
        IndexSnapshot snapshot = snapshots.get();
        try (ReadView view = needsStore(unsynced, oldest) ? store.view() : null) {
            long compactRevision = snapshots.get().compactRevision();
            List<Watcher> compacted = new ArrayList<>();
            long from = Long.MAX_VALUE;
            for (Watcher watcher : unsynced) {
                if (watcher.nextRevision < compactRevision) {
                    compacted.add(watcher);
                } else {
                    index.add(watcher);
                    from = Math.min(from, watcher.nextRevision);
                }
            }
            endRevision = from - 1;
            if (from <= snapshot.revision()) read(view, oldest, from, snapshot.revision());
            return new Batch(
                    messages(snapshot.revision()), endRevision, compacted, compactRevision);
        }
    }

    private static boolean needsStore(List<Watcher> unsynced, EventHistory.Node oldest) {
        for (Watcher watcher : unsynced) if (watcher.nextRevision <= oldest.revision) return true;
        return false;
    }

    private void read(@Nullable ReadView view, EventHistory.Node oldest, long from, long last) {
        if (from <= oldest.revision
                && !readStore(
                        Objects.requireNonNull(view), from, Math.min(oldest.revision, last))) {
            return;
        }
        // Stop at the end of the list: after a snapshot install, the old list ends before the
        // published revision.
        long reached = Math.min(oldest.revision, last);
        for (EventHistory.Node node = oldest.next;
                node != null && node.revision <= last;
                node = node.next) {
            reached = node.revision;
            if (node.revision < from) continue;
            if (isFull()) return;
            for (WatchEvent candidate : node.events) match(candidate);
            endRevision = node.revision;
        }
        endRevision = Math.max(endRevision, reached);
    }

    /**
     * Reads revisions from the store, and returns false if the batch became full before {@code
     * last}.
     */
    private boolean readStore(ReadView view, long from, long last) {
        byte[] low = RevisionKey.of(from, 0, false);
        byte[] high = RevisionKey.of(last + 1, 0, false);
        KeyValueCodec codec = new KeyValueCodec();
        long revision = from - 1;
        try (Cursor cursor = view.cursor(Keyspaces.KEY, low, high, false)) {
            while (cursor.next()) {
                byte[] revisionKey = cursor.key();
                long main = RevisionKey.mainRevision(revisionKey);
                if (main != revision) {
                    // The previous revision is complete, and there are no records in between.
                    endRevision = main - 1;
                    if (isFull()) return false;
                    revision = main;
                }
                byte[] key = codec.read(cursor.value()).key();
                match(
                        WatchEvent.fromRecord(
                                key, main, RevisionKey.isTombstone(revisionKey), cursor.value()));
            }
        }
        endRevision = last;
        return true;
    }

    private boolean isFull() {
        return revisions >= MAX_REVISIONS
                || bytes >= MAX_BATCH_BYTES
                || scanned >= MAX_SCANNED_RECORDS;
    }

    private void match(WatchEvent candidate) {
        scanned++;
        event = candidate;
        matched = false;
        index.visit(candidate.key(), collect);
        if (!matched) return;
        bytes += candidate.bytes();
        if (candidate.revision() != lastMatchedRevision) revisions++;
        lastMatchedRevision = candidate.revision();
    }

    private void collect(Watcher watcher) {
        if (!watcher.accepts(event)) return;
        if (watcher.collect(event)) matchedWatchers.add(watcher);
        bytes += REFERENCE_BYTES;
        matched = true;
    }

    private List<WatchMessage.Events> messages(long revision) {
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
            WatchMessage.Events message, StateStore store, Supplier<IndexSnapshot> snapshots) {
        List<WatchEvent> events = message.events();
        // Versions are linked from newest to oldest, so traverse that chain only once per key.
        boolean unfiltered = !message.query().noPuts() && !message.query().noDeletes();
        Map<Key, WatchEvent> lastEventByKey =
                unfiltered && events.size() > 1 ? new HashMap<>() : null;
        for (WatchEvent event : events) {
            WatchEvent prior =
                    lastEventByKey == null ? null : lastEventByKey.put(new Key(event.key()), event);
            if (event.isPreviousLoaded()) continue;
            if (event.isCreate()) event.setPrevious(null);
            else if (prior != null) {
                event.setPrevious(prior.isDelete() ? null : prior.keyValue());
            } else event.setPrevious(readPrevious(event, store, snapshots));
        }
    }

    private static byte @Nullable [] readPrevious(
            WatchEvent event, StateStore store, Supplier<IndexSnapshot> snapshots) {
        IndexEntry newest = event.entry();
        if (newest == null) newest = KeyIndex.get(snapshots.get().root(), event.key());
        IndexEntry prior = newest == null ? null : newest.visibleAt(event.revision() - 1);
        if (prior == null) return null;
        byte[] record = prior.record();
        byte[] key = RevisionKey.of(prior);
        if (record == null) {
            // A record is evicted from the cache only after its commit, so a view opened now has
            // it.
            try (ReadView view = store.view()) {
                record = view.get(Keyspaces.KEY, key);
            }
        }
        // A running compaction can leave gaps in the version chain, but it publishes its revision
        // first.
        if (event.revision() - 1 < snapshots.get().compactRevision()) return null;
        if (record == null) throw RecordReader.missing(key);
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
