package io.quorate.engine.state;

import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.QuotaCost;
import io.quorate.engine.state.command.RequestValidator;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.DeferredRange;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.model.RangeResult;
import io.quorate.engine.state.mvcc.IndexSnapshot;
import io.quorate.engine.state.mvcc.InlineBudget;
import io.quorate.engine.state.mvcc.KeyScan;
import io.quorate.engine.state.mvcc.KvHash;
import io.quorate.engine.state.mvcc.KvHasher;
import io.quorate.engine.state.mvcc.PinnedReader;
import io.quorate.engine.state.mvcc.ReadTxn;
import io.quorate.engine.state.mvcc.RecordReader;
import io.quorate.engine.state.mvcc.RevisionPins;
import io.quorate.engine.state.mvcc.TxnPlan;
import io.quorate.engine.state.mvcc.TxnScanEstimate;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Reads the keys and their history. Thread-safe, unless a method says otherwise.
 *
 * <p>A result of bounded size refers to the key-values that exceed its budget as {@link
 * DeferredRange}s, which are read through {@link #openReader}.
 */
public final class KvReader {
    /** The cancellation check for a read that cannot be canceled. */
    static final BooleanSupplier NEVER_CANCELED = () -> false;

    private final AppliedState state;

    KvReader(AppliedState state) {
        this.state = state;
    }

    /**
     * Reads a range from the applied state. The size of the result is not limited.
     *
     * @throws EtcdException if the revision is compacted or in the future
     */
    public RangeResult range(RangeQuery query) {
        return range(query, NEVER_CANCELED);
    }

    /**
     * Like {@link #range(RangeQuery)}, but cancelable.
     *
     * @param isCancelled whether the request was canceled; polled on the calling thread before each
     *     record
     * @throws EtcdException CANCELED if the request was canceled
     */
    public RangeResult range(RangeQuery query, BooleanSupplier isCancelled) {
        return retryIfPinLost(
                () -> range(query, Long.MAX_VALUE, isCancelled),
                result -> load(result, isCancelled));
    }

    /**
     * Like {@link #range(RangeQuery, BooleanSupplier)}, with a result of bounded size.
     *
     * @param inlineBytes the memory for the key-values in the result; the others are deferred
     */
    public RangeResult range(RangeQuery query, long inlineBytes, BooleanSupplier isCancelled) {
        return read(
                (index, records) ->
                        new ReadTxn(index, records).range(query, new InlineBudget(inlineBytes)),
                isCancelled);
    }

    /**
     * Pins a revision, in order to read deferred ranges. The caller must close the reader.
     *
     * @param isCancelled whether the request was canceled
     * @throws EtcdException COMPACTED if physical compaction has passed the revision
     */
    public PinnedReader openReader(long revision, BooleanSupplier isCancelled) {
        RevisionPins.Pin pin = state.pins.pin(revision);
        // A snapshot install that is in progress has missed this pin, so wait until it has ended.
        state.seqLock.read(() -> pin);
        return new PinnedReader(pin, state.store, () -> state.snapshot, isCancelled);
    }

    /**
     * Pins all revisions that a future command can read, so that the deferred ranges in its result
     * are still available when the proposer receives it. The caller must close the pin.
     */
    public RevisionPins.Pin pinReadableRevisions() {
        return state.pins.pinAtLeast(compactRevision());
    }

    /**
     * Returns a result with its deferred key-values loaded. The memory is not limited.
     *
     * @throws EtcdException COMPACTED if they are no longer available
     */
    public Result load(Result result) {
        long revision = result.deferredRevision();
        if (revision == DeferredRange.NONE) return result;
        try (PinnedReader reader = openReader(revision, NEVER_CANCELED)) {
            return reader.load(result);
        }
    }

    /** Like {@link #load(Result)}, for a range. */
    public RangeResult load(RangeResult result, BooleanSupplier isCancelled) {
        if (result.deferred() == null) return result;
        try (PinnedReader reader = openReader(result.deferredRevision(), isCancelled)) {
            return reader.load(result);
        }
    }

    /**
     * Runs a read and then a function that pins its deferred ranges. Repeats both if a compaction
     * or a snapshot install came in between.
     */
    public static <T, R> R retryIfPinLost(Supplier<T> read, Function<T, R> pinnedRead) {
        while (true) {
            T result = read.get();
            try {
                return pinnedRead.apply(result);
            } catch (EtcdException e) {
                if (e.error() != EtcdError.COMPACTED) throw e;
            }
        }
    }

    /**
     * Runs a query against the key index of the applied state.
     *
     * @param query is run again if a compaction or a snapshot install invalidates it
     */
    public <T> T scan(Function<KeyScan, T> query) {
        return read((index, records) -> query.apply(new KeyScan(index, records)));
    }

    /**
     * Runs a read-only transaction (see {@link RequestValidator#isReadOnly}) against the applied
     * state.
     *
     * @throws EtcdException if a revision is compacted or in the future
     * @throws IllegalArgumentException if the transaction is not read-only
     */
    public Result.Txn txn(Command.Txn readOnlyTxn) {
        return retryIfPinLost(
                () -> txn(readOnlyTxn, Long.MAX_VALUE, () -> false),
                result -> (Result.Txn) load(result));
    }

    /**
     * Like {@link #txn(Command.Txn)}, with a result of bounded size.
     *
     * @param inlineBytes the memory for the key-values in the result; the others are deferred
     * @param isCancelled checked before each compare and range, which then fails with CANCELED
     */
    public Result.Txn txn(Command.Txn readOnlyTxn, long inlineBytes, BooleanSupplier isCancelled) {
        if (!RequestValidator.isReadOnly(readOnlyTxn)) {
            throw new IllegalArgumentException("a transaction with writes must be proposed");
        }
        return read((index, records) -> {
            ReadTxn readTxn = new ReadTxn(index, records, isCancelled);
            TxnPlan plan = TxnPlan.choose(readTxn, readOnlyTxn);
            plan.check(readTxn, state.components.leases()::exists);
            return plan.executeReadOnly(readTxn, new InlineBudget(inlineBytes));
        });
    }

    /**
     * Estimates what a transaction would scan if it were applied now. Thread-safe.
     *
     * @param limitBytes as for {@link TxnScanEstimate#of}
     */
    public TxnScanEstimate estimateScan(Command.Txn txn, long limitBytes) {
        return state.seqLock.read(() -> TxnScanEstimate.of(txn, state.snapshot, limitBytes));
    }

    /** Returns the {@link QuotaCost} of a command, with the values that it keeps. Thread-safe. */
    public long quotaCost(Command command) {
        return QuotaCost.of(
                command, key -> state.seqLock.read(() -> state.snapshot.recordBytes(key)));
    }

    /** Throws the errors that {@link #txn} would throw, without reading the ranges. */
    void checkRevisions(Command.Txn readOnlyTxn) {
        read((index, records) -> {
            ReadTxn readTxn = new ReadTxn(index, records);
            TxnPlan plan = TxnPlan.choose(readTxn, readOnlyTxn);
            plan.check(readTxn, state.components.leases()::exists);
            return plan;
        });
    }

    /**
     * Hashes the key-value history up to a revision, or up to the current one if it is 0. This
     * reads all records, unless the revision is that of a hashed compaction: then the hash cached
     * by that compaction is returned, with the previous compact revision. A negative revision gives
     * the hash of no records.
     *
     * @throws EtcdException if the revision is compacted or in the future
     */
    public KvHash hashKv(long revision) {
        state.hashPolicy.onHashRequest(revision, compactRevision());
        Optional<KvHash> cachedHash =
                state.components.compactor().hashes().findByRevision(revision);
        if (cachedHash.isPresent()) return cachedHash.get().withRevision(state.snapshot.revision());
        if (revision < 0) return KvHasher.emptyHash(revision, state.snapshot);
        ReadFunction<KvHasher> newHasher =
                (index, records) ->
                        new KvHasher(
                                index, records, new ReadTxn(index, records).readRevision(revision));
        return retryIfPinLost(
                () -> read(newHasher),
                hasher -> {
                    try (PinnedReader reader =
                            openReader(hasher.compactRevision(), NEVER_CANCELED)) {
                        return hasher.hash(state.store, reader);
                    }
                });
    }

    /** Returns the cached hashes of the most recent compactions since startup, oldest first. */
    public List<KvHash> compactionHashes() {
        return state.components.compactor().hashes().list();
    }

    /** Returns the number of keys that exist at the current revision. */
    public long keyCount() {
        return state.snapshot.root().liveKeys;
    }

    /** Returns the compact revision, or -1 before the first compaction. */
    public long compactRevision() {
        return state.snapshot.compactRevision();
    }

    /** Returns whether a compaction has records left to delete. Apply thread only. */
    public boolean isCompactionPending() {
        return state.components.compactor().isRunning();
    }

    /** Returns whether the state's size may still include compacted history. Thread-safe. */
    public boolean hasCompactedHistory() {
        return state.components.compactor().hasCompactedHistory();
    }

    /**
     * Returns a future that completes when the physical compaction to {@code revision} has finished
     * and its last commit has completed. That commit is durable only if it was synced. If no
     * compaction has reached the revision yet, the future waits for one. It fails with {@link
     * io.quorate.spi.storage.StorageException.ClosedException} if the state machine is closed
     * first.
     */
    public CompletableFuture<Void> whenCompacted(long revision) {
        return state.components.compactor().whenCompacted(revision);
    }

    /** Returns the revisions that unfinished responses have pinned. */
    public RevisionPins pins() {
        return state.pins;
    }

    private <T> T read(ReadFunction<T> function) {
        return read(function, NEVER_CANCELED);
    }

    private <T> T read(ReadFunction<T> function, BooleanSupplier isCancelled) {
        while (true) {
            try {
                return state.seqLock.read(() -> readOnce(function, isCancelled));
            } catch (RecordReader.CompactedDuringReadException e) {
                // Retry on the new snapshot. This happens at most once per compaction.
            }
        }
    }

    private <T> T readOnce(ReadFunction<T> function, BooleanSupplier isCancelled) {
        // The reader checks the latest compact revision, not that of its own snapshot.
        try (RecordReader records =
                new RecordReader(
                        state.store, () -> state.snapshot.compactRevision(), isCancelled)) {
            return function.apply(state.snapshot, records);
        }
    }

    private interface ReadFunction<T> {
        T apply(IndexSnapshot index, RecordReader records);
    }
}
