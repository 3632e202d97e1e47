package io.quorate.engine.state;

import io.quorate.engine.tree.Tree;
import io.quorate.engine.tree.TreeAnswer;
import io.quorate.engine.tree.TreeCommand;
import io.quorate.spi.storage.Applied;
import io.quorate.spi.storage.Install;
import io.quorate.spi.storage.IoThread;
import io.quorate.spi.storage.ReadView;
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
 * #compactionPending()}, it calls {@link #compactStep} and then {@link #commit}, best with a pause
 * in between (SE-12: 1000 rows, 10 ms). A crash between two steps does no harm: the rest follows
 * after the next open.
 */
public final class StateMachine implements AutoCloseable {
    /** A caller that waits for its answer to the end. */
    static final BooleanSupplier STAYS = () -> false;

    /** The meta row of {@link #v2IndexAtAuthEnable}. etcd has none, so it is not hashed. */
    static final String AUTH_ENABLED_AT = "authEnabledAt";

    private final StateStore store;
    private final StateOptions options;
    private final History history;
    private volatile Content content;
    private final TreeStore tree;
    private final Replacement replacement = new Replacement();
    private final WatchHub watches;
    private volatile Published published;
    private volatile Rules rules;

    /**
     * What {@link Compaction#committed} was told, or will be when the commit is complete; -1 after
     * one that found no space, for then the next one tells.
     */
    private volatile long compactionCommitted = -1;

    private StateMachine(
            StateStore store,
            StateOptions options,
            Content content,
            TreeStore tree,
            History history,
            Executor dispatcher) {
        this.store = store;
        this.options = options;
        this.history = history;
        this.content = content;
        this.tree = tree;
        this.rules = Rules.of(content.meta());
        publish(store.applied());
        this.watches = new WatchHub(store, history, () -> published, replacement, dispatcher);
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
     * @throws io.quorate.spi.storage.StorageException.Corruption when a row is not what it must be
     */
    public static StateMachine open(StateStore store, StateOptions options, Executor dispatcher) {
        try (ReadView view = store.view()) {
            History history = new History(0, options.historyBytes());
            Content content = Content.of(view, store, options, history);
            return new StateMachine(
                    store, options, content, new TreeStore(view), history, dispatcher);
        }
    }

    /** The keys of the v2 API that a view holds. Takes about a second for each million. */
    public static Tree treeOf(ReadView view) {
        return new TreeStore(view).tree();
    }

    /** The rules by which commands are applied. */
    public Rules rules() {
        return rules;
    }

    /**
     * Applies the next commands by other rules, which reach the store with the next commit. For the
     * apply thread.
     *
     * @param etcd empty for our own rules
     */
    public void follow(Optional<EtcdPeers> etcd) {
        boolean same = etcd.isPresent() == rules.amongEtcd();
        rules = new Rules(etcd, same ? rules.since() : applied().index());
        putMeta(Rules.ROW, rules.row());
    }

    /** The generation of the {@link #clusterVersion}. */
    public Generation generation() {
        return Generation.of(clusterVersion().orElse(""));
    }

    /** Position of the last applied entry. */
    public Applied applied() {
        return published.applied();
    }

    /**
     * As {@link #apply(Command, Caller, Applied)} on behalf of nobody in particular, which suffices
     * while auth is off.
     */
    public Result apply(Command command, Applied at) {
        return apply(command, Caller.NOBODY, at);
    }

    /**
     * Applies a command at its log position. Effects are visible to reads on return; they reach the
     * store with the next {@link #commit}.
     *
     * @throws EtcdException when the command is refused, or the caller may not have it applied;
     *     then nothing changed but the position
     */
    public Result apply(Command command, Caller caller, Applied at) {
        try {
            Result result = dispatch(command, caller, at);
            publish(at);
            watches.published();
            return result;
        } catch (EtcdException refused) {
            skip(at);
            throw refused;
        }
    }

    /** Refuses a command that an alarm forbids, or that the caller has no right to. */
    void admit(Command command, Caller caller) {
        if (command instanceof Command.TreeChange && caller.equals(Caller.CHECKED)) return;
        content.alarms().check(command);
        if (auth().enabled()) check(caller).require(command);
    }

    private Result dispatch(Command command, Caller caller, Applied at) {
        Writer writer = content.writer();
        Membership membership = content.membership();
        Alarms alarms = content.alarms();
        WriteBatch batch = writer.batch();
        admit(command, caller);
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
            case Command.RaiseAlarm(Alarm alarm) -> answer(alarms.raise(alarm, batch));
            case Command.ClearAlarm(Alarm alarm) -> answer(alarms.clear(alarm, batch));
            case Command.Downgrade change -> {
                content.downgrade().apply(change, batch);
                yield done();
            }
            case Command.TreeChange(TreeCommand change) ->
                    new Result.TreeChange(writer.revision(), tree.apply(change, batch));
            case AuthCommand users -> applyAuth(users, at);
        };
    }

