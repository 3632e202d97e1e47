package io.quorate.engine.state;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.auth.CommandAuthorizer;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.QuotaCost;
import io.quorate.engine.state.command.RequestValidator;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.compat.EtcdApplySettings;
import io.quorate.engine.state.compat.EtcdReleaseLine;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.lease.Lease;
import io.quorate.engine.state.lease.LeaseStore;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.DeferredRange;
import io.quorate.engine.state.model.DowngradeInfo;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.model.RangeResult;
import io.quorate.engine.state.mvcc.CompactionHashPolicy;
import io.quorate.engine.state.mvcc.CompactionReport;
import io.quorate.engine.state.mvcc.Compactor;
import io.quorate.engine.state.mvcc.IndexSnapshot;
import io.quorate.engine.state.mvcc.InlineBudget;
import io.quorate.engine.state.mvcc.KeyScan;
import io.quorate.engine.state.mvcc.KvHash;
import io.quorate.engine.state.mvcc.KvHasher;
import io.quorate.engine.state.mvcc.PinnedReader;
import io.quorate.engine.state.mvcc.ReadTxn;
import io.quorate.engine.state.mvcc.RecordReader;
import io.quorate.engine.state.mvcc.RevisionPins;
import io.quorate.engine.state.mvcc.StateSeqLock;
import io.quorate.engine.state.mvcc.TxnPlan;
import io.quorate.engine.state.mvcc.TxnScanEstimate;
import io.quorate.engine.state.schema.PartialRevision;
import io.quorate.engine.state.watch.EventHistory;
import io.quorate.engine.state.watch.WatchHub;
import io.quorate.engine.v2store.V2Store;
import io.quorate.spi.storage.IoThread;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.WriteBatch;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The replicated state machine: an MVCC key-value store with leases, watches, auth, membership,
 * alarms and the v2 store, persisted in a {@link StateStore}.
 *
 * <p>Thread safety: one thread at a time, the <em>apply thread</em>, calls the mutating methods
 * {@link #apply}, {@link #skip}, {@link #putMeta}, {@link #compactStep}, {@link #commit} and {@link
 * #close}. Any thread may read without locking. A read sees the state after the last completed
 * command, and is not affected by later ones.
 *
 * <p>Guarantees:
 *
 * <ul>
 *   <li>Each command is atomic, both for reads and in the store.
 *   <li>A rejected command changes only the applied position.
 *   <li>Applied changes stay in memory until {@link #commit}. After a crash, the caller replays the
 *       log from the store's position. A command with megabytes of changes commits them itself; see
 *       {@link PartialRevision}.
 *   <li>After a {@link io.quorate.spi.storage.StorageException} from apply, skip or commit, the
 *       caller must stop applying; reads still return the last published state. The exception is a
 *       full disk during a commit, which may be retried.
 * </ul>
 *
 * <p>Compaction has two phases. The command makes old revisions unreadable immediately. The caller
 * then deletes their records in bounded steps between apply batches: while {@link
 * #isCompactionPending()} is true, it calls {@link #compactStep} and {@link #commit}, preferably
 * with a pause in between (etcd uses 1000 records and 10 ms). A compaction that a crash interrupts
 * resumes after the next open.
 */
public final class StateMachine implements AutoCloseable {
    /** The cancellation check for a read that cannot be canceled. */
    static final BooleanSupplier NEVER_CANCELED = () -> false;

    /**
     * The meta key for {@link #v2IndexAtAuthEnable}. etcd has no such record, so it is excluded
     * from the hash.
     */
    static final String AUTH_ENABLED_AT_KEY = "authEnabledAt";

    private final StateStore store;
    private final StateOptions options;
    private final EventHistory history;
    private volatile StateComponents components;
    private final PersistentV2Store v2Store;
    private final StateSeqLock seqLock = new StateSeqLock();
    private final RevisionPins pins = new RevisionPins();
    private final CompactionHashPolicy hashPolicy = new CompactionHashPolicy();
    private final CommandApplier applier;
    private final WatchHub watches;

    private volatile IndexSnapshot snapshot;
    private volatile ClusterProtocol protocol;
    private Runnable spillAction = () -> IoThread.await(commit(StateStore.Durability.LAZY));

    /**
     * The latest revision that has been passed to {@link Compactor#committed}, or that will be
     * passed when the pending commit completes. Reset to -1 if that commit fails, so that the next
     * commit passes the revision again.
     */
    private volatile long committedCompactRevision = -1;

    private StateMachine(
            StateStore store, ReadView view, StateOptions options, Executor dispatcher) {
        this.store = store;
        this.options = options;
        // First, because a later protocol version may have other record formats.
        this.protocol = ClusterProtocol.load(view);
        this.history = new EventHistory(0, options.historyBytes());
        this.components = loadComponents(view, new LeaseStore());
        this.v2Store = new PersistentV2Store(view);
        this.applier = new CommandApplier(this, v2Store, hashPolicy);
        publish(store.applied());
        pins.advance(compactRevision());
        this.watches =
                new WatchHub(
                        store,
                        history,
                        () -> snapshot,
                        seqLock,
                        pins,
                        options.memory(),
                        dispatcher);
    }

    /**
     * Opens a state machine with default options. It rebuilds the key index from the store, and
     * starts at the store's applied position.
     */
    public static StateMachine open(StateStore store) {
        return open(store, StateOptions.DEFAULT);
    }

    /**
     * Like {@link #open(StateStore)}, with the given options. Watch events are dispatched on the
     * apply thread.
     */
    public static StateMachine open(StateStore store, StateOptions options) {
        return open(store, options, Runnable::run);
    }

    /**
     * Like {@link #open(StateStore)}, with the given options and watch dispatcher. Takes a few
     * seconds per million records. The caller keeps ownership of the store, and closes it after the
     * state machine.
     *
     * @param dispatcher runs the short tasks that deliver watch events; must run them promptly and
     *     never reject one
     * @throws io.quorate.spi.storage.StorageException.CorruptionException if a record is malformed
     * @throws io.quorate.spi.storage.StorageException.IncompatibleFormatException if this build
     *     does not support the store's cluster protocol version
     * @throws io.quorate.spi.storage.StorageException.FatalException if the state does not fit in
     *     the heap
     */
    public static StateMachine open(StateStore store, StateOptions options, Executor dispatcher) {
        try (ReadView view = HeapGuard.guard(PartialRevision.hide(store.view()))) {
            return new StateMachine(store, view, options, dispatcher);
        }
    }

    /** Returns the memory budget of this member. */
    public MemoryBudget memoryBudget() {
        return options.memory();
    }

    /** Returns the cluster protocol, which selects the rules by which commands are applied. */
    public ClusterProtocol protocol() {
        return protocol;
    }

    /**
     * Durably puts an empty store at protocol version 0. Call it before the first entry is written
     * to the log, because a store without a version is at version 1.
     */
    public void initializeProtocol(EtcdApplySettings settings) {
        setProtocol(ClusterProtocol.ETCD_COMPATIBLE.withEtcdSettings(settings));
        IoThread.await(commit(StateStore.Durability.SYNC));
    }

    /**
     * Sets this member's settings for protocol version 0. A change is flushed, so that offline
     * tools replay the log with the same settings. Apply thread only.
     */
    public void setEtcdSettings(EtcdApplySettings settings) {
        if (protocol.etcdSettings().equals(settings)) return;
        if (protocol.version() == ClusterProtocol.LEGACY) {
            // The record of this version has no settings.
            protocol = protocol.withEtcdSettings(settings);
        } else {
            setProtocol(protocol.withEtcdSettings(settings));
            IoThread.await(commit(StateStore.Durability.SYNC));
        }
    }

    /** Changes the protocol as part of the next commit. Apply thread only. */
    void setProtocol(ClusterProtocol newProtocol) {
        protocol = newProtocol;
        putMeta(ClusterProtocol.META_KEY, newProtocol.encode());
    }

    /** Returns the group of etcd releases that the {@link #clusterVersion} belongs to. */
    public EtcdReleaseLine etcdReleaseLine() {
        return EtcdReleaseLine.of(clusterVersion().orElse(""));
    }

    /** Returns the position of the last applied entry. */
    public LogPosition applied() {
        return snapshot.applied();
    }

    /**
     * Like {@link #apply(Command, Caller, LogPosition)} with the anonymous caller, which suffices
     * while auth is disabled.
     */
    public Result apply(Command command, LogPosition position) {
        return apply(command, Caller.ANONYMOUS, position);
    }

    /**
     * Applies a command. Its effects are visible to reads on return, and are written to the store
     * by the next {@link #commit}.
     *
     * @param position the log position of the command
     * @throws EtcdException if the command is rejected or the caller lacks permission; only the
     *     applied position has then changed
     */
    public Result apply(Command command, Caller caller, LogPosition position) {
        return load(apply(command, caller, position, Long.MAX_VALUE));
    }

    /**
     * Like {@link #apply(Command, Caller, LogPosition)}, with a result of bounded size. The bound
     * never affects the outcome of the command.
     *
     * @param inlineBytes the memory for the key-values in the result; the others are deferred (see
     *     {@link #openReader}). 0 if no caller needs the result. The results of a transaction are
     *     then only those of its nested transactions at all levels, in pre-order and without
     *     content
     */
    public Result apply(Command command, Caller caller, LogPosition position, long inlineBytes) {
        try {
            checkAllowed(command, caller);
            Result result = applier.apply(command, position, new InlineBudget(inlineBytes));
            publish(position);
            watches.onPublished();
            return result;
        } catch (EtcdException rejection) {
            skip(position);
            throw rejection;
        }
    }

    /** Rejects a command that an alarm blocks, or for which the caller lacks permission. */
    void checkAllowed(Command command, Caller caller) {
        if (command instanceof Command.V2Write && caller.equals(Caller.PREAUTHORIZED)) return;
        components.alarms().checkNotBlocked(command);
        if (auth().enabled()) authorizer(caller).require(command);
    }

    /**
     * Returns the index that the v2 store had when auth was last enabled while v2 accounts existed,
     * or 0 if that never happened. While auth is enabled, v2 accounts that were written at or
     * before that index grant no access. Thread-safe.
     */
    public long v2IndexAtAuthEnable() {
        byte[] record = meta(AUTH_ENABLED_AT_KEY);
        return record == null ? 0 : ByteBuffer.wrap(record).getLong();
    }

    /**
     * Returns the learner limit to enforce at apply time. In native mode the proposer enforces it,
     * so that no local setting affects the outcome of an entry.
     */
    int maxLearners() {
        if (!protocol.isEtcdCompatible()) return Integer.MAX_VALUE;
        return etcdReleaseLine() == EtcdReleaseLine.V3_5
                ? 1
                : protocol.etcdSettings().maxLearners();
    }

    private void publish(LogPosition position) {
        WriteTxn writer = components.writer();
        snapshot =
                new IndexSnapshot(
                        writer.index().freeze(),
                        writer.revision(),
                        writer.compactRevision(),
                        position);
    }

    /** Advances the applied position past an entry that changes nothing. */
    public void skip(LogPosition position) {
        IndexSnapshot current = snapshot;
        snapshot =
                new IndexSnapshot(
                        current.root(), current.revision(), current.compactRevision(), position);
    }

    /**
     * Skips an entry that was proposed at a higher protocol version than the current one. etcd
     * members cannot apply it, so peers that lack it will get a snapshot.
     */
    public void skipIncompatible(LogPosition position) {
        setProtocol(protocol.withSinceIndex(position.index()));
        skip(position);
    }

    /**
     * Stores a small record for the caller, such as {@code confState}, as part of the next commit.
     *
     * @param value owned by the state machine from now on
     */
    public void putMeta(String name, byte[] value) {
        components.meta().put(name, value, components.writer().batch());
    }

    /**
     * Returns the value last stored under a name, whether or not it is committed, or null. The
     * array must not be modified.
     */
    public byte @Nullable [] meta(String name) {
        return components.meta().get(name);
    }

    /**
     * Commits all changes since the previous commit to the store, in one batch with the applied
     * position. If this throws {@link io.quorate.spi.storage.StorageException.NoSpaceException},
     * the changes stay pending and the call may be retried.
     *
     * @return the future of {@link StateStore#commit}
     */
    public CompletableFuture<Void> commit(StateStore.Durability durability) {
        WriteTxn writer = components.writer();
        Compactor compactor = components.compactor();
        WriteBatch batch = writer.batch();
        long finishedRevision = compactor.finishedRevision();
        CompletableFuture<Void> commitFuture = store.commit(batch, snapshot.applied(), durability);
        writer.onCommitted();
        compactor.committed();
        if (finishedRevision > committedCompactRevision) {
            committedCompactRevision = finishedRevision;
            commitFuture.whenComplete((done, thrown) -> {
                if (thrown == null) compactor.committed(finishedRevision);
                else committedCompactRevision = -1;
            });
        }
        return commitFuture;
    }

    /**
     * Replaces the action with which {@link #apply} commits part of a large command. The action
     * must call {@link #commit} until it succeeds, or throw. By default a full disk fails the
     * command with a storage error. Call this before the first command.
     */
    public void setSpillAction(Runnable action) {
        spillAction = action;
    }

    /** Returns the current components, which a snapshot install replaces. */
    StateComponents components() {
        return components;
    }

    private StateComponents loadComponents(ReadView view, LeaseStore leases) {
        return StateComponents.load(view, store, options, history, leases, () -> spillAction.run());
    }

    /** Returns the payload size of the pending batch in bytes. Apply thread only. */
    public long uncommittedBytes() {
        return components.writer().batch().bytes();
    }

    /** Returns the approximate heap size of the uncommitted changes. Apply thread only. */
    public long uncommittedHeapBytes() {
        return components.writer().uncommittedHeapBytes();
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
     * @param isCanceled whether the request was canceled; polled on the calling thread before each
     *     record
     * @throws EtcdException CANCELED if the request was canceled
     */
    public RangeResult range(RangeQuery query, BooleanSupplier isCanceled) {
        return retryIfPinLost(
                () -> range(query, Long.MAX_VALUE, isCanceled), result -> load(result, isCanceled));
    }

    /**
     * Like {@link #range(RangeQuery, BooleanSupplier)}, with a result of bounded size.
     *
     * @param inlineBytes as for {@link #apply(Command, Caller, LogPosition, long)}
     */
    public RangeResult range(RangeQuery query, long inlineBytes, BooleanSupplier isCanceled) {
        return read(
                (index, records) ->
                        new ReadTxn(index, records).range(query, new InlineBudget(inlineBytes)),
                isCanceled);
    }

    /**
     * Pins a revision, in order to read deferred ranges. The caller must close the reader.
     *
     * @param isCanceled whether the request was canceled
     * @throws EtcdException COMPACTED if physical compaction has passed the revision
     */
    public PinnedReader openReader(long revision, BooleanSupplier isCanceled) {
        RevisionPins.Pin pin = pins.pin(revision);
        // A snapshot install that is in progress has missed this pin, so wait until it has ended.
        seqLock.read(() -> pin);
        return new PinnedReader(pin, store, () -> snapshot, isCanceled);
    }

    /**
     * Pins all revisions that a future command can read, so that the deferred ranges in its result
     * are still available when the proposer receives it. The caller must close the pin.
     */
    public RevisionPins.Pin pinReadableRevisions() {
        return pins.pinAtLeast(compactRevision());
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
    public RangeResult load(RangeResult result, BooleanSupplier isCanceled) {
        if (result.deferred() == null) return result;
        try (PinnedReader reader = openReader(result.deferredRevision(), isCanceled)) {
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
     * @param inlineBytes as for {@link #apply(Command, Caller, LogPosition, long)}
     * @param isCancelled checked before each compare and range, which then fails with CANCELED
     */
    public Result.Txn txn(Command.Txn readOnlyTxn, long inlineBytes, BooleanSupplier isCancelled) {
        if (!RequestValidator.isReadOnly(readOnlyTxn)) {
            throw new IllegalArgumentException("a transaction with writes must be proposed");
        }
        return read((index, records) -> {
            ReadTxn readTxn = new ReadTxn(index, records, isCancelled);
            TxnPlan plan = TxnPlan.choose(readTxn, readOnlyTxn);
            plan.check(readTxn, components.leases()::exists);
            return plan.executeReadOnly(readTxn, new InlineBudget(inlineBytes));
        });
    }

    /**
     * Estimates what a transaction would scan if it were applied now. Thread-safe.
     *
     * @param limitBytes as for {@link TxnScanEstimate#of}
     */
    public TxnScanEstimate estimateScan(Command.Txn txn, long limitBytes) {
        return seqLock.read(() -> TxnScanEstimate.of(txn, snapshot, limitBytes));
    }

    /** Returns the {@link QuotaCost} of a command, with the values that it keeps. Thread-safe. */
    public long quotaCost(Command command) {
        return QuotaCost.of(command, key -> seqLock.read(() -> snapshot.recordBytes(key)));
    }

    /** Throws the errors that {@link #txn} would throw, without reading the ranges. */
    void checkRevisions(Command.Txn readOnlyTxn) {
        read((index, records) -> {
            ReadTxn readTxn = new ReadTxn(index, records);
            TxnPlan plan = TxnPlan.choose(readTxn, readOnlyTxn);
            plan.check(readTxn, components.leases()::exists);
            return plan;
        });
    }

    /**
     * Starts a chunked read. The query must have passed {@link RequestValidator#checkRangeStream}.
     *
     * @param targetBytes the approximate size of a chunk, at least 1; normally {@code
     *     --max-request-bytes}
     */
    public RangeStream rangeStream(RangeQuery query, long targetBytes) {
        return new RangeStream(this, query, targetBytes);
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
        hashPolicy.onHashRequest(revision, compactRevision());
        Optional<KvHash> cachedHash = components.compactor().hashes().findByRevision(revision);
        if (cachedHash.isPresent()) return cachedHash.get().withRevision(revision());
        if (revision < 0) return KvHasher.emptyHash(revision, snapshot);
        ReadFunction<KvHasher> newHasher =
                (index, records) ->
                        new KvHasher(
                                index, records, new ReadTxn(index, records).readRevision(revision));
        return retryIfPinLost(
                () -> read(newHasher),
                hasher -> {
                    try (PinnedReader reader =
                            openReader(hasher.compactRevision(), NEVER_CANCELED)) {
                        return hasher.hash(store, reader);
                    }
                });
    }

    /** Has all later compactions hashed; see {@link CompactionHashPolicy}. Thread-safe. */
    public void requireCompactionHashes() {
        hashPolicy.require();
    }

    /** Returns the cached hashes of the most recent compactions since startup, oldest first. */
    public List<KvHash> compactionHashes() {
        return components.compactor().hashes().list();
    }

    /**
     * Hashes all committed keyspaces, for etcd's Hash RPC. The result is meaningful only for an
     * idle cluster, because its revision may be later than the data that was hashed.
     */
    public StoreHash hash() {
        try (ReadView view = view()) {
            return new StoreHash(StoreHasher.hash(view), revision());
        }
    }

    private <T> T read(ReadFunction<T> function) {
        return read(function, NEVER_CANCELED);
    }

    private <T> T read(ReadFunction<T> function, BooleanSupplier isCanceled) {
        while (true) {
            try {
                return seqLock.read(() -> readOnce(function, isCanceled));
            } catch (RecordReader.CompactedDuringReadException e) {
                // Retry on the new snapshot. This happens at most once per compaction.
            }
        }
    }

    private <T> T readOnce(ReadFunction<T> function, BooleanSupplier isCanceled) {
        // The reader checks the latest compact revision, not that of its own snapshot.
        try (RecordReader records =
                new RecordReader(store, () -> snapshot.compactRevision(), isCanceled)) {
            return function.apply(snapshot, records);
        }
    }

    /** Returns the current revision, which is 1 for an empty store. */
    public long revision() {
        return snapshot.revision();
    }

    /** Returns the number of keys that exist at the current revision. */
    public long keyCount() {
        return snapshot.root().liveKeys;
    }

    /**
     * Returns an upper bound on the heap that the replicated state retains, in bytes. It includes
     * room for the tombstones of all live keys, so deleting keys never increases it. It does not
     * depend on garbage collection, but may differ slightly between members and after a restart.
     * Takes constant time. Thread-safe.
     */
    public long memoryBytes() {
        IndexSnapshot current = snapshot;
        return current.root().heapBytes()
                + KeyIndex.deletionBytes(current.root(), current.revision())
                + components.leases().memoryBytes()
                + auth().memoryBytes()
                + v2Store().memoryBytes();
    }

    /** Returns the compact revision, or -1 before the first compaction. */
    public long compactRevision() {
        return snapshot.compactRevision();
    }

    /** Returns whether {@link #compactStep} has work to do. Apply thread only. */
    public boolean isCompactionPending() {
        return components.compactor().isRunning();
    }

    /**
     * Returns whether another compaction was requested before the running one finished, which means
     * that history accumulates faster than it is deleted. Apply thread only.
     */
    public boolean isCompactionBehind() {
        return components.compactor().isBehind();
    }

    /** Returns whether the state's size may still include compacted history. Thread-safe. */
    public boolean hasCompactedHistory() {
        return components.compactor().hasCompactedHistory();
    }

    /** Returns the revisions that unfinished responses have pinned. */
    public RevisionPins pins() {
        return pins;
    }

    /**
     * Returns whether the pending compaction is waiting for pinned revisions, or for watches that
     * have yet to receive the revisions that it deletes. Apply thread only.
     */
    public boolean isCompactionBlocked() {
        long targetRevision = components.compactor().targetRevision();
        return isCompactionPending()
                && targetRevision > pins.oldestRevision()
                && (watches.blocksCompaction(targetRevision) || !pins.tryAdvance(targetRevision));
    }

    /**
     * Stops waiting for the pins and watches that block the pending compaction. Apply thread only.
     *
     * @param idleOnly whether to spare those that have made progress since the previous call
     */
    public void revokeBlockingPins(boolean idleOnly) {
        long targetRevision = components.compactor().targetRevision();
        if (idleOnly) {
            watches.checkProgress(targetRevision);
            pins.revokeIdle(targetRevision);
        } else {
            // Otherwise, watches without any event in these revisions would be canceled too.
            watches.dispatch();
            pins.advance(targetRevision);
        }
    }

    /**
     * Hashes and deletes some records of the running compaction. The deletions are written by the
     * next commit. The time taken is proportional to {@code maxRecords}, regardless of the number
     * of keys. Does nothing while {@link #isCompactionBlocked} is true.
     *
     * @param maxRecords the maximum number of records to process; at least 1
     * @return the report, if this was the last step
     */
    public Optional<CompactionReport> compactStep(int maxRecords) {
        if (maxRecords < 1) {
            throw new IllegalArgumentException(
                    "maxRecords must be at least 1, but is " + maxRecords);
        }
        if (isCompactionBlocked()) return Optional.empty();
        Optional<CompactionReport> report =
                components
                        .compactor()
                        .step(
                                maxRecords,
                                store,
                                components.writer().revision(),
                                components.writer().batch());
        publish(snapshot.applied());
        return report;
    }

    /**
     * Returns a future that completes when the physical compaction to {@code revision} has finished
     * and its last commit has completed. That commit is durable only if it was synced. If no
     * compaction has reached the revision yet, the future waits for one. It fails with {@link
     * io.quorate.spi.storage.StorageException.ClosedException} if the state machine is closed
     * first.
     */
    public CompletableFuture<Void> whenCompacted(long revision) {
        return components.compactor().whenCompacted(revision);
    }

    /** Returns a lease in the applied state, or empty if it does not exist. */
    public Optional<Lease> lease(long id) {
        return components.leases().get(id);
    }

    /** Returns the number of leases. */
    public int leaseCount() {
        return components.leases().count();
    }

    /** Returns all leases, in no particular order. */
    public List<Lease> leases() {
        return components.leases().all();
    }

    /**
     * Returns the keys attached to a lease in ascending order, or an empty list if the lease does
     * not exist. The list is a lazy view; see {@link LeaseStore#keys}.
     */
    public List<byte[]> leaseKeys(long id) {
        return components.leases().keys(id);
    }

    /** Returns the v2 store, for reads and watches. */
    public V2Store v2Store() {
        return v2Store.store();
    }

    /** Returns the hub for watches on v3 keys. */
    public WatchHub watches() {
        return watches;
    }

    /** Returns the members, ordered by unsigned ID. */
    public List<Member> members() {
        return components.membership().members();
    }

    /**
     * Returns the members as they would be after the given membership changes, ordered by ID.
     * Changes that would be rejected are ignored, and the state is not modified. Apply thread only.
     */
    public List<Member> membersAfter(List<Command> changes) {
        return components.membership().membersAfter(changes, maxLearners());
    }

    /** Returns whether a member with this ID has been removed. */
    public boolean isRemovedMember(long id) {
        return components.membership().isRemoved(id);
    }

    /** Returns the cluster version, such as {@code 3.7.0}, or empty if it has not been set yet. */
    public Optional<String> clusterVersion() {
        return components.membership().clusterVersion();
    }

    /** Returns the users and roles as of the last applied command. */
    public AuthState auth() {
        return components.auth().state();
    }

    /**
     * Checks a caller's permission for a transaction, against the applied state.
     *
     * @throws EtcdException if the caller lacks permission
     */
    public void requirePermission(Caller caller, Command.Txn txn) {
        authorizer(caller).require(txn);
    }

    private CommandAuthorizer authorizer(Caller caller) {
        StateComponents current = components;
        return new CommandAuthorizer(current.auth().state(), caller, current.leases()::keys);
    }

    /** Returns the active alarms, ordered by type and then by member ID. */
    public List<Alarm> alarms() {
        return components.alarms().list();
    }

    /** Returns the downgrade state. */
    public DowngradeInfo downgrade() {
        return components.downgrade().info();
    }

    /**
     * Returns unused space to the file system. May block commits, but never reads. Thread-safe.
     *
     * @throws io.quorate.spi.storage.StorageException if the store fails
     */
    public void defragment() {
        store.defragment();
    }

    /** Opens a view of all keyspaces as of the last commit. The caller must close it. */
    public ReadView view() {
        return PartialRevision.hide(store.view());
    }

    /** Returns the disk space that the store has allocated, in bytes. */
    public long sizeOnDisk() {
        return store.sizeOnDisk();
    }

    /** Returns the size of the store's live data in bytes. */
    public long sizeInUse() {
        return store.sizeInUse();
    }

    /**
     * Returns the bytes that count against the storage quota: the live data, except for the records
     * that an operator cannot remove by deleting keys and compacting. Thread-safe.
     */
    public long quotaBytes() {
        long retainedBytes =
                components.compactor().retainedTombstoneBytes() + v2Store().historyRecordBytes();
        return Math.max(0, store.sizeInUse() - retainedBytes);
    }

    /**
     * Starts receiving a snapshot; see {@link StateStore#beginInstall}. Any thread may call this if
     * no other installer is open. Pass the installer to {@link #installSnapshot} to complete the
     * install, or close it to abort.
     */
    public SnapshotInstaller beginInstall(LogPosition position) {
        return store.beginInstall(position);
    }

    /**
     * Durably replaces the state with the snapshot in an installer. Uncommitted changes are
     * discarded. Reads block meanwhile, for about one second per million records. Watches then
     * resume after the last revision that they received. Apply thread only.
     */
    public void installSnapshot(SnapshotInstaller installer) {
        EtcdApplySettings ownSettings = protocol.etcdSettings();
        watches.replaceState(() -> {
            pins.revokeAll();
            installer.commit();
            reload();
        });
        setEtcdSettings(ownSettings);
    }

    private void reload() {
        // The heap need not have room for both the old and the new index.
        components.writer().index().discard();
        publish(snapshot.applied());
        components.compactor().close();
        try (ReadView view = HeapGuard.guard(store.view())) {
            components = loadComponents(view, components.leases());
            v2Store.reloadFrom(view);
            protocol = ClusterProtocol.load(view);
            committedCompactRevision = -1;
            publish(view.applied());
            pins.advance(compactRevision());
        }
    }

    /** Discards uncommitted changes and ends all watches. The store stays open. */
    @Override
    public void close() {
        components.compactor().close();
        watches.close();
        v2Store.store().close();
    }

    private interface ReadFunction<T> {
        T apply(IndexSnapshot index, RecordReader records);
    }
}
