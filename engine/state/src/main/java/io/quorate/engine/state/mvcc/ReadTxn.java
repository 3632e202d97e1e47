package io.quorate.engine.state.mvcc;

import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.index.KeyRange;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.model.RangeResult;
import io.quorate.engine.state.schema.KeyValueCodec;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/** A read transaction on one consistent snapshot of the key index. Not thread-safe. */
public final class ReadTxn {
    private static final byte[] EMPTY = new byte[0];

    private final IndexSnapshot snapshot;
    private final RecordReader recordReader;

    public ReadTxn(IndexSnapshot snapshot, RecordReader recordReader) {
        this.snapshot = snapshot;
        this.recordReader = recordReader;
    }

    long revision() {
        return snapshot.revision();
    }

    /** Returns the current version of a key, or null if the key does not exist. */
    public @Nullable IndexEntry current(byte[] key) {
        IndexEntry newest = KeyIndex.get(snapshot.root(), key);
        return newest == null || newest.tombstone() ? null : newest;
    }

    /** Returns the current versions of all keys in a range, in key order. */
    public List<IndexEntry> current(KeyRange range) {
        return collectVisibleEntries(range, snapshot.revision(), Long.MAX_VALUE, false);
    }

    public KeyValue load(IndexEntry entry) {
        return load(entry, snapshot.revision());
    }

    public RangeResult range(RangeQuery query) {
        long revision = readRevision(query.revision());
        KeyRange range = KeyRange.of(query.key(), query.rangeEnd());
        if (query.countOnly()) {
            return new RangeResult(snapshot.revision(), List.of(), false, count(range, revision));
        }
        List<IndexEntry> entries =
                collectVisibleEntries(
                        range, revision, fetchLimit(query), isDescendingKeyOrder(query));
        long count = fetchedWholeRange(query, entries) ? entries.size() : count(range, revision);
        return toResult(query, revision, entries, count);
    }

    /**
     * Like {@link #range}, for callers that read a range in pages. The count covers only the keys
     * that were fetched, because counting the rest of the range at a past revision would scan it
     * again for every page.
     */
    public RangeResult readPage(RangeQuery query) {
        long revision = readRevision(query.revision());
        KeyRange range = KeyRange.of(query.key(), query.rangeEnd());
        List<IndexEntry> entries =
                collectVisibleEntries(
                        range, revision, fetchLimit(query), isDescendingKeyOrder(query));
        return toResult(query, revision, entries, entries.size());
    }

    private RangeResult toResult(
            RangeQuery query, long revision, List<IndexEntry> entries, long count) {
        if (query.hasRevisionFilters()) entries.removeIf(entry -> !passesFilters(entry, query));
        boolean more = query.limit() > 0 && entries.size() > query.limit();
        List<KeyValue> kvs = toKeyValues(entries, query, revision);
        return new RangeResult(snapshot.revision(), kvs, more, count);
    }

    /**
     * Resolves the requested revision, where 0 or less means the current one.
     *
     * @throws EtcdException if the revision is compacted or in the future
     */
    public long readRevision(long requestedRevision) {
        if (requestedRevision > snapshot.revision()) throw EtcdError.FUTURE_REVISION.exception();
        long revision = requestedRevision <= 0 ? snapshot.revision() : requestedRevision;
        if (revision < snapshot.compactRevision()) throw EtcdError.COMPACTED.exception();
        return revision;
    }

    /**
     * Validates the revision of a range operation before its transaction runs. As in etcd, and
     * unlike in a standalone range, a negative revision is taken literally.
     */
    void checkTxnRange(RangeQuery query) {
        if (query.revision() == 0) return;
        if (query.revision() > snapshot.revision()) throw EtcdError.FUTURE_REVISION.exception();
        if (query.revision() < snapshot.compactRevision()) throw EtcdError.COMPACTED.exception();
    }

    /** Returns the number of keys in a range that exist at a revision. */
    long count(KeyRange range, long revision) {
        if (revision >= snapshot.revision()) return range.count(snapshot.root());
        long[] count = {0};
        range.ascend(
                snapshot.root(),
                newest -> {
                    if (newest.visibleAt(revision) != null) count[0]++;
                    return true;
                });
        recordReader.checkNotCompacted(revision);
        return count[0];
    }

    /** Evaluates a compare against the current revision. */
    boolean evaluate(Command.Compare compare) {
        boolean[] allMatch = {true};
        boolean[] anyKeyExists = {false};
        KeyRange.of(compare.key(), compare.rangeEnd())
                .ascend(
                        snapshot.root(),
                        newest -> {
                            if (newest.tombstone()) return true;
                            anyKeyExists[0] = true;
                            allMatch[0] = evaluate(compare, newest);
                            return allMatch[0];
                        });
        return anyKeyExists[0] ? allMatch[0] : evaluateOnMissingKey(compare);
    }

    private boolean evaluate(Command.Compare compare, IndexEntry entry) {
        int comparison =
                switch (compare.target()) {
                    case VERSION -> Long.compare(entry.version(), compare.numericValue());
                    case CREATE -> Long.compare(entry.createRevision(), compare.numericValue());
                    case MOD -> Long.compare(entry.mainRevision, compare.numericValue());
                    case LEASE -> Long.compare(entry.lease(), compare.numericValue());
                    case VALUE -> parseRecord(entry).compareValue(compare.value());
                };
        return evaluate(compare.result(), comparison);
    }

    private static boolean evaluateOnMissingKey(Command.Compare compare) {
        return switch (compare.target()) {
            // Protobuf cannot distinguish a missing value from an empty one, so every value compare
            // on a missing key fails.
            case VALUE -> false;
            case VERSION, CREATE, MOD, LEASE ->
                    evaluate(compare.result(), Long.compare(0, compare.numericValue()));
        };
    }

