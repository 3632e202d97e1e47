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

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Reads past revisions for watches that are behind: from the store up to what the {@link
 * EventHistory} still has, and then from that. Runs on the reader's thread, without a lock.
 *
 * <p>Why nothing is missed, in the order in which it looks: (1) the oldest revision in the heap;
 * all before it are committed. (2) The published state: the revisions from (1) to there are linked,
 * or were forgotten meanwhile and end the piece early; the next piece finds them in the store. (3)
 * A view of the store: it has all that was committed at (1), unless compaction removed it. (4) The
 * newest compact revision: compaction announces before it removes, and removes nothing that a watch
 * from the announced revision on would see; watches from before it are told that they are
 * compacted.
 */
final class HistoryReader {
    /** Most revisions with a hit in one piece (WA-22). */
    static final int MAX_REVISIONS = 1000;

    /** About the most bytes of events, and of references to them, in one piece. */
    private static final long MAX_BATCH_BYTES = 1 << 20;

    /** A piece ends after so many rows without a hit, so that its reader may do something else. */
    private static final int MAX_SCANNED_RECORDS = 50_000;

    private static final int REFERENCE_BYTES = 16;

    private final StateStore store;
    private final EventHistory history;
    private final Supplier<IndexSnapshot> snapshots;

    private final WatcherIndex index = new WatcherIndex();
    private final List<Watcher> matchedWatchers = new ArrayList<>();
    private final Consumer<Watcher> collect = this::collect;
    private WatchEvent event;
    private boolean matched;

    /** All events up to this revision have been looked at. */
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
     * @param messages in order for each watch
     * @param endRevision the watches have been given all up to this revision
     * @param compacted watches that need revisions which are gone
     */
    record Batch(
            List<WatchMessage.Events> messages,
            long endRevision,
            List<Watcher> compacted,
            long compactRevision) {}

    /** Reads one piece for watches that are UNSYNCED. Used once. */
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

    private void read(ReadView view, EventHistory.Node oldest, long from, long last) {
        if (from <= oldest.revision && !readStore(view, from, Math.min(oldest.revision, last))) {
            return;
        }
        // No further than the list goes: a state that was replaced ends before the published one.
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

    /** False when the piece was full before the last revision. */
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
                    // All of the revision before has been looked at; those between are not there.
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
     * Looks up what was there before each event (WA-15), unless that is known already. What has
     * been compacted is not told.
     */
    static void loadPrevKvs(
            WatchMessage.Events message, StateStore store, Supplier<IndexSnapshot> snapshots) {
        List<WatchEvent> events = message.events();
        // The versions of a key are linked from the newest one on: walk there once for each key.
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

    private static byte[] readPrevious(
            WatchEvent event, StateStore store, Supplier<IndexSnapshot> snapshots) {
        IndexEntry newest = event.entry();
        if (newest == null) newest = KeyIndex.get(snapshots.get().root(), event.key());
        IndexEntry prior = newest == null ? null : newest.visibleAt(event.revision() - 1);
        if (prior == null) return null;
        byte[] record = prior.record();
        byte[] key = RevisionKey.of(prior);
        if (record == null) {
            // It was committed before it lost its place in the heap: a view opened now has it.
            try (ReadView view = store.view()) {
                record = view.get(Keyspaces.KEY, key);
            }
        }
        // A compaction under way leaves gaps between versions, and has announced itself before.
        if (event.revision() - 1 < snapshots.get().compactRevision()) return null;
        if (record == null) throw RecordReader.missing(key);
        return record;
    }

    /** A key that can be looked up. */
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
