package io.quorate.engine.state;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.PutRequest;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.index.KeyRange;
import io.quorate.engine.state.index.RecordCache;
import io.quorate.engine.state.lease.Lease;
import io.quorate.engine.state.lease.LeaseStore;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.model.RangeResult;
import io.quorate.engine.state.model.ZeroCopyBytes;
import io.quorate.engine.state.mvcc.Compactor;
import io.quorate.engine.state.mvcc.IndexSnapshot;
import io.quorate.engine.state.mvcc.InlineBudget;
import io.quorate.engine.state.mvcc.ReadTxn;
import io.quorate.engine.state.mvcc.RecordReader;
import io.quorate.engine.state.mvcc.TxnPlan;
import io.quorate.engine.state.schema.KeyValueCodec;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.PartialRevision;
import io.quorate.engine.state.schema.RevisionKey;
import io.quorate.engine.state.watch.EventHistory;
import io.quorate.engine.state.watch.WatchEvent;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.WriteBatch;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;

/**
 * The single writer of the MVCC store. It applies each command's changes to the key index, and adds
 * them to the batch of the next commit. A command is fully validated before its first change, so a
 * rejected command has no effect. Confined to the apply thread.
 *
 * <p>A small command can change millions of keys. To apply it in bounded memory, its records are
 * <em>spilled</em>: committed early as a {@link PartialRevision}. Watchers read such a revision
 * from the store.
 */
final class WriteTxn {
    private static final RangeResult NOT_REQUESTED = new RangeResult(0, List.of(), false, 0);
    private static final Result.OpResult NESTED_SUCCESS = new Result.Txn(0, true, List.of());
    private static final Result.OpResult NESTED_FAILURE = new Result.Txn(0, false, List.of());

    /** The heap size of a change without its record: batch operation, cache slot, watch event. */
    private static final int CHANGE_OVERHEAD_BYTES = 256;

    /** The heap size of a command's changes at which they are spilled. */
    static final long SPILL_BYTES = 4 << 20;

    /** The heap size of the index entries that a range delete collects at a time. */
    private static final long DELETE_CHUNK_BYTES = 256 << 10;

    private final StateStore store;
    private final KeyIndex index;
    private final RecordCache cache;
    private final LeaseStore leases;
    private final EventHistory history;

    /** Commits the batch at the position of the previous command. */
    private final Runnable commitAction;

    private WriteBatch batch = new WriteBatch();
    private long revision;
    private long compactRevision;

    /** The number of changes that the current command has made so far. */
    private int nextSubRevision;

    /** The watch events of the current command. */
    private final List<WatchEvent> events = new ArrayList<>();

    /** The heap size of the changes that the current command has made since its last spill. */
    private long unspilledBytes;

    private boolean spilled;

    /** Whether the store may still hold a partial revision from before a crash. */
    private boolean mustRollBack = true;

    WriteTxn(
            StateStore store,
            KeyIndex index,
            RecordCache cache,
            EventHistory history,
            LeaseStore leases,
            Runnable commitAction,
            long revision,
            long compactRevision) {
        this.store = store;
        this.index = index;
        this.cache = cache;
        this.history = history;
        this.leases = leases;
        this.commitAction = commitAction;
        this.revision = revision;
        this.compactRevision = compactRevision;
    }

    long revision() {
        return revision;
    }

    long compactRevision() {
        return compactRevision;
    }

    KeyIndex index() {
        return index;
    }

    WriteBatch batch() {
        return batch;
    }

    long uncommittedHeapBytes() {
        return batch.bytes() + (long) CHANGE_OVERHEAD_BYTES * batch.ops().size();
    }

    /** Signals that the store has accepted the batch, and starts a new one. */
    void onCommitted() {
        batch = new WriteBatch();
        cache.onCommitted();
        history.onCommitted();
    }