    private Result applyAuth(AuthCommand command, Applied at) {
        Writer writer = content.writer();
        boolean wasEnabled = auth().enabled();
        if (command instanceof AuthCommand.Enable && !wasEnabled && hasV2Accounts()) {
            content.auth().requireRootUser();
            // Written first: no reader may see auth enabled together with the previous value.
            putMeta(
                    AUTH_ENABLED_AT,
                    ByteBuffer.allocate(Long.BYTES).putLong(tree().index()).array());
        }
        return content.auth()
                .apply(command, writer.revision(), at.index(), rules.amongEtcd(), writer.batch());
    }

    private boolean hasV2Accounts() {
        return tree().peek(Tree.AUTH) instanceof TreeAnswer.Found;
    }

    /**
     * Returns the index of the v2 store at the last {@code auth enable} that found v2 accounts, or
     * 0. Accounts that were written up to that index grant nothing while auth is on. Thread-safe.
     */
    public long v2IndexAtAuthEnable() {
        byte[] row = meta(AUTH_ENABLED_AT);
        return row == null ? 0 : ByteBuffer.wrap(row).getLong();
    }

    /**
     * @param indexes that it takes in the tree of the v2 API, where etcd keeps its members
     */
    private Result.Done clusterChanged(int indexes) {
        WriteBatch batch = content.writer().batch();
        if (rules.amongEtcd() && !generation().hasV2Store()) {
            // Its snapshots have no index of the tree, so members that counted would not agree.
            tree.restartIfEmpty(batch);
        } else {
            for (int i = 0; i < indexes; i++) tree.countClusterChange(batch);
        }
        return done();
    }

    /** Under our own rules the proposer counts them: no setting decides what an entry does. */
    private int learnersMax() {
        if (!rules.amongEtcd()) return Integer.MAX_VALUE;
        return generation() == Generation.V3_5 ? 1 : rules.etcd().orElseThrow().learnersMax();
    }

    private Result.Alarms answer(List<Alarm> changed) {
        return new Result.Alarms(content.writer().revision(), changed);
    }

    private Result compact(Command.Compact command) {
        long previous = content.writer().compactRevision();
        Result.Compact result = content.writer().apply(command);
        content.compaction().schedule(command.revision(), previous, content.writer().batch());
        return result;
    }

    private Result.Done done() {
        return new Result.Done(content.writer().revision());
    }

    private void publish(Applied at) {
        Writer writer = content.writer();
        published =
                new Published(
                        writer.index().freeze(), writer.revision(), writer.compactRevision(), at);
    }

    /** Moves the position over an entry that changes nothing. */
    public void skip(Applied at) {
        Published now = published;
        published = new Published(now.root(), now.revision(), now.compactRevision(), at);
    }

    /**
     * Keeps a small record of the caller, such as {@code confState}, in the batch of the next
     * commit.
     *
     * @param value belongs to the state machine from now on
     */
    public void putMeta(String name, byte[] value) {
        content.meta().put(name, value, content.writer().batch());
    }

    /** The record last put under the name, committed or not; null for none. Not to be changed. */
    public byte[] meta(String name) {
        return content.meta().get(name);
    }

    /**
     * Hands all effects since the last commit to the store, as one batch with the position. When it
     * throws NoSpace the effects stay pending and the call may be repeated.
     */
    public CompletableFuture<Void> commit(StateStore.Durability durability) {
        Writer writer = content.writer();
        Compaction compaction = content.compaction();
        WriteBatch batch = writer.batch();
        long finished = compaction.finished();
        CompletableFuture<Void> committed = store.commit(batch, published.applied(), durability);
        writer.committed();
        compaction.committed();
        if (finished > compactionCommitted) {
            compactionCommitted = finished;
            committed.whenComplete((done, thrown) -> {
                if (thrown == null) compaction.committed(finished);
                else compactionCommitted = -1;
            });
        }
        return committed;
    }