    private static boolean evaluate(Command.CompareResult relation, int comparison) {
        return switch (relation) {
            case EQUAL -> comparison == 0;
            case GREATER -> comparison > 0;
            case LESS -> comparison < 0;
            case NOT_EQUAL -> comparison != 0;
        };
    }

    private KeyValueCodec parseRecord(IndexEntry entry) {
        return new KeyValueCodec().read(recordReader.read(entry, snapshot.revision()));
    }

    private List<IndexEntry> collectVisibleEntries(
            KeyRange range, long revision, long limit, boolean descending) {
        List<IndexEntry> entries = new ArrayList<>();
        boolean historical = revision < snapshot.revision();
        KeyIndex.Visitor visitor =
                newest -> {
                    IndexEntry visibleVersion = newest;
                    if (historical) visibleVersion = newest.visibleAt(revision);
                    else if (newest.tombstone()) visibleVersion = null;
                    if (visibleVersion != null) entries.add(visibleVersion);
                    return entries.size() < limit;
                };
        if (descending) range.descend(snapshot.root(), visitor);
        else range.ascend(snapshot.root(), visitor);
        if (historical) recordReader.checkNotCompacted(revision);
        return entries;
    }

    /**
     * Returns how many keys to fetch: one more than the limit, to detect truncation, or all keys if
     * they must be filtered or sorted first.
     */
    private static long fetchLimit(RangeQuery query) {
        boolean inOrder = query.hasDefaultOrder() || isDescendingKeyOrder(query);
        if (query.limit() <= 0 || query.hasRevisionFilters() || !inOrder) return Long.MAX_VALUE;
        return query.limit() == Long.MAX_VALUE ? query.limit() : query.limit() + 1;
    }

    /**
     * Returns whether the query specifies descending key order, which needs no sort because the
     * index can be scanned backward.
     */
    private static boolean isDescendingKeyOrder(RangeQuery query) {
        return query.sortTarget() == RangeQuery.SortTarget.KEY
                && query.order() == RangeQuery.Order.DESCEND;
    }

    private static boolean fetchedWholeRange(RangeQuery query, List<IndexEntry> entries) {
        return entries.size() < fetchLimit(query);
    }

    private static boolean passesFilters(IndexEntry entry, RangeQuery query) {
        return isWithinBounds(entry.mainRevision, query.minModRevision(), query.maxModRevision())
                && isWithinBounds(
                        entry.createRevision(),
                        query.minCreateRevision(),
                        query.maxCreateRevision());
    }

    private static boolean isWithinBounds(long revision, long min, long max) {
        return (max == 0 || revision <= max) && (min == 0 || revision >= min);
    }

    /** Sorts the entries and applies the limit, and then loads only the remaining records. */
    private List<KeyValue> toKeyValues(List<IndexEntry> entries, RangeQuery query, long revision) {
        if (query.sortTarget() == RangeQuery.SortTarget.VALUE) {
            return toKeyValuesSortedByValue(entries, query, revision);
        }
        Comparator<IndexEntry> order = comparator(query);
        if (order != null) entries.sort(order);
        int size = applyLimit(entries.size(), query.limit());
        List<KeyValue> kvs = new ArrayList<>(size);
        for (int i = 0; i < size; i++) {
            IndexEntry entry = entries.get(i);
            kvs.add(query.keysOnly() ? withoutValue(entry) : load(entry, revision));
        }
        return kvs;
    }

    private List<KeyValue> toKeyValuesSortedByValue(
            List<IndexEntry> entries, RangeQuery query, long revision) {
        List<KeyValue> kvs = new ArrayList<>(entries.size());
        for (IndexEntry entry : entries) kvs.add(load(entry, revision));
        Comparator<KeyValue> ascending = (a, b) -> Arrays.compareUnsigned(a.value(), b.value());
        kvs.sort(query.order() == RangeQuery.Order.DESCEND ? ascending.reversed() : ascending);
        kvs = kvs.subList(0, applyLimit(kvs.size(), query.limit()));
        if (query.keysOnly()) kvs.replaceAll(ReadTxn::withoutValue);
        return kvs;
    }

    private static int applyLimit(int size, long limit) {
        return limit > 0 && limit < size ? (int) limit : size;
    }

    /**
     * Returns the comparator for a query, or null if the entries are already in order. Ties stay in
     * key order.
     */
    private static @Nullable Comparator<IndexEntry> comparator(RangeQuery query) {
        Comparator<IndexEntry> ascending =
                switch (query.sortTarget()) {
                    case KEY, VALUE -> null;
                    case VERSION -> Comparator.comparingLong(IndexEntry::version);
                    case CREATE -> Comparator.comparingLong(IndexEntry::createRevision);
                    case MOD -> Comparator.comparingLong(entry -> entry.mainRevision);
                };
        if (ascending == null) return null;
        return query.order() == RangeQuery.Order.DESCEND ? ascending.reversed() : ascending;
    }

    private KeyValue load(IndexEntry entry, long revision) {
        return KeyValueCodec.decode(entry, recordReader.read(entry, revision));
    }

    /**
     * Builds a key-value from the index alone. The lease is omitted, because etcd's index does not
     * have it.
     */
    private static KeyValue withoutValue(IndexEntry entry) {
        return new KeyValue(
                entry.key, entry.createRevision(), entry.mainRevision, entry.version(), EMPTY, 0);
    }

    private static KeyValue withoutValue(KeyValue kv) {
        return new KeyValue(
                kv.key(), kv.createRevision(), kv.modRevision(), kv.version(), EMPTY, kv.lease());
    }
}