    Result.Put apply(Command.Put put, InlineBudget budget) {
        try (RecordReader records = newRecordReader()) {
            TxnPlan.checkPut(newReadTxn(records), leases::exists, put, List.of());
            Result.Put result = put(put, records, budget);
            endCommand();
            return result;
        }
    }

    Result.DeleteRange apply(Command.DeleteRange delete, InlineBudget budget) {
        try (RecordReader records = newRecordReader()) {
            Result.DeleteRange result = delete(delete, records, budget);
            endCommand();
            return result;
        }
    }

    Result.Txn apply(Command.Txn txn, InlineBudget budget) {
        try (RecordReader records = newRecordReader()) {
            ReadTxn readTxn = newReadTxn(records);
            TxnPlan plan = TxnPlan.choose(readTxn, txn);
            plan.check(readTxn, leases::exists);
            Iterator<Boolean> outcomes = plan.outcomes().iterator();
            boolean succeeded = outcomes.next();
            List<Result.OpResult> results =
                    execute(txn.branch(succeeded), outcomes, records, budget);
            if (budget.skipsReads()) results = nestedOutcomes(plan);
            Result.Txn result = new Result.Txn(newRevision(), succeeded, results);
            endCommand();
            return result;
        }
    }

    /** Advances the compact revision. {@link Compactor} deletes the records later. */
    Result.Compact apply(Command.Compact compact) {
        if (compact.request().getRevision() <= compactRevision) {
            throw EtcdError.COMPACTED.exception();
        }
        if (compact.request().getRevision() > revision) throw EtcdError.FUTURE_REVISION.exception();
        compactRevision = compact.request().getRevision();
        return new Result.Compact(revision);
    }

    /** Gives all leases their granted TTL. That is idempotent, so a part may be committed early. */
    void clearCheckpoints() {
        for (Lease lease : leases.all()) {
            leases.clearCheckpoint(lease, batch);
            if (uncommittedHeapBytes() >= SPILL_BYTES) commitAction.run();
        }
    }

    /** Makes all leases non-renewable. That is idempotent, so a part may be committed early. */
    void endRenewals() {
        for (Lease lease : leases.all()) {
            leases.endRenewals(lease, batch);
            if (uncommittedHeapBytes() >= SPILL_BYTES) commitAction.run();
        }
    }

    /**
     * Raises the revision without a change. The same command must compact at that revision, because
     * no record stores it.
     */
    void skipTo(long newRevision) {
        if (mustRollBack) rollBackPartialRevision();
        revision = newRevision;
        history.reset(revision);
    }

    Result.LeaseGrant apply(Command.LeaseGrant grant) {
        Lease lease = leases.grant(grant.request(), batch);
        return new Result.LeaseGrant(revision, lease.id(), lease.ttl());
    }

    /**
     * Revokes a lease and deletes its keys in one revision. The keys are sorted, so that all
     * members assign the same sub revisions.
     */
    Result.Done apply(Command.LeaseRevoke revoke) {
        long id = revoke.request().getID();
        if (!leases.exists(id)) throw EtcdError.LEASE_NOT_FOUND.exception();
        for (byte[] key : leases.keys(id)) {
            delete(Objects.requireNonNull(KeyIndex.get(index.root(), key)));
        }
        // Only records may be spilled, so the lease is deleted afterwards.
        finishSpilling();
        leases.revoke(id, batch);
        endCommand();
        return new Result.Done(revision);
    }

    long keyCount() {
        return index.root().liveKeys;
    }

    Result.Done apply(Command.LeaseCheckpoint checkpoint) {
        leases.checkpoint(checkpoint.request(), batch);
        return new Result.Done(revision);
    }

    /** Returns the revision, including the changes of the current command so far. */
    private long newRevision() {
        return nextSubRevision == 0 ? revision : revision + 1;
    }

    private void endCommand() {
        finishSpilling();
        revision = newRevision();
        if (spilled) {
            PartialRevision.unmark(batch);
            history.reset(revision);
        } else if (nextSubRevision > 0) {
            history.append(revision, List.copyOf(events));
        }
        spilled = false;
        unspilledBytes = 0;
        nextSubRevision = 0;
        leases.endCommand();
        events.clear();
    }