    /** Payload bytes that the next commit hands over. For the apply thread. */
    public long uncommittedBytes() {
        return content.writer().batch().bytes();
    }

    /**
     * Reads at the applied state.
     *
     * @throws EtcdException for a compacted or future revision
     */
    public RangeResult range(RangeQuery query) {
        return range(query, STAYS);
    }

    /**
     * As {@link #range(RangeQuery)}, for a caller that may go away meanwhile (KV-24).
     *
     * @param abandoned whether nobody waits for the answer any more; asked before each row, from
     *     the calling thread
     * @throws EtcdException CANCELED once it is abandoned
     */
    public RangeResult range(RangeQuery query, BooleanSupplier abandoned) {
        return read((state, rows) -> new Reading(state, rows).range(query), abandoned);
    }

    /**
     * Answers a question from the index at the applied state.
     *
     * @param question is asked anew when a compaction or a snapshot overtakes it
     */
    public <T> T scan(Function<KeyScan, T> question) {
        return read((state, rows) -> question.apply(new KeyScan(state, rows)));
    }

    /** One piece of a range that is read piece by piece: its count is that of the piece. */
    RangeResult page(RangeQuery query) {
        return read((state, rows) -> new Reading(state, rows).page(query), STAYS);
    }

    /**
     * Answers a transaction of ranges only, see {@link RequestChecks#isReadOnly}, at the applied
     * state (TX-18, TX-22).
     *
     * @throws EtcdException for a compacted or future revision
     */
    public Result.Txn txn(Command.Txn readOnly) {
        if (!RequestChecks.isReadOnly(readOnly)) {
            throw new IllegalArgumentException("a transaction with writes must be proposed");
        }
        return read((state, rows) -> {
            Reading reading = new Reading(state, rows);
            TxnPlan plan = TxnPlan.choose(reading, readOnly);
            plan.check(reading, content.leases()::exists);
            return plan.read(reading);
        });
    }

    /** Refuses what {@link #txn} would, without reading the ranges. */
    void checkRevisions(Command.Txn readOnly) {
        read((state, rows) -> {
            Reading reading = new Reading(state, rows);
            TxnPlan.choose(reading, readOnly).check(reading, content.leases()::exists);
            return null;
        });
    }

