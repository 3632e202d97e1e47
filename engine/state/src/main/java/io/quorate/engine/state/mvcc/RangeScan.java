package io.quorate.engine.state.mvcc;

import static java.util.Objects.requireNonNull;

import io.quorate.api.common.FairYield;
import io.quorate.api.proto.RangeRequest.SortTarget;
import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.index.KeyRange;
import io.quorate.engine.state.model.DeferredRange;
import io.quorate.engine.state.model.KeySpan;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.schema.KeyValueCodec;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.function.Consumer;

/**
 * The keys that a deferred range matches, in index order, and their sizes. It uses constant memory.
 * A long scan is split into slices, so that it neither retains an old index root nor monopolizes a
 * carrier thread. Methods throw as described in {@link PinnedReader}.
 */
public final class RangeScan {
    /** Keys up to this length may be retained without being accounted for. */
    public static final int SMALL_KEY_BYTES = 2048;

    private static final byte[] EMPTY = new byte[0];
    private static final int SLICE_BYTES = 4 << 20;

    /** What visiting a key counts toward {@link #SLICE_BYTES}. */
    private static final int VISIT_BYTES = 1024;

    private final PinnedReader reader;
    private final DeferredRange range;

    // Set once, by the factory method.
    private int matches;
    private int maxKeyBytes;
    private int maxRecordBytes;
    private long encodedBytes;

    private RangeScan(PinnedReader reader, DeferredRange range) {
        this.reader = reader;
        this.range = range;
    }

    /** Measures a range with one scan of the index. No record is read. */
    public static RangeScan of(PinnedReader reader, DeferredRange range) {
        RangeScan scan = new RangeScan(reader, range);
        scan.scan(null, scan::measure);
        return scan;
    }

    private boolean measure(IndexEntry entry, RecordReader records) {
        RangeQuery query = query();
        matches++;
        if (!more()) encodedBytes += KeyValueCodec.fieldSize(elementBytes(entry));
        if (!more() || query.needsSort()) {
            maxKeyBytes = Math.max(maxKeyBytes, entry.key.length);
            maxRecordBytes = Math.max(maxRecordBytes, entry.recordBytes());
        }
        return query.needsSort() || !more();
    }

    /** Returns the number of key-values in the result. */
    public int size() {
        return more() ? (int) query().limit() : matches;
    }

    /** Returns whether the limit truncates the result. */
    public boolean more() {
        return query().limit() > 0 && matches > query().limit();
    }

    public PinnedReader reader() {
        return reader;
    }

    public RangeQuery query() {
        return range.query();
    }

    /** Visits the matching keys in index order. */
    public void forEachKey(Consumer<byte[]> action) {
        scan(
                null,
                (entry, records) -> {
                    action.accept(entry.key);
                    return true;
                });
    }

    /** Returns the number of keys from which the result is selected. */
    int matches() {
        return matches;
    }

    int maxKeyBytes() {
        return maxKeyBytes;
    }

    int maxRecordBytes() {
        return maxRecordBytes;
    }

    /** Returns the size of the first {@link #size} matches as a repeated protobuf field. */
    long encodedBytes() {
        return encodedBytes;
    }

    /** Returns what the response contains for a key: a {@code mvccpb.KeyValue}, or just the key. */
    byte[] element(IndexEntry entry, RecordReader records) {
        if (range.lease() != 0) return entry.key;
        if (!query().keysOnly()) return record(entry, records);
        return KeyValueCodec.encode(
                entry.key,
                entry.createRevision(),
                entry.mainRevision,
                entry.version(),
                EMPTY,
                entry.lease());
    }

    int elementBytes(IndexEntry entry) {
        if (range.lease() != 0) return entry.key.length;
        if (!query().keysOnly()) return entry.recordBytes();
        return KeyValueCodec.sizeWithoutValue(entry);
    }

    byte[] record(IndexEntry entry, RecordReader records) {
        return records.read(entry, range.revision());
    }

    boolean sortsByValue() {
        return query().request().getSortTarget() == SortTarget.VALUE;
    }

    /** Returns the version of a key that an earlier scan has visited. */
    IndexEntry get(KeyIndex.Node root, byte[] key) {
        return requireNonNull(visibleVersion(requireNonNull(KeyIndex.get(root, key))));
    }

    private @Nullable IndexEntry visibleVersion(IndexEntry newest) {
        return newest.visibleAt(range.mainRevision(), range.subRevision());
    }

    /**
     * Visits the matching keys in index order, regardless of the limit.
     *
     * @param afterKey the key after which to resume, or null to start at the beginning
     */
    void scan(byte @Nullable [] afterKey, Visitor visitor) {
        scan(afterKey, 0, visitor);
    }

    /**
     * Like {@link #scan(byte[], Visitor)}.
     *
     * @param reservedKeyBytes the length of a key that the caller has memory for. The scan retains
     *     its last key while it yields
     */
    void scan(byte @Nullable [] afterKey, int reservedKeyBytes, Visitor visitor) {
        int maxRetainedBytes = Math.max(SMALL_KEY_BYTES, reservedKeyBytes);
        Slices slices = new Slices(afterKey, visitor);
        while (reader.read(slices::next)) {
            if (requireNonNull(slices.lastKey).length <= maxRetainedBytes) FairYield.yieldCarrier();
        }
    }

    interface Visitor {
        /** Returns false to stop the scan. */
        boolean visit(IndexEntry entry, RecordReader records);
    }

    private final class Slices {
        private final Visitor visitor;
        private byte @Nullable [] lastKey;
        private long keysToSkip;
        private long sliceBytes;
        private boolean stopped;

        Slices(byte @Nullable [] afterKey, Visitor visitor) {
            this.visitor = visitor;
            lastKey = afterKey;
            keysToSkip = afterKey == null ? range.offset() : 0;
        }

        /** Scans one slice, and returns whether another one follows. */
        boolean next(KeyIndex.Node root, RecordReader records) {
            KeyRange keys = KeyRange.of(query().key(), query().rangeEnd());
            KeySpan span =
                    keys.single()
                            ? KeySpan.single(keys.from())
                            : new KeySpan(keys.from(), keys.to());
            KeyIndex.Visitor step = newest -> visit(newest, records);
            sliceBytes = 0;
            if (query().hasDescendingKeyOrder()) {
                byte[] to = lastKey == null ? span.to() : lastKey;
                new KeyRange(span.from(), to, false).descend(root, range.revision(), step);
            } else {
                byte[] from =
                        lastKey == null ? span.from() : Arrays.copyOf(lastKey, lastKey.length + 1);
                new KeyRange(from, span.to(), false).ascend(root, range.revision(), step);
            }
            return !stopped && sliceBytes >= SLICE_BYTES;
        }

        private boolean visit(IndexEntry newest, RecordReader records) {
            IndexEntry entry = visibleVersion(newest);
            if (entry != null && isMatch(entry) && keysToSkip-- <= 0) {
                stopped = !visitor.visit(entry, records);
                if (sortsByValue()) sliceBytes += entry.recordBytes();
            }
            lastKey = newest.key;
            sliceBytes += VISIT_BYTES;
            return !stopped && sliceBytes < SLICE_BYTES;
        }

        private boolean isMatch(IndexEntry entry) {
            return query().passesFilters(entry.createRevision(), entry.mainRevision)
                    && (range.lease() == 0 || entry.lease() == range.lease());
        }
    }
}