    /** Makes room for one more change of the current command. */
    private void prepareChange() {
        if (mustRollBack) rollBackPartialRevision();
        if (unspilledBytes >= SPILL_BYTES) spill();
    }

    private void spill() {
        PartialRevision.mark(revision + 1, batch);
        commitAction.run();
        events.clear();
        unspilledBytes = 0;
        spilled = true;
    }

    /** Spills the rest of a spilled revision, so that watchers find all of it in the store. */
    private void finishSpilling() {
        if (spilled && unspilledBytes > 0) spill();
    }

    /**
     * Deletes the records of a command that a crash interrupted. The replay normally writes the
     * same records again, but the log may have been truncated or filtered by then.
     */
    private void rollBackPartialRevision() {
        mustRollBack = false;
        try (ReadView view = store.view()) {
            byte[] firstKey = PartialRevision.firstKey(view);
            if (firstKey == null) return;
            try (Cursor cursor = view.cursor(Keyspaces.KEY, firstKey, null, false)) {
                while (cursor.next()) {
                    batch.delete(Keyspaces.KEY, cursor.key().clone());
                    if (uncommittedHeapBytes() >= SPILL_BYTES) commitAction.run();
                }
            }
        }
        PartialRevision.unmark(batch);
        commitAction.run();
    }

    private RecordReader newRecordReader() {
        // Only this thread advances the compact revision, so its own reads are never invalidated.
        return new RecordReader(store, () -> compactRevision, () -> false);
    }

    /** Returns a read transaction that sees the current command's own writes. */
    @SuppressWarnings("NullAway") // an unpublished snapshot has no position, and reads never use it
    private ReadTxn newReadTxn(RecordReader records) {
        return new ReadTxn(
                new IndexSnapshot(index.root(), newRevision(), compactRevision, null),
                nextSubRevision,
                records);
    }

    /** Executes operations. Returns no results if no caller needs them. */
    private List<Result.OpResult> execute(
            List<Command.Op> ops,
            Iterator<Boolean> outcomes,
            RecordReader records,
            InlineBudget budget) {
        List<Result.OpResult> results = new ArrayList<>();
        for (Command.Op op : ops) {
            Result.OpResult result =
                    switch (op) {
                        case Command.RangeOp(RangeQuery query) ->
                                new Result.RangeOpResult(newReadTxn(records).range(query, budget));
                        case Command.Put put -> put(put, records, budget);
                        case Command.DeleteRange delete -> delete(delete, records, budget);
                        case Command.Txn nested -> executeNested(nested, outcomes, records, budget);
                        case Command.EmptyOp ignored -> throw TxnPlan.emptyOpException();
                    };
            if (!budget.skipsReads()) results.add(result);
        }
        return results;
    }

    private Result.OpResult executeNested(
            Command.Txn txn,
            Iterator<Boolean> outcomes,
            RecordReader records,
            InlineBudget budget) {
        boolean succeeded = outcomes.next();
        return new Result.Txn(
                0, succeeded, execute(txn.branch(succeeded), outcomes, records, budget));
    }

    private static List<Result.OpResult> nestedOutcomes(TxnPlan plan) {
        if (plan.outcomes().size() == 1) return List.of();
        return plan.outcomes().stream()
                .skip(1)
                .map(succeeded -> succeeded ? NESTED_SUCCESS : NESTED_FAILURE)
                .toList();
    }