    /**
     * Starts a read in chunks at the applied state (KV-25). The query must have passed {@link
     * RequestChecks#checkStream}.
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
        Optional<KvHash> known = content.compaction().hashes().at(revision);
        if (known.isPresent()) return known.get().at(revision());
        return read((state, rows) -> {
            if (revision < 0) return KvHasher.ofNothing(revision, state);
            long at = new Reading(state, rows).readRevision(revision);
            return new KvHasher(state, rows, at).hash();
        });
    }

    /** The hashes known from the last compactions since the start, oldest first (SE-67). */
    public List<KvHash> compactionHashes() {
        return content.compaction().hashes().list();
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

    private <T> T read(Read<T> read) {
        return read(read, STAYS);
    }

    private <T> T read(Read<T> read, BooleanSupplier abandoned) {
        while (true) {
            try {
                return replacement.read(() -> readOnce(read, abandoned));
            } catch (Rows.Overtaken e) {
                // A compaction came in between. Happens once for each compaction at most.
            }
        }
    }

    private <T> T readOnce(Read<T> read, BooleanSupplier abandoned) {
        // The newest compact revision is asked for again after what the read relies on.
        try (Rows rows = new Rows(store, () -> published.compactRevision(), abandoned)) {
            return read.from(published, rows);
        }
    }

    /** Current revision, 1 for an empty store (SE-01). */
    public long revision() {
        return published.revision();
    }

    /** Keys that are not deleted at the current revision. */
    public long keys() {
        return published.root().live;
    }

    /** Last compacted revision, -1 before the first compaction. */
    public long compactRevision() {
        return published.compactRevision();
    }

    /** Whether {@link #compactStep} has something to do. For the apply thread. */
    public boolean compactionPending() {
        return content.compaction().pending();
    }

    /**
     * Whether the next compaction was asked for before the running one is through: history comes in
     * faster than it goes. For the apply thread.
     */
    public boolean compactionBehind() {
        return content.compaction().behind();
    }

    /**
     * Hashes and removes rows of the running compaction; they leave the store with the next commit.
     * Takes time in proportion to {@code maxRows}, whatever the number of keys.
     *
     * @param maxRows most rows to look at, 1 or more
     * @return the report when this was the last step
     */
    public Optional<CompactionReport> compactStep(int maxRows) {
        if (maxRows < 1) throw new IllegalArgumentException("maxRows is " + maxRows + ", below 1");
        Optional<CompactionReport> report =
                content.compaction()
                        .step(
                                maxRows,
                                store,
                                content.writer().revision(),
                                content.writer().batch());
        publish(published.applied());
        return report;
    }

    /**
     * Completes when the rows of the compaction to this revision are removed and the commit with
     * the last of them is complete: durable if that was forced (KV-41). It fails with {@link
     * io.quorate.spi.storage.StorageException.Closed} when the state machine closes first. For a
     * revision that no applied compaction reached it waits for one that does.
     */
    public CompletableFuture<Void> compacted(long revision) {
        return content.compaction().done(revision);
    }

    /** A lease as the log has it, applied or not yet committed; empty when there is none. */
    public Optional<Lease> lease(long id) {
        return content.leases().get(id);
    }

    /** All leases, in no order. */
    public List<Lease> leases() {
        return content.leases().all();
    }

    /**
     * The keys attached to a lease, in order; empty when there is no such lease. The arrays are not
     * to be changed.
     */
    public List<byte[]> leaseKeys(long id) {
        return content.leases().keys(id);
    }

    /** The keys of the v2 API, to read from and to wait at; any thread. */
    public Tree tree() {
        return tree.tree();
    }

    /** The watches of all changes; any thread. */
    public WatchHub watches() {
        return watches;
    }

    /** The members, by id (unsigned). */
    public List<Member> members() {
        return content.membership().members();
    }

    /**
     * Returns the members that applying these membership changes would leave, ordered by ID.
     * Changes that would be rejected have no effect, and the state is not modified. Apply thread
     * only.
     */
    public List<Member> membersAfter(List<Command> changes) {
        return content.membership().membersAfter(changes, learnersMax());
    }

    /** Whether there was a member of this id that was removed (RC-10). */
    public boolean isRemovedMember(long id) {
        return content.membership().isRemoved(id);
    }

    /** The version that all members speak, such as {@code 3.7.0}; empty before it was agreed on. */
    public Optional<String> clusterVersion() {
        return content.membership().clusterVersion();
    }

    /** The users and roles as the last command left them. */
    public AuthState auth() {
        return content.auth().state();
    }

    /**
     * Refuses a caller who may not have such a transaction; for {@link #txn}.
     *
     * @throws EtcdException when the caller may not
     */
    public void requirePermission(Caller caller, Command.Txn readOnly) {
        check(caller).require(readOnly);
    }

    private AuthCheck check(Caller caller) {
        Content now = content;
        return new AuthCheck(now.auth().state(), caller, now.leases()::keys);
    }

    /** The alarms that are raised, by type, then by member. */
    public List<Alarm> alarms() {
        return content.alarms().list();
    }

    /** The downgrade that runs, if any. */
    public DowngradeInfo downgrade() {
        return content.downgrade().info();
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
     * thread, while none is open. It ends with {@link #replace}, or when it is closed.
     */
    public Install beginInstall(Applied at) {
        return store.beginInstall(at);
    }

    /**
     * Puts the state that was fed to the install in the place of this one, durably. What was
     * applied and not committed is lost. Reads wait meanwhile, about a second for each million
     * rows; watches then go on behind what they have seen. For the apply thread.
     */
    public void replace(Install install) {
        watches.replace(() -> {
            install.commit();
            reload();
        });
        // Etcd's snapshot lacks the rules, and a start without them would replay by our own.
        if (rules.amongEtcd()) IoThread.await(commit(StateStore.Durability.FORCE));
    }

    private void reload() {
        content.compaction().close();
        try (ReadView view = store.view()) {
            content = Content.of(view, store, options, history);
            tree.replace(view);
            if (!Rules.of(content.meta()).equals(rules)) putMeta(Rules.ROW, rules.row());
            compactionCommitted = -1;
            publish(view.applied());
        }
    }

    /** Forgets what was not committed, and ends all watches. The store stays open. */
    @Override
    public void close() {
        content.compaction().close();
        watches.close();
        tree.tree().close();
    }

    private interface Read<T> {
        T from(Published state, Rows rows);
    }
}
