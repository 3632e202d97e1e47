package io.quorate.engine.state;

import io.quorate.engine.state.checkpoint.CheckpointOptions;
import io.quorate.engine.state.checkpoint.CheckpointTransfer;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.compat.EtcdApplySettings;
import io.quorate.engine.state.index.HeapGuard;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.mvcc.CompactionHashPolicy;
import io.quorate.engine.state.mvcc.CompactionReport;
import io.quorate.engine.state.mvcc.Compactor;
import io.quorate.engine.state.mvcc.IndexSnapshot;
import io.quorate.engine.state.mvcc.InlineBudget;
import io.quorate.engine.state.schema.PartialRevision;
import io.quorate.spi.storage.IoThread;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.WriteBatch;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Applies commands to the replicated state machine, and persists it in a {@link StateStore}. Only
 * the apply loop and offline tools have a writer; everything else gets its {@link #reader}.
 *
 * <p>Thread safety: one thread at a time, the <em>apply thread</em>, calls the methods that this
 * class adds to those of {@link StateReader}.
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
 * KvReader#isCompactionPending()} is true, it calls {@link #compactStep} and {@link #commit},
 * preferably with a pause in between (etcd uses 1000 records and 10 ms). A compaction that a crash
 * interrupts resumes after the next open.
 */
public final class StateWriter extends StateReader implements AutoCloseable {
    private final StateReader reader;
    private final CommandApplier applier;

    /**
     * The latest revision that has been passed to {@link Compactor#committed}, or that will be
     * passed when the pending commit completes. Reset to -1 if that commit fails, so that the next
     * commit passes the revision again.
     */
    private volatile long committedCompactRevision = -1;

    private StateWriter(AppliedState state) {
        super(state);
        this.reader = new StateReader(state);
        this.applier = new CommandApplier(state, membership());
        state.spillAction = () -> IoThread.await(commit(StateStore.Durability.LAZY));
    }

    /**
     * Opens a state machine with default options. It rebuilds the key index from the records, and
     * starts at the store's applied position.
     */
    public static StateWriter open(StateStore store) {
        return open(store, StateOptions.DEFAULT);
    }

    /**
     * Like {@link #open(StateStore)}, with the given options. Watch events are dispatched on the
     * apply thread.
     */
    public static StateWriter open(StateStore store, StateOptions options) {
        return open(store, options, Runnable::run);
    }

    /**
     * Like {@link #open(StateStore)}, with the given options and watch dispatcher. Takes a few
     * seconds per million records that are not in an index checkpoint. The caller keeps ownership
     * of the store, and closes it after the state machine.
     *
     * @param dispatcher runs the short tasks that deliver watch events; must run them promptly and
     *     never reject one
     * @throws io.quorate.spi.storage.StorageException.CorruptionException if a record is malformed
     *     or missing
     * @throws io.quorate.spi.storage.StorageException.IncompatibleFormatException if this build
     *     does not support the store's cluster protocol version
     * @throws io.quorate.spi.storage.StorageException.FatalException if the state does not fit in
     *     the heap
     */
    public static StateWriter open(StateStore store, StateOptions options, Executor dispatcher) {
        try (ReadView view = HeapGuard.guard(PartialRevision.hide(store.view()))) {
            return new StateWriter(new AppliedState(store, view, options, dispatcher));
        }
    }

    /**
     * Starts checking that the store has the records that its index checkpoint covers. Opening has
     * checked all others. Call this once, while no changes are uncommitted.
     *
     * @param executor runs a task that reads from the store for seconds
     * @param onFailure receives a {@link io.quorate.spi.storage.StorageException}, on the executor
     */
    public void verifyRecords(Executor executor, Consumer<Throwable> onFailure) {
        state.components.verifier().start(state.store, state.snapshot, executor, onFailure);
    }

    /** Returns a view of this state that cannot modify it, not even after a cast. */
    public StateReader reader() {
        return reader;
    }

    /**
     * Durably records the protocol version and this member's settings for version 0, unless they
     * are stored already, so that offline tools replay the log by the same rules.
     */
    public void setEtcdSettings(EtcdApplySettings settings) {
        if (protocol().etcdSettings().equals(settings) && meta(ClusterProtocol.META_KEY) != null) {
            return;
        }
        state.setProtocol(protocol().withEtcdSettings(settings));
        IoThread.await(commit(StateStore.Durability.SYNC));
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
        return kv().load(apply(command, caller, position, Long.MAX_VALUE));
    }

    /**
     * Like {@link #apply(Command, Caller, LogPosition)}, with a result of bounded size. The bound
     * never affects the outcome of the command.
     *
     * @param inlineBytes the memory for the key-values in the result; the others are deferred (see
     *     {@link KvReader#openReader}). 0 if no caller needs the result. The results of a
     *     transaction are then only those of its nested transactions at all levels, in pre-order
     *     and without content
     */
    public Result apply(Command command, Caller caller, LogPosition position, long inlineBytes) {
        try {
            checkAllowed(command, caller);
            Result result = applier.apply(command, position, new InlineBudget(inlineBytes));
            state.publish(position);
            state.watches.onPublished();
            return result;
        } catch (EtcdException rejection) {
            skip(position);
            throw rejection;
        }
    }

    /** Advances the applied position past an entry that changes nothing. */
    public void skip(LogPosition position) {
        IndexSnapshot current = state.snapshot;
        state.snapshot =
                new IndexSnapshot(
                        current.root(), current.revision(), current.compactRevision(), position);
    }

    /**
     * Skips an entry that was proposed at a higher protocol version than the current one. etcd
     * members cannot apply it, so peers that lack it will get a snapshot.
     */
    public void skipIncompatible(LogPosition position) {
        state.setProtocol(state.protocol.withSinceIndex(position.index()));
        skip(position);
    }

    /**
     * Stores a small record for the caller, such as {@code confState}, as part of the next commit.
     *
     * @param value owned by the state machine from now on
     */
    public void putMeta(String name, byte[] value) {
        state.components.meta().put(name, value, state.components.writer().batch());
    }

    /**
     * Commits all changes since the previous commit to the store, in one batch with the applied
     * position. If this throws {@link io.quorate.spi.storage.StorageException.NoSpaceException},
     * the changes stay pending and the call may be retried.
     *
     * @return the future of {@link StateStore#commit}
     */
    public CompletableFuture<Void> commit(StateStore.Durability durability) {
        WriteTxn writer = state.components.writer();
        Compactor compactor = state.components.compactor();
        WriteBatch batch = writer.batch();
        long finishedRevision = compactor.finishedRevision();
        boolean isSync = durability == StateStore.Durability.SYNC;
        state.components.verifier().beforeCommit(state.snapshot, isSync, batch);
        CompletableFuture<Void> commitFuture =
                state.store.commit(batch, state.snapshot.applied(), durability);
        writer.onCommitted();
        compactor.committed();
        if (isSync) state.components.checkpointer().onSync(commitFuture);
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
        state.spillAction = action;
    }

    /** Returns the payload size of the pending batch in bytes. */
    public long uncommittedBytes() {
        return state.components.writer().batch().bytes();
    }

    /**
     * Returns the number of keys that exist after the commands applied so far, committed or not.
     */
    public long uncommittedKeyCount() {
        return state.components.writer().keyCount();
    }

    /** Returns the approximate heap size of the uncommitted changes. */
    public long uncommittedHeapBytes() {
        return state.components.writer().uncommittedHeapBytes();
    }

    /**
     * Starts an index checkpoint if one is due, or adds one that has been written to the pending
     * batch. Call this between commands, and again whenever a task of the executor has ended.
     *
     * @param executor runs tasks that block on disk I/O for seconds
     * @return whether the caller should now commit with {@link StateStore.Durability#SYNC}, which
     *     puts the checkpoint into effect
     */
    public boolean advanceIndexCheckpoint(Executor executor) {
        // A checkpoint must not lack versions whose records a crash could leave in the store.
        if (state.components.compactor().isIndexAhead()) return false;
        WriteTxn writer = state.components.writer();
        return state.components
                .checkpointer()
                .advance(writer.index(), () -> state.snapshot, writer.batch(), executor);
    }

    /** Has all later compactions hashed; see {@link CompactionHashPolicy}. Thread-safe. */
    public void requireCompactionHashes() {
        state.hashPolicy.require();
    }

    /**
     * Returns whether another compaction was requested before the running one finished, which means
     * that history accumulates faster than it is deleted.
     */
    public boolean isCompactionBehind() {
        return state.components.compactor().isBehind();
    }

    /**
     * Returns whether the pending compaction is waiting for pinned revisions, or for watches that
     * have yet to receive the revisions that it deletes.
     */
    public boolean isCompactionBlocked() {
        long targetRevision = state.components.compactor().targetRevision();
        return kv().isCompactionPending()
                && targetRevision > state.pins.oldestRevision()
                && (state.watches.blocksCompaction(targetRevision)
                        || !state.pins.tryAdvance(targetRevision));
    }

    /**
     * Stops waiting for the pins and watches that block the pending compaction.
     *
     * @param idleOnly whether to spare those that have made progress since the previous call
     */
    public void revokeBlockingPins(boolean idleOnly) {
        long targetRevision = state.components.compactor().targetRevision();
        if (idleOnly) {
            state.watches.checkProgress(targetRevision);
            state.pins.revokeIdle(targetRevision);
        } else {
            // Otherwise, watches without any event in these revisions would be canceled too.
            state.watches.dispatch();
            state.pins.advance(targetRevision);
        }
    }

    /**
     * Hashes or deletes some records of the running compaction. The deletions are written by the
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
                state.components
                        .compactor()
                        .step(
                                maxRecords,
                                state.store,
                                state.components.writer().revision(),
                                state.components.writer().batch());
        state.publish(state.snapshot.applied());
        return report;
    }

    /**
     * Starts receiving a snapshot; see {@link StateStore#beginInstall}. Any thread may call this if
     * no other installer is open. Pass the installer to {@link #installSnapshot} to complete the
     * install, or close it to abort.
     */
    public SnapshotInstaller beginInstall(LogPosition position) {
        return CheckpointTransfer.receive(
                state.store.beginInstall(position),
                state.options.checkpoints().map(CheckpointOptions::store));
    }

    /**
     * Durably replaces the state with the snapshot in an installer. Uncommitted changes are
     * discarded. Reads block while the key index is loaded. Watches then resume after the last
     * revision that they received.
     */
    public void installSnapshot(SnapshotInstaller installer) {
        EtcdApplySettings ownSettings = state.protocol.etcdSettings();
        state.watches.replaceState(() -> {
            state.pins.revokeAll();
            installer.commit();
            state.reload();
            committedCompactRevision = -1;
        });
        setEtcdSettings(ownSettings);
    }

    /**
     * Returns unused space to the file system. May block commits, but never reads. Thread-safe.
     *
     * @throws io.quorate.spi.storage.StorageException if the store fails
     */
    public void defragment() {
        state.store.defragment();
    }

    /** Discards uncommitted changes and ends all watches. The store stays open. */
    @Override
    public void close() {
        state.components.compactor().close();
        state.components.checkpointer().close();
        state.components.verifier().close();
        state.watches.close();
        state.v2Store.store().close();
    }
}
