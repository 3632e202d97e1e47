package io.quorate.engine.state.mvcc;

import io.quorate.api.proto.Compare;
import io.quorate.api.proto.Compare.CompareResult;
import io.quorate.api.proto.RangeRequest.SortTarget;
import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.index.KeyRange;
import io.quorate.engine.state.model.DeferredRange;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.model.RangeResult;
import io.quorate.engine.state.model.ZeroCopyBytes;
import io.quorate.engine.state.schema.KeyValueCodec;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.BooleanSupplier;

/** A read transaction on one consistent snapshot of the key index. Not thread-safe. */
public final class ReadTxn {
    private static final byte[] EMPTY = new byte[0];

    /** Sorting this many keys costs less than deferring them. It covers the queue of most locks. */
    private static final int MAX_SORTED_KEYS = 128;

    private final IndexSnapshot snapshot;
    private final RecordReader recordReader;

    /** The number of changes so far if the snapshot's revision is incomplete, and otherwise 0. */
    private final int nextSubRevision;

    private final BooleanSupplier isCancelled;

    public ReadTxn(IndexSnapshot snapshot, RecordReader recordReader) {
        this(snapshot, 0, recordReader);
    }

    /** Creates a transaction whose next compare or range fails with CANCELED after cancellation. */
    public ReadTxn(IndexSnapshot snapshot, RecordReader recordReader, BooleanSupplier isCancelled) {
        this(snapshot, 0, recordReader, isCancelled);
    }

    /** Creates a transaction for a command that has made {@code nextSubRevision} changes. */
    public ReadTxn(IndexSnapshot snapshot, int nextSubRevision, RecordReader recordReader) {
        this(snapshot, nextSubRevision, recordReader, () -> false);
    }

    private ReadTxn(
            IndexSnapshot snapshot,
            int nextSubRevision,
            RecordReader recordReader,
            BooleanSupplier isCancelled) {
        this.isCancelled = isCancelled;
        this.nextSubRevision = nextSubRevision;
        this.snapshot = snapshot;
        this.recordReader = recordReader;
    }

    long revision() {
        return snapshot.revision();
    }

    /** Returns the current version of a key, or null if the key does not exist. */
    public @Nullable IndexEntry current(byte[] key) {
        return snapshot.current(key);
    }

    public KeyValue load(IndexEntry entry) {
        return load(entry, snapshot.revision());
    }

    /**
     * Reads a range. Its key-values are deferred if they exceed the budget, or are costly to sort.
     */
    public RangeResult range(RangeQuery query, InlineBudget budget) {
        checkNotCancelled();
        long revision = readRevision(query.revision());
        if (budget.skipsReads()) return defer(query, revision, 0);
        KeyRange range = KeyRange.of(query.key(), query.rangeEnd());
        if (query.countOnly()) {
            return new RangeResult(snapshot.revision(), List.of(), false, count(range, revision));
        }

        Collector collector = new Collector(query, revision, budget);
        if (query.needsSort()) {
            long count = count(range, revision);
            if (count > MAX_SORTED_KEYS || query.request().getSortTarget() == SortTarget.VALUE) {
                return defer(query, revision, count);
            }
            for (IndexEntry entry : sorted(range, query, revision)) {
                if (!collector.visit(entry)) break;
            }
        } else if (query.hasDescendingKeyOrder()) {
            range.descend(snapshot.root(), revision, collector);
        } else {
            range.ascend(snapshot.root(), revision, collector);
        }
        if (revision < snapshot.revision()) recordReader.checkNotCompacted(revision);
        if (collector.overBudget) return defer(query, revision, count(range, revision));
        List<KeyValue> kvs = new ArrayList<>(collector.entries.size());
        for (IndexEntry entry : collector.entries) {
            kvs.add(query.keysOnly() ? withoutValue(entry) : load(entry, revision));
        }
        long count = collector.more ? count(range, revision) : collector.count;
        return new RangeResult(snapshot.revision(), kvs, collector.more, count);
    }

    /**
     * Returns the versions of a range at a revision. The sort is stable, so ties are in key order.
     */
    private List<IndexEntry> sorted(KeyRange range, RangeQuery query, long revision) {
        List<IndexEntry> entries = new ArrayList<>();
        range.ascend(
                snapshot.root(),
                revision,
                newest -> {
                    IndexEntry entry = newest.visibleAt(revision);
                    return entry == null || entries.add(entry);
                });
        Comparator<IndexEntry> order =
                Comparator.comparingLong(entry -> RangeSorter.numberOf(entry, query));
        entries.sort(query.isDescending() ? order.reversed() : order);
        return entries;
    }

    private void checkNotCancelled() {
        if (isCancelled.getAsBoolean()) throw EtcdError.CANCELED.exception();
    }

