package io.quorate.engine.state;

import io.quorate.engine.state.alarm.AlarmStore;
import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.auth.CommandAuthorizer;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.RequestValidator;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.compat.CompatibilityMode;
import io.quorate.engine.state.compat.EtcdApplySettings;
import io.quorate.engine.state.compat.EtcdReleaseLine;
import io.quorate.engine.state.lease.Lease;
import io.quorate.engine.state.membership.Membership;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.DowngradeInfo;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.model.RangeResult;
import io.quorate.engine.state.mvcc.CompactionReport;
import io.quorate.engine.state.mvcc.Compactor;
import io.quorate.engine.state.mvcc.IndexSnapshot;
import io.quorate.engine.state.mvcc.KeyScan;
import io.quorate.engine.state.mvcc.KvHash;
import io.quorate.engine.state.mvcc.KvHasher;
import io.quorate.engine.state.mvcc.ReadTxn;
import io.quorate.engine.state.mvcc.RecordReader;
import io.quorate.engine.state.mvcc.StateSeqLock;
import io.quorate.engine.state.mvcc.TxnPlan;
import io.quorate.engine.state.watch.EventHistory;
import io.quorate.engine.state.watch.WatchHub;
import io.quorate.engine.v2store.V2Command;
import io.quorate.engine.v2store.V2Result;
import io.quorate.engine.v2store.V2Store;
import io.quorate.spi.storage.IoThread;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.WriteBatch;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * The replicated state: keys over a {@link StateStore}.
 *
 * <p>Threads. One thread at a time changes it: {@link #apply}, {@link #skip}, {@link #putMeta},
 * {@link #compactStep}, {@link #commit} and {@link #close}. Any thread reads, at any time, without
 * a lock: a read takes what the last finished command left and sees nothing of later ones.
 *
 * <p>Laws:
 *
 * <ul>
 *   <li>A command shows wholly or not at all, to reads and in the store (KV-23).
 *   <li>A command that is refused changes nothing but the position.
 *   <li>What was applied is in memory until {@link #commit}; after a crash the caller applies the
 *       log from the store's position on.
 *   <li>After a {@link io.quorate.spi.storage.StorageException} from apply, skip or commit (NoSpace
 *       from commit apart, which may be repeated) the caller stops using it; reads still answer
 *       what was published before.
 * </ul>
 *
 * <p>Compaction has two parts. The command makes old revisions unreadable at once. Their rows go in
 * bounded steps that the caller makes between its apply batches: while {@link
 * #isCompactionPending()}, it calls {@link #compactStep} and then {@link #commit}, best with a
 * pause in between (SE-12: 1000 rows, 10 ms). A crash between two steps does no harm: the rest
 * follows after the next open.
 */
public final class StateMachine implements AutoCloseable {
    /** A caller that waits for its answer to the end. */
    static final BooleanSupplier NEVER_CANCELED = () -> false;

    /** The meta row of {@link #v2IndexAtAuthEnable}. etcd has none, so it is not hashed. */
    static final String AUTH_ENABLED_AT = "authEnabledAt";

    private final StateStore store;
    private final StateOptions options;
    private final EventHistory history;
    private volatile StateComponents components;
    private final PersistentV2Store v2Store;
    private final StateSeqLock seqLock = new StateSeqLock();
    private final WatchHub watches;
    private volatile IndexSnapshot snapshot;
    private volatile CompatibilityMode compatibilityMode;

    /**
     * What {@link Compactor#committed} was told, or will be when the commit is complete; -1 after
     * one that found no space, for then the next one tells.
     */
    private volatile long compactionCommitted = -1;

    private StateMachine(
            StateStore store,
            StateOptions options,
            StateComponents components,
            PersistentV2Store v2Store,
            EventHistory history,
            Executor dispatcher) {
        this.store = store;
        this.options = options;
        this.history = history;
        this.components = components;
        this.v2Store = v2Store;
        this.compatibilityMode = CompatibilityMode.load(components.meta());
        publish(store.applied());
        this.watches = new WatchHub(store, history, () -> snapshot, seqLock, dispatcher);
    }

    /** Opens over a store, whose position it takes; rebuilds the key index from it. */
    public static StateMachine open(StateStore store) {
        return open(store, StateOptions.DEFAULT);
    }

    /** As {@link #open(StateStore)}; watches are told by the apply thread itself. */
    public static StateMachine open(StateStore store, StateOptions options) {
        return open(store, options, Runnable::run);
    }

    /**
     * As {@link #open(StateStore)}. The store stays the caller's to close, after this. Takes some
     * seconds for each million rows.
     *
     * @param dispatcher hands events to watches: runs a short task soon, never rejects one
     * @throws io.quorate.spi.storage.StorageException.CorruptionException when a row is not what it
     *     must be
     */
    public static StateMachine open(StateStore store, StateOptions options, Executor dispatcher) {
        try (ReadView view = store.view()) {
            EventHistory history = new EventHistory(0, options.historyBytes());
            StateComponents components = StateComponents.load(view, store, options, history);
            return new StateMachine(
                    store, options, components, new PersistentV2Store(view), history, dispatcher);
        }
    }

    /** The keys of the v2 API that a view holds. Takes about a second for each million. */
    public static V2Store loadV2Store(ReadView view) {
        return new PersistentV2Store(view).store();
    }

    /** The rules by which commands are applied. */
    public CompatibilityMode compatibilityMode() {
        return compatibilityMode;
    }

    /**
     * Applies the next commands by other rules, which reach the store with the next commit. For the
     * apply thread.
     *
     * @param etcd empty for our own rules
     */
    public void setCompatibilityMode(Optional<EtcdApplySettings> etcd) {
        boolean sameMode = etcd.isPresent() == compatibilityMode.isEtcdCompatible();
        compatibilityMode =
                new CompatibilityMode(
                        etcd, sameMode ? compatibilityMode.sinceIndex() : applied().index());
        putMeta(CompatibilityMode.META_KEY, compatibilityMode.encode());
    }

    /** The generation of the {@link #clusterVersion}. */
    public EtcdReleaseLine etcdReleaseLine() {
        return EtcdReleaseLine.of(clusterVersion().orElse(""));
    }

    /** Position of the last applied entry. */
    public LogPosition applied() {
        return snapshot.applied();
    }

    /**
     * As {@link #apply(Command, Caller, LogPosition)} on behalf of nobody in particular, which
     * suffices while auth is off.
     */
    public Result apply(Command command, LogPosition position) {
        return apply(command, Caller.ANONYMOUS, position);
    }

    /**
     * Applies a command at its log position. Effects are visible to reads on return; they reach the
     * store with the next {@link #commit}.
     *
     * @throws EtcdException when the command is refused, or the caller may not have it applied;
     *     then nothing changed but the position
     */
    public Result apply(Command command, Caller caller, LogPosition position) {
        try {
            Result result = dispatch(command, caller, position);
            publish(position);
            watches.onPublished();
            return result;
        } catch (EtcdException rejected) {
            skip(position);
            throw rejected;
        }
    }

    /** Refuses a command that an alarm forbids, or that the caller has no right to. */
    void checkAllowed(Command command, Caller caller) {
        if (command instanceof Command.V2Write && caller.equals(Caller.PREAUTHORIZED)) return;
        components.alarms().check(command);
        if (auth().enabled()) authorizer(caller).require(command);
    }

    private Result dispatch(Command command, Caller caller, LogPosition position) {
        WriteTxn writer = components.writer();
        Membership membership = components.membership();
        AlarmStore alarms = components.alarms();
        WriteBatch batch = writer.batch();
        checkAllowed(command, caller);
        return switch (command) {
            case Command.Put put -> writer.apply(put);
            case Command.DeleteRange delete -> writer.apply(delete);
            case Command.Txn txn -> writer.apply(txn);
            case Command.Compact compact -> compact(compact);
            case Command.LeaseGrant grant -> writer.apply(grant);
            case Command.LeaseRevoke revoke -> writer.apply(revoke);
            case Command.LeaseCheckpoint checkpoint -> writer.apply(checkpoint);
            case Command.MemberAdd add -> {
                membership.apply(add, learnersMax(), batch);
                yield clusterChanged(1);
            }
            case Command.MemberRemove remove -> {
                membership.apply(remove, batch);
                yield clusterChanged(2);
            }
            case Command.MemberUpdate update -> {
                membership.apply(update, batch);
                yield clusterChanged(1);
            }
            case Command.MemberPromote promote -> {
                membership.apply(promote, batch);
                yield clusterChanged(1);
            }
            case Command.MemberAttributes attributes -> {
                membership.apply(attributes, batch);
                yield clusterChanged(1);
            }
            case Command.ClusterVersion version -> {
                membership.apply(version, batch);
                yield clusterChanged(1);
            }
            case Command.RaiseAlarm(Alarm alarm) -> alarmResult(alarms.raise(alarm, batch));
            case Command.ClearAlarm(Alarm alarm) -> alarmResult(alarms.clear(alarm, batch));
            case Command.Downgrade change -> {
                components.downgrade().apply(change, batch);
                yield done();
            }
            case Command.V2Write(V2Command change) ->
                    new Result.V2Write(writer.revision(), v2Store.apply(change, batch));
            case AuthCommand authCommand -> applyAuth(authCommand, position);
        };
    }

    private Result applyAuth(AuthCommand command, LogPosition position) {
        WriteTxn writer = components.writer();
        boolean wasEnabled = auth().enabled();
        if (command instanceof AuthCommand.Enable && !wasEnabled && hasV2Accounts()) {
            components.auth().requireRootUser();
            // Written first: no reader may see auth enabled together with the previous value.
            putMeta(
                    AUTH_ENABLED_AT,
                    ByteBuffer.allocate(Long.BYTES).putLong(v2Store().index()).array());
        }
        return components
                .auth()
                .apply(
                        command,
                        writer.revision(),
                        position.index(),
                        compatibilityMode.isEtcdCompatible(),
                        writer.batch());
    }

    private boolean hasV2Accounts() {
        return v2Store().peek(V2Store.AUTH_ROOT) instanceof V2Result.Found;
    }

    /**
     * Returns the index of the v2 store at the last {@code auth enable} that found v2 accounts, or
     * 0. Accounts that were written up to that index grant nothing while auth is on. Thread-safe.
     */
    public long v2IndexAtAuthEnable() {
        byte[] record = meta(AUTH_ENABLED_AT);
        return record == null ? 0 : ByteBuffer.wrap(record).getLong();
    }

    /**
     * @param indexes that it takes in the tree of the v2 API, where etcd keeps its members
     */
    private Result.Done clusterChanged(int indexes) {
        WriteBatch batch = components.writer().batch();
        if (compatibilityMode.isEtcdCompatible() && !etcdReleaseLine().hasV2Store()) {
            // Its snapshots have no index of the tree, so members that counted would not agree.
            v2Store.restartIfEmpty(batch);
        } else {
            for (int i = 0; i < indexes; i++) v2Store.countClusterChange(batch);
        }
        return done();
    }

    /** Under our own rules the proposer counts them: no setting decides what an entry does. */
    private int learnersMax() {
        if (!compatibilityMode.isEtcdCompatible()) return Integer.MAX_VALUE;
        return etcdReleaseLine() == EtcdReleaseLine.V3_5
                ? 1
                : compatibilityMode.etcd().orElseThrow().maxLearners();
    }

    private Result.Alarms alarmResult(List<Alarm> changed) {
        return new Result.Alarms(components.writer().revision(), changed);
    }

    private Result compact(Command.Compact command) {
        long previous = components.writer().compactRevision();
        Result.Compact result = components.writer().apply(command);
        components.compactor().schedule(command.revision(), previous, components.writer().batch());
        return result;
    }

    private Result.Done done() {
        return new Result.Done(components.writer().revision());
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

    /** Moves the position over an entry that changes nothing. */
    public void skip(LogPosition position) {
        IndexSnapshot current = snapshot;
        snapshot =
                new IndexSnapshot(
                        current.root(), current.revision(), current.compactRevision(), position);
    }

    /**
     * Keeps a small record of the caller, such as {@code confState}, in the batch of the next
     * commit.
     *
     * @param value belongs to the state machine from now on
     */
    public void putMeta(String name, byte[] value) {
        components.meta().put(name, value, components.writer().batch());
    }

    /** The record last put under the name, committed or not; null for none. Not to be changed. */
    public byte[] meta(String name) {
        return components.meta().get(name);
    }

    /**
     * Hands all effects since the last commit to the store, as one batch with the position. When it
     * throws NoSpace the effects stay pending and the call may be repeated.
     */
    public CompletableFuture<Void> commit(StateStore.Durability durability) {
        WriteTxn writer = components.writer();
        Compactor compactor = components.compactor();
        WriteBatch batch = writer.batch();
        long finished = compactor.finished();
        CompletableFuture<Void> committed = store.commit(batch, snapshot.applied(), durability);
        writer.committed();
        compactor.committed();
        if (finished > compactionCommitted) {
            compactionCommitted = finished;
            committed.whenComplete((done, thrown) -> {
                if (thrown == null) compactor.committed(finished);
                else compactionCommitted = -1;
            });
        }
        return committed;
    }

    /** Payload bytes that the next commit hands over. For the apply thread. */
    public long uncommittedBytes() {
        return components.writer().batch().bytes();
    }

    /**
     * Reads at the applied state.
     *
     * @throws EtcdException for a compacted or future revision
     */
    public RangeResult range(RangeQuery query) {
        return range(query, NEVER_CANCELED);
    }

    /**
     * As {@link #range(RangeQuery)}, for a caller that may go away meanwhile (KV-24).
     *
     * @param canceled whether nobody waits for the answer any more; asked before each row, from the
     *     calling thread
     * @throws EtcdException CANCELED once it is abandoned
     */
    public RangeResult range(RangeQuery query, BooleanSupplier canceled) {
        return read((index, records) -> new ReadTxn(index, records).range(query), canceled);
    }

    /**
     * Answers a question from the index at the applied state.
     *
     * @param query is asked anew when a compaction or a snapshot overtakes it
     */
    public <T> T scan(Function<KeyScan, T> query) {
        return read((index, records) -> query.apply(new KeyScan(index, records)));
    }

    /** One piece of a range that is read piece by piece: its count is that of the piece. */
    RangeResult page(RangeQuery query) {
        return read((index, records) -> new ReadTxn(index, records).page(query), NEVER_CANCELED);
    }

    /**
     * Answers a transaction of ranges only, see {@link RequestValidator#isReadOnly}, at the applied
     * state (TX-18, TX-22).
     *
     * @throws EtcdException for a compacted or future revision
     */
    public Result.Txn txn(Command.Txn readOnly) {
        if (!RequestValidator.isReadOnly(readOnly)) {
            throw new IllegalArgumentException("a transaction with writes must be proposed");
        }
        return read((index, records) -> {
            ReadTxn readTxn = new ReadTxn(index, records);
            TxnPlan plan = TxnPlan.choose(readTxn, readOnly);
            plan.check(readTxn, components.leases()::exists);
            return plan.read(readTxn);
        });
    }

    /** Refuses what {@link #txn} would, without reading the ranges. */
    void checkRevisions(Command.Txn readOnly) {
        read((index, records) -> {
            ReadTxn readTxn = new ReadTxn(index, records);
            TxnPlan.choose(readTxn, readOnly).check(readTxn, components.leases()::exists);
            return null;
        });
    }

    /**
     * Starts a read in chunks at the applied state (KV-25). The query must have passed {@link
     * RequestValidator#checkStream}.
     *
     * @param targetBytes about how large a chunk may get, 1 or more; {@code --max-request-bytes}
     */
    public RangeStream rangeStream(RangeQuery query, long targetBytes) {
        return new RangeStream(this, query, targetBytes);
    }

    /**
     * Hashes the keys up to a revision, 0 for the current one. Reads all rows, unless the revision
     * is one of the last that were compacted to: then the hash is known from that compaction, with
     * the compact revision before it. Up to a negative revision there is nothing to hash.
     *
     * @throws EtcdException for a compacted or future revision
     */
    public KvHash hashKv(long revision) {
        Optional<KvHash> cached = components.compactor().hashes().find(revision);
        if (cached.isPresent()) return cached.get().withRevision(revision());
        return read((index, records) -> {
            if (revision < 0) return KvHasher.emptyHash(revision, index);
            long hashRevision = new ReadTxn(index, records).readRevision(revision);
            return new KvHasher(index, records, hashRevision).hash();
        });
    }

    /** The hashes known from the last compactions since the start, oldest first (SE-67). */
    public List<KvHash> compactionHashes() {
        return components.compactor().hashes().list();
    }

    /**
     * Hashes all that was committed, not the keys alone (MA-11). Only for tests of a cluster at
     * rest: the revision may be a later one than the hash covers.
     */
    public StoreHash hash() {
        try (ReadView view = store.view()) {
            return new StoreHash(StoreHasher.hash(view), revision());
        }
    }

    private <T> T read(ReadFunction<T> function) {
        return read(function, NEVER_CANCELED);
    }

    private <T> T read(ReadFunction<T> function, BooleanSupplier canceled) {
        while (true) {
            try {
                return seqLock.read(() -> readOnce(function, canceled));
            } catch (RecordReader.CompactedDuringReadException e) {
                // A compaction came in between. Happens once for each compaction at most.
            }
        }
    }

    private <T> T readOnce(ReadFunction<T> function, BooleanSupplier canceled) {
        // The newest compact revision is asked for again after what the read relies on.
        try (RecordReader records =
                new RecordReader(store, () -> snapshot.compactRevision(), canceled)) {
            return function.apply(snapshot, records);
        }
    }

    /** Current revision, 1 for an empty store (SE-01). */
    public long revision() {
        return snapshot.revision();
    }

    /** Keys that are not deleted at the current revision. */
    public long keyCount() {
        return snapshot.root().liveKeys;
    }

    /** Last compacted revision, -1 before the first compaction. */
    public long compactRevision() {
        return snapshot.compactRevision();
    }

    /** Whether {@link #compactStep} has something to do. For the apply thread. */
    public boolean isCompactionPending() {
        return components.compactor().isRunning();
    }

    /**
     * Whether the next compaction was asked for before the running one is through: history comes in
     * faster than it goes. For the apply thread.
     */
    public boolean isCompactionBehind() {
        return components.compactor().isBehind();
    }

    /**
     * Hashes and removes rows of the running compaction; they leave the store with the next commit.
     * Takes time in proportion to {@code maxRecords}, whatever the number of keys.
     *
     * @param maxRecords most rows to look at, 1 or more
     * @return the report when this was the last step
     */
    public Optional<CompactionReport> compactStep(int maxRecords) {
        if (maxRecords < 1) {
            throw new IllegalArgumentException("maxRows is " + maxRecords + ", below 1");
        }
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
     * Completes when the rows of the compaction to this revision are removed and the commit with
     * the last of them is complete: durable if that was forced (KV-41). It fails with {@link
     * io.quorate.spi.storage.StorageException.ClosedException} when the state machine closes first.
     * For a revision that no applied compaction reached it waits for one that does.
     */
    public CompletableFuture<Void> whenCompacted(long revision) {
        return components.compactor().whenCompacted(revision);
    }

    /** A lease as the log has it, applied or not yet committed; empty when there is none. */
    public Optional<Lease> lease(long id) {
        return components.leases().get(id);
    }

    /** All leases, in no order. */
    public List<Lease> leases() {
        return components.leases().all();
    }

    /**
     * The keys attached to a lease, in order; empty when there is no such lease. The arrays are not
     * to be changed.
     */
    public List<byte[]> leaseKeys(long id) {
        return components.leases().keys(id);
    }

    /** The keys of the v2 API, to read from and to wait at; any thread. */
    public V2Store v2Store() {
        return v2Store.store();
    }

    /** The watches of all changes; any thread. */
    public WatchHub watches() {
        return watches;
    }

    /** The members, by id (unsigned). */
    public List<Member> members() {
        return components.membership().members();
    }

    /**
     * Returns the members that applying these membership changes would leave, ordered by ID.
     * Changes that would be rejected have no effect, and the state is not modified. Apply thread
     * only.
     */
    public List<Member> membersAfter(List<Command> changes) {
        return components.membership().membersAfter(changes, learnersMax());
    }

    /** Whether there was a member of this id that was removed (RC-10). */
    public boolean isRemovedMember(long id) {
        return components.membership().isRemoved(id);
    }

    /** The version that all members speak, such as {@code 3.7.0}; empty before it was agreed on. */
    public Optional<String> clusterVersion() {
        return components.membership().clusterVersion();
    }

    /** The users and roles as the last command left them. */
    public AuthState auth() {
        return components.auth().state();
    }

    /**
     * Refuses a caller who may not have such a transaction; for {@link #txn}.
     *
     * @throws EtcdException when the caller may not
     */
    public void requirePermission(Caller caller, Command.Txn readOnly) {
        authorizer(caller).require(readOnly);
    }

    private CommandAuthorizer authorizer(Caller caller) {
        StateComponents current = components;
        return new CommandAuthorizer(current.auth().state(), caller, current.leases()::keys);
    }

    /** The alarms that are raised, by type, then by member. */
    public List<Alarm> alarms() {
        return components.alarms().list();
    }

    /** The downgrade that runs, if any. */
    public DowngradeInfo downgrade() {
        return components.downgrade().info();
    }

    /**
     * Gives freed space back to the file system. Any thread; holds up commits, never reads.
     *
     * @throws io.quorate.spi.storage.StorageException when the store cannot
     */
    public void defragment() {
        store.defragment();
    }

    /**
     * What the last commit left, all keyspaces at one position, whatever is applied later. The
     * caller closes it.
     */
    public ReadView view() {
        return store.view();
    }

    /** Bytes allocated by the store. */
    public long sizeOnDisk() {
        return store.sizeOnDisk();
    }

    /** Bytes of the store that hold live data. */
    public long sizeInUse() {
        return store.sizeInUse();
    }

    /**
     * Starts to take in a whole state of another member; see {@link StateStore#beginInstall}. Any
     * thread, while none is open. It ends with {@link #installSnapshot}, or when it is closed.
     */
    public SnapshotInstaller beginInstall(LogPosition position) {
        return store.beginInstall(position);
    }

    /**
     * Puts the state that was fed to the install in the place of this one, durably. What was
     * applied and not committed is lost. Reads wait meanwhile, about a second for each million
     * rows; watches then go on behind what they have seen. For the apply thread.
     */
    public void installSnapshot(SnapshotInstaller installer) {
        watches.replaceState(() -> {
            installer.commit();
            reload();
        });
        // Etcd's snapshot lacks the rules, and a start without them would replay by our own.
        if (compatibilityMode.isEtcdCompatible()) {
            IoThread.await(commit(StateStore.Durability.SYNC));
        }
    }

    private void reload() {
        components.compactor().close();
        try (ReadView view = store.view()) {
            components = StateComponents.load(view, store, options, history);
            v2Store.replace(view);
            if (!CompatibilityMode.load(components.meta()).equals(compatibilityMode)) {
                putMeta(CompatibilityMode.META_KEY, compatibilityMode.encode());
            }
            compactionCommitted = -1;
            publish(view.applied());
        }
    }

    /** Forgets what was not committed, and ends all watches. The store stays open. */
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