    private Result.Put put(Command.Put put, RecordReader records, InlineBudget budget) {
        PutRequest request = put.request();
        byte[] key = put.key();
        RangeResult previous =
                request.getPrevKv()
                        ? newReadTxn(records).range(RangeQuery.single(key), budget)
                        : NOT_REQUESTED;
        KeyValue previousKv = null;
        if (request.getIgnoreValue() || request.getIgnoreLease()) {
            ReadTxn readTxn = newReadTxn(records);
            IndexEntry previousEntry = readTxn.current(key);
            if (previousEntry != null) previousKv = readTxn.load(previousEntry);
        }
        // TxnPlan.checkPut has verified that the key exists if a flag needs it.
        ByteString value =
                request.getIgnoreValue()
                        ? ZeroCopyBytes.of(requireNonNull(previousKv).value())
                        : request.getValue();
        long lease =
                request.getIgnoreLease() ? requireNonNull(previousKv).lease() : request.getLease();
        prepareChange();
        index.put(key, newestEntry -> newVersion(key, newestEntry, value, lease));
        return new Result.Put(
                newRevision(),
                previous.kvs().isEmpty() ? null : previous.kvs().getFirst(),
                previous.deferred());
    }

    private IndexEntry newVersion(
            byte[] key, @Nullable IndexEntry newestEntry, ByteString value, long lease) {
        IndexEntry liveEntry = newestEntry == null || newestEntry.tombstone() ? null : newestEntry;
        long mainRevision = revision + 1;
        long createRevision = liveEntry == null ? mainRevision : liveEntry.createRevision();
        long version = liveEntry == null ? 1 : liveEntry.version() + 1;
        byte[] record =
                KeyValueCodec.encode(key, createRevision, mainRevision, version, value, lease);
        leases.reassign(key, newestEntry == null ? 0 : newestEntry.lease(), lease);
        return addVersion(
                IndexEntry.put(
                        key,
                        mainRevision,
                        nextSubRevision,
                        createRevision,
                        version,
                        lease,
                        record.length,
                        record));
    }

    private Result.DeleteRange delete(
            Command.DeleteRange delete, RecordReader records, InlineBudget budget) {
        ReadTxn readTxn = newReadTxn(records);
        RangeResult previous =
                delete.request().getPrevKv()
                        ? readTxn.range(RangeQuery.range(delete.key(), delete.rangeEnd()), budget)
                        : NOT_REQUESTED;
        long count = delete(KeyRange.of(delete.key(), delete.rangeEnd()));
        return new Result.DeleteRange(newRevision(), count, previous.kvs(), previous.deferred());
    }

    /** Deletes the live keys of a range, and returns their number. */
    private long delete(KeyRange range) {
        long count = 0;
        for (KeyRange rest = range; ; ) {
            // The index cannot be modified during a scan.
            List<IndexEntry> chunk = new ArrayList<>();
            long[] chunkBytes = {0};
            rest.ascend(
                    index.root(),
                    KeyRange.NEWEST,
                    newest -> {
                        if (newest.tombstone()) return true;
                        chunk.add(newest);
                        chunkBytes[0] += CHANGE_OVERHEAD_BYTES + newest.key.length;
                        return chunkBytes[0] < DELETE_CHUNK_BYTES;
                    });
            chunk.forEach(this::delete);
            count += chunk.size();
            if (range.single() || chunkBytes[0] < DELETE_CHUNK_BYTES) return count;
            rest = new KeyRange(chunk.getLast().key, range.to(), false);
        }
    }

    private void delete(IndexEntry entry) {
        prepareChange();
        byte[] record = KeyValueCodec.encodeTombstone(entry.key);
        leases.reassign(entry.key, entry.lease(), 0);
        index.put(
                entry.key,
                newestEntry ->
                        addVersion(
                                IndexEntry.tombstone(
                                        entry.key, revision + 1, nextSubRevision, record)));
    }

    /**
     * Adds a new version to the batch, the cache and the watch events, and advances the sub
     * revision.
     */
    private IndexEntry addVersion(IndexEntry entry) {
        batch.put(Keyspaces.KEY, RevisionKey.of(entry), Objects.requireNonNull(entry.record()));
        cache.add(entry);
        if (!spilled) events.add(WatchEvent.of(entry));
        unspilledBytes += CHANGE_OVERHEAD_BYTES + entry.recordBytes();
        nextSubRevision++;
        return entry;
    }
}
