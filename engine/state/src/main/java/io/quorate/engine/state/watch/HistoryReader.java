package io.quorate.engine.state.watch;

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
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Reads past events, from the {@link EventHistory} if it still has them and otherwise from the
 * store. Thread-safe, and takes no locks.
 *
 * <p>A revision leaves the history only after its commit, so a view that is opened afterwards has
 * its events, unless physical compaction has deleted them. That advances {@link #oldestRevision}
 * before deleting anything, and keeps every event from there onward. Callers therefore check it
 * <em>after</em> a read.
 */
final class HistoryReader {
    private final StateStore store;
    private final EventHistory history;
    private final Supplier<IndexSnapshot> snapshotSupplier;
    private final StateSeqLock seqLock;
    private final RevisionPins pins;

    HistoryReader(
            StateStore store,
            EventHistory history,
            Supplier<IndexSnapshot> snapshotSupplier,
            StateSeqLock seqLock,
            RevisionPins pins) {
        this.seqLock = seqLock;
        this.pins = pins;
        this.store = store;
        this.history = history;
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
     * Visits the events from a position onward, in order, until the visitor returns false.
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

    /**
     * Returns a loader for consecutive events of one watch. The caller must close it.
     *
     * @param compactRevision versions that are not readable at this compact revision are absent
     */
    PreviousLoader previousLoader(WatchQuery query, long compactRevision) {
        return new PreviousLoader(!query.noPuts() && !query.noDeletes(), compactRevision);
    }

    /** Adds previous key-values to events. Not thread-safe. */
    final class PreviousLoader implements AutoCloseable {
        /** Saves a lookup and a read if a key recurs. Null if the watch filters events. */
        private final @Nullable Map<ByteBuffer, WatchEvent> lastEventByKey;

        private final long compactRevision;
        private @Nullable ReadView view;

        private PreviousLoader(boolean unfiltered, long compactRevision) {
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
            byte[] record = read(version);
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

        private byte @Nullable [] read(IndexEntry version) {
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
}