    private RangeResult defer(RangeQuery query, long revision, long count) {
        DeferredRange deferred =
                revision == snapshot.revision() && nextSubRevision > 0
                        ? new DeferredRange(query, revision, nextSubRevision, 0, 0)
                        : new DeferredRange(query, revision + 1, 0, 0, 0);
        return new RangeResult(snapshot.revision(), List.of(), false, count, deferred);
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
        int count = range.countAt(snapshot.root(), revision);
        recordReader.checkNotCompacted(revision);
        return count;
    }

    /** Evaluates a compare against the current revision. */
    boolean evaluate(Compare compare) {
        checkNotCancelled();
        boolean[] allMatch = {true};
        boolean[] anyKeyExists = {false};
        KeyRange.of(ZeroCopyBytes.of(compare.getKey()), ZeroCopyBytes.of(compare.getRangeEnd()))
                .ascend(
                        snapshot.root(),
                        KeyRange.NEWEST,
                        newest -> {
                            if (newest.tombstone()) return true;
                            anyKeyExists[0] = true;
                            allMatch[0] = evaluate(compare, newest);
                            return allMatch[0];
                        });
        return anyKeyExists[0] ? allMatch[0] : evaluateOnMissingKey(compare);
    }

    /**
     * Evaluates a compare on one key. As in etcd, an unknown target compares as equal, and an
     * unknown operator holds. This server's API rejects both, but etcd members replicate them.
     */
    private boolean evaluate(Compare compare, IndexEntry entry) {
        int comparison =
                switch (compare.getTarget()) {
                    case VERSION -> Long.compare(entry.version(), compare.getVersion());
                    case CREATE ->
                            Long.compare(entry.createRevision(), compare.getCreateRevision());
                    case MOD -> Long.compare(entry.mainRevision, compare.getModRevision());
                    case LEASE -> Long.compare(entry.lease(), compare.getLease());
                    case VALUE ->
                            parseRecord(entry).compareValue(ZeroCopyBytes.of(compare.getValue()));
                    case UNRECOGNIZED -> 0;
                };
        return evaluate(compare.getResult(), comparison);
    }

    private static boolean evaluateOnMissingKey(Compare compare) {
        return switch (compare.getTarget()) {
            // Protobuf cannot distinguish a missing value from an empty one, so every value compare
            // on a missing key fails.
            case VALUE -> false;
            case VERSION -> evaluate(compare.getResult(), Long.compare(0, compare.getVersion()));
            case CREATE ->
                    evaluate(compare.getResult(), Long.compare(0, compare.getCreateRevision()));
            case MOD -> evaluate(compare.getResult(), Long.compare(0, compare.getModRevision()));
            case LEASE -> evaluate(compare.getResult(), Long.compare(0, compare.getLease()));
            case UNRECOGNIZED -> evaluate(compare.getResult(), 0);
        };
    }

    private static boolean evaluate(CompareResult relation, int comparison) {
        return switch (relation) {
            case EQUAL -> comparison == 0;
            case GREATER -> comparison > 0;
            case LESS -> comparison < 0;
            case NOT_EQUAL -> comparison != 0;
            case UNRECOGNIZED -> true;
        };
    }

    private KeyValueCodec parseRecord(IndexEntry entry) {
        return new KeyValueCodec().read(recordReader.read(entry, snapshot.revision()));
    }

    private KeyValue load(IndexEntry entry, long revision) {
        return KeyValueCodec.decode(entry, recordReader.read(entry, revision));
    }

    /** Builds a key-value from the index alone. It has the lease, as in etcd 3.6 but not 3.7. */
    private static KeyValue withoutValue(IndexEntry entry) {
        return new KeyValue(
                entry.key,
                entry.createRevision(),
                entry.mainRevision,
                entry.version(),
                EMPTY,
                entry.lease());
    }

    /** Collects the entries of a result, until the limit or the budget is exceeded. */
    private static final class Collector implements KeyIndex.Visitor {
        private final RangeQuery query;
        private final long revision;
        private final InlineBudget budget;

        final List<IndexEntry> entries = new ArrayList<>();
        long count;
        boolean more;
        boolean overBudget;

        Collector(RangeQuery query, long revision, InlineBudget budget) {
            this.query = query;
            this.revision = revision;
            this.budget = budget;
        }

        @Override
        public boolean visit(IndexEntry newest) {
            IndexEntry entry = newest.visibleAt(revision);
            if (entry == null) return true;
            count++;
            if (!query.passesFilters(entry.createRevision(), entry.mainRevision)) return true;
            more = query.limit() > 0 && entries.size() == query.limit();
            if (more) return false;
            int bytes = query.keysOnly() ? entry.key.length : entry.recordBytes();
            overBudget = !budget.take(bytes + InlineBudget.KEY_VALUE_OVERHEAD_BYTES);
            return !overBudget && entries.add(entry);
        }
    }
}
