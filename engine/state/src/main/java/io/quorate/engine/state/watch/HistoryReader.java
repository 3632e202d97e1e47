package io.quorate.engine.state.watch;

import io.quorate.engine.state.index.ChangeSearch;
import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.mvcc.IndexSnapshot;
import io.quorate.engine.state.mvcc.RecordReader;
import io.quorate.engine.state.mvcc.RevisionPins;
import io.quorate.engine.state.mvcc.StateSeqLock;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.RevisionKey;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Reads past events. Thread-safe, and takes no locks.
 *
 * <p>There are two access paths. A <em>scan</em> visits the events of all keys, from the {@link
 * EventHistory} if it still has them and otherwise from the store. A <em>search</em> finds the
 * versions of a key range in the key index, and reads only their records. {@link Session#read}
 * chooses between them, unless the events are in the {@link CatchUpCache}.
 *
 * <p>A revision leaves the history only after its commit, so a view that is opened afterwards has
 * its events, unless physical compaction has deleted them. That advances {@link #oldestRevision}
 * before deleting anything, and keeps every event from there onward. Callers therefore check it
 * <em>after</em> a read.
 */
final class HistoryReader {
    /** A search that reads less of the index than this is cheaper than starting a scan. */
    private static final long CHEAP_SEARCH_BYTES = 64 << 10;

    /** A scan may spend one part in this many of the cost of a search before it finds an event. */
    private static final int SCAN_TRIAL_DIVISOR = 32;

    /** Looking up a record costs at least as much as scanning this much. */
    private static final int MIN_LOOKUP_BYTES = 1 << 10;

    private final StateStore store;
    private final EventHistory history;
    private final CatchUpCache cache;
    private final Supplier<IndexSnapshot> snapshotSupplier;
    private final StateSeqLock seqLock;
    private final RevisionPins pins;

    HistoryReader(
            StateStore store,
            EventHistory history,
            CatchUpCache cache,
            Supplier<IndexSnapshot> snapshotSupplier,
            StateSeqLock seqLock,
            RevisionPins pins) {
        this.seqLock = seqLock;
        this.pins = pins;
        this.store = store;
        this.history = history;
        this.cache = cache;
        this.snapshotSupplier = snapshotSupplier;
    }

    /** Runs a read, and repeats it if a snapshot has replaced the state in the meantime. */
    <T> T inOneState(Supplier<T> read) {
        return seqLock.read(read);
    }

    /** Returns the published revision. */
    long revision() {
        return snapshotSupplier.get().revision();
    }

    /** Returns the oldest revision at which a new watch can start. */
    long compactRevision() {
        return snapshotSupplier.get().compactRevision();
    }

    /** Returns the oldest revision that an existing watch can still read. */
    long oldestRevision() {
        return pins.oldestRevision();
    }

    /** Returns the revision before which the previous key-values of a watcher are absent. */
    long oldestRevision(Watcher watcher) {
        return Math.max(watcher.compactRevision, oldestRevision());
    }

    /**
     * Returns false only if a watcher has no published event from its next revision onward. Takes
     * logarithmic time, and reads nothing from the store.
     */
    boolean mayHaveEvents(Watcher watcher) {
        return search(watcher, watcher.nextRevision, 0).mayFindAny()
                || watcher.nextRevision <= oldestRevision();
    }

    private ChangeSearch search(Watcher watcher, long revision, int subRevision) {
        return new ChangeSearch(
                snapshotSupplier.get().root(), watcher.range, revision, subRevision);
    }

    /**
     * Visits the events of all keys from a position onward, in order, until the visitor returns
     * false.
     *
     * @param lastRevision inclusive; must be published
     */
    void scan(long revision, int subRevision, long lastRevision, Predicate<WatchEvent> visitor) {
        // The loop repeats if the list is trimmed or reset during the traversal.
        while (revision <= lastRevision) {
            EventHistory.Node node = history.oldest();
            if (revision <= node.revision) {
                long lastStored = Math.min(node.revision, lastRevision);
                if (!scanStore(revision, subRevision, lastStored, visitor)) return;
                revision = lastStored + 1;
                subRevision = 0;
            }
            for (node = node.next; node != null && revision <= lastRevision; node = node.next) {
                if (node.revision < revision) continue;
                for (int i = subRevision; i < node.events.size(); i++) {
                    if (!visitor.test(node.events.get(i))) return;
                }
                revision = node.revision + 1;
                subRevision = 0;
            }
        }
    }

    private boolean scanStore(
            long revision, int subRevision, long lastRevision, Predicate<WatchEvent> visitor) {
        byte[] startKey = RevisionKey.of(revision, subRevision, false);
        byte[] endKey = RevisionKey.of(lastRevision + 1, 0, false);
        try (ReadView view = store.view();
                Cursor cursor = view.cursor(Keyspaces.KEY, startKey, endKey, false)) {
            while (cursor.next()) {
                if (!visitor.test(WatchEvent.fromRecord(cursor.key(), cursor.value()))) {
                    return false;
                }
            }
        }
        return true;
    }

    /** Starts a short series of reads. The caller must close the session. */
    Session openSession() {
        return new Session();
    }

    /**
     * Reads the events of watchers, with one view of the store for their records. Not thread-safe.
     */
    final class Session implements AutoCloseable {
        private @Nullable ReadView view;
        private long readBytes;
        private long firstUncachedRevision;

        /** The position of the next event to visit. */
        private long revision;

        private int subRevision;
        private boolean stopped;

        /** The size of the events that the running scan may still skip. */
        private long scanCredit;

        private Session() {}

        /**
         * Visits the events of a watcher from a position onward, in order, until the visitor
         * returns false. May omit events if the position is before {@link #oldestRevision()}.
         *
         * <p>A search finds the next events only by looking at all later changes to the range. If
         * there are many, a scan is therefore tried first. It continues for as long as it skips
         * fewer bytes per event than a search would read.
         *
         * @param lastRevision inclusive; must be published
         * @param expectedEvents how many events the visitor is likely to take; at least 1. Affects
         *     only the cost
         */
        void read(
                Watcher watcher,
                long firstRevision,
                int firstSubRevision,
                long lastRevision,
                int expectedEvents,
                Predicate<WatchEvent> visitor) {
            revision = firstRevision;
            subRevision = firstSubRevision;
            stopped = false;
            visitCached(watcher, lastRevision, visitor);
            firstUncachedRevision = stopped ? Long.MAX_VALUE : revision;
            boolean scanFailed = false;
            while (!stopped && revision <= lastRevision) {
                ChangeSearch search = search(watcher, revision, subRevision);
                // Read after the root of the index, which therefore has all later versions.
                long oldestRevision = oldestRevision();
                if (revision < oldestRevision) return;
                long cost = search.costBytes();
                if (revision == oldestRevision) {
                    // The tombstones at the compact revision are only in the store.
                    scanWhileCheap(watcher, revision, Long.MAX_VALUE / 2, 0, visitor);
                } else if (cost >= CHEAP_SEARCH_BYTES && !scanFailed) {
                    long trial = cost / SCAN_TRIAL_DIVISOR;
                    scanWhileCheap(watcher, lastRevision, trial, cost / expectedEvents, visitor);
                    scanFailed = true;
                } else {
                    WatchQuery query = watcher.query;
                    List<IndexEntry> versions =
                            search.oldest(
                                    expectedEvents,
                                    lastRevision,
                                    !query.noPuts(),
                                    !query.noDeletes());
                    readBytes += search.readBytes();
                    for (IndexEntry version : versions) {
                        if (!visit(version, visitor)) return;
                    }
                    if (versions.size() < expectedEvents) return;
                    scanFailed = false;
                }
            }
        }

        /** Visits cached events for as long as the segments are consecutive. */
        private void visitCached(
                Watcher watcher, long lastRevision, Predicate<WatchEvent> visitor) {
            while (revision <= lastRevision) {
                CatchUpCache.Segment segment = cache.find(watcher.query, revision);
                if (segment == null) return;
                for (WatchEvent event : segment.events) {
                    if (event.revision() > lastRevision) break;
                    if (event.isBefore(revision, subRevision)) continue;
                    stopped = !visitor.test(event);
                    if (stopped) return;
                }
                revision = segment.lastRevision + 1;
                subRevision = 0;
            }
        }

        /**
         * Scans until the visitor stops, the last revision has been read or the credit is spent.
         * Each of the watcher's events adds its own size and {@code creditPerEvent} to the credit.
         */
        private void scanWhileCheap(
                Watcher watcher,
                long lastRevision,
                long initialCredit,
                long creditPerEvent,
                Predicate<WatchEvent> visitor) {
            scanCredit = initialCredit;
            scan(
                    revision,
                    subRevision,
                    lastRevision,
                    event -> {
                        revision = event.revision();
                        subRevision = event.subRevision() + 1;
                        readBytes += event.bytes();
                        if (watcher.query.accepts(event) && watcher.range.contains(event.key())) {
                            scanCredit += event.bytes() + creditPerEvent;
                            stopped = !visitor.test(event);
                        } else {
                            scanCredit -= event.bytes();
                        }
                        return !stopped && scanCredit >= 0;
                    });
            if (!stopped && scanCredit >= 0) {
                revision = lastRevision + 1;
                subRevision = 0;
            }
        }

        private boolean visit(IndexEntry version, Predicate<WatchEvent> visitor) {
            revision = version.mainRevision;
            subRevision = version.subRevision() + 1;
            readBytes += Math.max(MIN_LOOKUP_BYTES, version.recordBytes());
            if (version.tombstone()) return visitor.test(WatchEvent.of(version, null));
            byte[] record = record(version);
            if (record != null) return visitor.test(WatchEvent.of(version, record));
            if (revision <= oldestRevision()) return true;
            throw RecordReader.missingRecordException(RevisionKey.of(version));
        }

        /** Returns the revision from which the last {@link #read} did not use the cache. */
        long firstUncachedRevision() {
            return firstUncachedRevision;
        }

        /** Returns the cost of all calls to {@link #read} so far, as approximate bytes scanned. */
        long readBytes() {
            return readBytes;
        }

        /**
         * Returns a loader for consecutive events of one watch.
         *
         * @param compactRevision versions that are not readable at this compact revision are absent
         */
        PreviousLoader previousLoader(WatchQuery query, long compactRevision) {
            return new PreviousLoader(this, !query.noPuts() && !query.noDeletes(), compactRevision);
        }

        /** Returns the record of a version, or null if it is not stored. */
        private byte @Nullable [] record(IndexEntry version) {
            byte[] record = version.record();
            if (record != null) return record;
            byte[] key = RevisionKey.of(version);
            record = view == null ? null : view.get(Keyspaces.KEY, key);
            if (record != null) return record;
            // A record is evicted from the cache only after its commit, so a new view has it.
            close();
            view = store.view();
            return view.get(Keyspaces.KEY, key);
        }

        @Override
        public void close() {
            if (view != null) view.close();
            view = null;
        }
    }

    /** Adds previous key-values to events. Not thread-safe. */
    final class PreviousLoader {
        private final Session session;

        /** Saves a lookup and a read if a key recurs. Null if the watch filters events. */
        private final @Nullable Map<ByteBuffer, WatchEvent> lastEventByKey;

        private final long compactRevision;

        private PreviousLoader(Session session, boolean unfiltered, long compactRevision) {
            this.session = session;
            this.lastEventByKey = unfiltered ? new HashMap<>() : null;
            this.compactRevision = compactRevision;
        }

        /**
         * Returns an event with its previous key-value, if it has one.
         *
         * @return null if that would require reading a record of more than {@code maxBytes}
         */
        @Nullable WatchEvent load(WatchEvent event, long maxBytes) {
            WatchEvent last =
                    lastEventByKey == null
                            ? null
                            : lastEventByKey.put(ByteBuffer.wrap(event.key()), event);
            if (lacksPrevious(event)) return event;
            WatchEvent cached = event.cachedWithPrevious();
            if (cached != null) return cached;
            if (last != null && last.revision() < event.revision()) {
                return last.isDelete() ? event : event.withPrevious(last.keyValue());
            }
            IndexEntry version = previousVersion(event);
            if (version == null) return event;
            if (version.recordBytes() > maxBytes) return null;
            byte[] record = session.record(version);
            if (record != null) return event.withPrevious(record);
            if (event.revision() - 1 < oldestRevision()) return event;
            throw RecordReader.missingRecordException(RevisionKey.of(version));
        }

        /** Returns an event with the length of its previous key-value. Reads only the key index. */
        WatchEvent measure(WatchEvent event) {
            IndexEntry version = lacksPrevious(event) ? null : previousVersion(event);
            return version == null ? event : event.withPreviousBytes(version.recordBytes());
        }

        private boolean lacksPrevious(WatchEvent event) {
            return event.revision() - 1 < compactRevision || event.isCreate();
        }

        private @Nullable IndexEntry previousVersion(WatchEvent event) {
            IndexEntry newest = KeyIndex.get(snapshotSupplier.get().root(), event.key());
            return newest == null ? null : newest.visibleAt(event.revision() - 1);
        }
    }
}
