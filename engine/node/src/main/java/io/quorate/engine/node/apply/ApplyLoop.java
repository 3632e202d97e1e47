package io.quorate.engine.node.apply;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.engine.auth.Authentication;
import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.node.codec.EntryDecoder;
import io.quorate.engine.node.lease.Lessor;
import io.quorate.engine.node.maintenance.BackendQuota;
import io.quorate.engine.node.raft.LogSubscriber;
import io.quorate.engine.node.raft.PendingProposal;
import io.quorate.engine.node.raft.PendingProposals;
import io.quorate.engine.node.raft.RaftEvent;
import io.quorate.engine.node.runtime.EventLoop;
import io.quorate.engine.node.runtime.Mailbox;
import io.quorate.engine.node.runtime.Workers;
import io.quorate.engine.node.snapshot.ReceivedSnapshot;
import io.quorate.engine.node.storage.DiskSpaceMonitor;
import io.quorate.engine.raft.confchange.ConfChange;
import io.quorate.engine.raft.confchange.ConfChangeCodec;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.state.EtcdCompatibility;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.compat.UnsupportedEntryException;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.spi.storage.IoThread;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The event loop that applies committed entries to the state machine. It commits each batch before
 * it completes the proposals in it, so callers read their own writes. Between batches it runs
 * compaction in bounded steps.
 *
 * <p>If a commit fails because the disk is full, the applied changes stay in memory. Reads see them
 * and their proposals complete, because the entries are durable in the log. The NOSPACE alarm can
 * therefore still be raised and cleared. When the buffered changes exceed a limit, the loop applies
 * nothing more until a commit succeeds.
 */
public final class ApplyLoop implements EventLoop {
    private static final long SPILL_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** The key-values of a larger result are deferred, and read by the proposer's thread. */
    private static final long INLINE_RESULT_BYTES = 4 << 10;

    private final Mailbox<Work> mailbox = new Mailbox<>();
    private final Deque<Work> pendingWork = new ArrayDeque<>();
    private final StateWriter state;
    private final EtcdCompatibility compatibility;
    private final PendingProposals proposals;
    private final Checkpointer checkpointer;
    private final ApplyObserver observer;
    private final LogSubscriber subscriber;
    private final BackendQuota quota;
    private final Supplier<CompletableFuture<?>> raiseQuotaAlarm;
    private final Runnable checkMemory;
    private final CompactionScheduler compaction;
    private final long maxUncommittedBytes;
    private final Lessor lessor;
    private final Authentication authentication;
    private final LongSupplier nanoTime;
    private final Workers workers;
    private final Consumer<RaftEvent> raftEventSink;
    private final Consumer<Throwable> onFailure;
    private final BooleanSupplier hasFailed;
    private final DiskSpaceMonitor diskMonitor;
    private final List<Completion> completions = new ArrayList<>();
    private final AtomicBoolean progressed = new AtomicBoolean();
    private volatile LogPosition applied;
    private boolean stopping;
    private volatile boolean stopRequested;
    private boolean commitDeferred;

    /** Whether the running compaction is waiting for its pause to end. */
    private volatile boolean compactionPaused;

    /** Whether the running compaction ignores its pause. */
    private volatile boolean compactionUrgent;

    /**
     * Creates the loop.
     *
     * @param raiseQuotaAlarm raises this member's NOSPACE alarm; completes when the attempt has
     *     succeeded or failed
     * @param checkMemory checks the memory usage of the state, at least after each iteration
     * @param compaction runs the steps of physical compaction
     * @param maxUncommittedBytes the heap size of applied changes above which they are committed
     * @param lessor notified of granted and revoked leases before their proposals complete
     * @param authentication notified of token changes and of the applied index
     * @param workers schedules the end of compaction pauses
     * @param raftEventSink notified of applied entries
     * @param onFailure receives the error that terminates this loop
     * @param hasFailed whether the member has failed, after which nothing is applied
     * @param diskMonitor notified of the room for uncommitted changes, and if the final flush finds
     *     the disk full
     */
    public ApplyLoop(
            StateWriter state,
            PendingProposals proposals,
            Checkpointer checkpointer,
            ApplyObserver observer,
            LogSubscriber subscriber,
            BackendQuota quota,
            Supplier<CompletableFuture<?>> raiseQuotaAlarm,
            Runnable checkMemory,
            CompactionScheduler compaction,
            long maxUncommittedBytes,
            Lessor lessor,
            Authentication authentication,
            LongSupplier nanoTime,
            Workers workers,
            Consumer<RaftEvent> raftEventSink,
            Consumer<Throwable> onFailure,
            BooleanSupplier hasFailed,
            DiskSpaceMonitor diskMonitor) {
        this.state = state;
        this.compatibility = new EtcdCompatibility(state);
        this.proposals = proposals;
        this.checkpointer = checkpointer;
        this.observer = observer;
        this.subscriber = subscriber;
        this.quota = quota;
        this.raiseQuotaAlarm = raiseQuotaAlarm;
        this.checkMemory = checkMemory;
        this.compaction = compaction;
        this.maxUncommittedBytes = maxUncommittedBytes;
        this.lessor = lessor;
        this.authentication = authentication;
        this.nanoTime = nanoTime;
        this.workers = workers;
        this.raftEventSink = raftEventSink;
        this.onFailure = onFailure;
        this.hasFailed = hasFailed;
        this.diskMonitor = diskMonitor;
        this.applied = state.applied();
        subscriber.onApplied(applied.index(), state.revision());
        state.setSpillAction(this::spill);
    }

    /** Queues entries that are durable in the local log, in index order. Thread-safe. */
    public void apply(List<Entry> entries, List<Message> responses) {
        mailbox.post(new Batch(entries, responses));
    }

    /**
     * Queues a snapshot that replaces the state store after all work queued so far. Thread-safe.
     */
    public void install(ReceivedSnapshot snapshot) {
        mailbox.post(new InstallSnapshot(snapshot));
    }

    /** Stops the loop after the work queued so far, and flushes the state store to disk. */
    public void stop() {
        stopRequested = true;
        mailbox.post(Signal.STOP);
    }

    /** Retries a commit that failed because the disk was full. Thread-safe. */
    public void retryCommit() {
        mailbox.post(Signal.RETRY_COMMIT);
    }

    /** Returns the position of the last entry that is visible to reads. Thread-safe. */
    public LogPosition applied() {
        return applied;
    }

    /**
     * Returns whether the loop has applied an entry, or a part of a large one, since the last call.
     * Thread-safe.
     */
    public boolean pollProgress() {
        return progressed.getAndSet(false);
    }

    @Override
    public boolean hasWork() {
        return canCompact() || !mailbox.isEmpty();
    }

    private boolean canCompact() {
        return state.kv().isCompactionPending()
                && (compactionUrgent || !compactionPaused)
                && !commitDeferred;
    }

    @Override
    public void setWakeup(Runnable waker) {
        mailbox.setWakeup(waker);
    }

    @Override
    public boolean runOnce() {
        try {
            if (!hasFailed.getAsBoolean()) {
                long start = nanoTime.getAsLong();
                mailbox.drainTo(pendingWork);
                if (!isUncommittedLimitExceeded() || retryCommitIfRequested()) {
                    processPendingWork();
                }
                compactionUrgent = compaction.isUrgent();
                if (canCompact()) {
                    compact(nanoTime.getAsLong() - start);
                }
                checkMemory.run();
                diskMonitor.setStateBufferBytes(maxUncommittedBytes - state.uncommittedHeapBytes());
            }
            boolean isLastIteration = stopping || hasFailed.getAsBoolean();
            if (isLastIteration && !hasFailed.getAsBoolean()) {
                flushOnStop();
            }
            return !isLastIteration;
        } catch (SpillAbortedException e) {
            // The next start replays the command.
            return false;
        } catch (Throwable t) {
            onFailure.accept(t);
            return false;
        }
    }

    private boolean isUncommittedLimitExceeded() {
        return commitDeferred && state.uncommittedHeapBytes() > maxUncommittedBytes;
    }

    private boolean retryCommitIfRequested() {
        if (pendingWork.removeIf(Signal.RETRY_COMMIT::equals)) {
            commitDeferred = !checkpointer.retry(state);
        }
        stopping = commitDeferred && pendingWork.contains(Signal.STOP);
        return !commitDeferred;
    }

    /**
     * Flushes the state store. If the disk is full, the next start replays the entries from the
     * log.
     */
    private void flushOnStop() {
        try {
            IoThread.await(state.commit(Durability.SYNC));
        } catch (StorageException.NoSpaceException e) {
            diskMonitor.onNoSpace(DiskSpaceMonitor.Component.STATE, e);
        }
    }

    private void compact(long applyNanos) {
        long pauseNanos =
                compaction.runSlice(
                        applyNanos, () -> commitDeferred = !checkpointer.commit(state, 0, 0, 0));
        if (pauseNanos > 0 && !compactionPaused) {
            compactionPaused = true;
            workers.executeAfter(
                    pauseNanos, "compaction-pause", () -> mailbox.post(Signal.RESUME_COMPACTION));
        }
    }

    /** Deletes compacted history until there is room for a command. This delays all entries. */
    private void reclaimSpaceFor(Command command) {
        while (!commitDeferred && !stopRequested && compaction.mustReclaimBefore(command)) {
            compaction.reclaim(() -> commitDeferred = !checkpointer.commitLazily(state));
            progressed.lazySet(true);
            // By the end of the iteration, another compaction may be pending and defer the alarm.
            checkMemory.run();
        }
    }

    private void processPendingWork() {
        List<ConfChange> changes = new ArrayList<>();
        List<Message> responses = new ArrayList<>();
        int entryCount = 0;
        long bytes = 0;
        long start = nanoTime.getAsLong();
        for (Work work = pendingWork.poll(); work != null; work = pendingWork.poll()) {
            switch (work) {
                case Batch batch -> {
                    for (Entry entry : batch.entries) {
                        if (hasFailed.getAsBoolean()) {
                            return;
                        }
                        apply(entry, changes);
                        bytes += entry.data().length;
                        commitIfLarge();
                        progressed.lazySet(true);
                    }
                    entryCount += batch.entries.size();
                    responses.addAll(batch.responses);
                }
                case InstallSnapshot(ReceivedSnapshot snapshot) -> installSnapshot(snapshot);
                case Signal.STOP -> stopping = true;
                case Signal.RESUME_COMPACTION -> compactionPaused = false;
                case Signal.RETRY_COMMIT -> commitDeferred = !checkpointer.retry(state);
            }
        }
        if (entryCount > 0) {
            long applyNanos = nanoTime.getAsLong() - start;
            commitDeferred = !checkpointer.commit(state, entryCount, bytes, applyNanos);
            publishApplied();
            reportApplied(new RaftEvent.EntriesApplied(applied, changes, responses));
        }
    }

    private void publishApplied() {
        LogPosition position = state.applied();
        subscriber.onApplied(position.index(), state.revision());
        applied = position;
        authentication.onAppliedIndex(position.index());
    }

    /**
     * Bounds the write batch within an iteration. A small entry can write much more than its own
     * size (a put that keeps a large value, a v2 refresh), and a replay applies thousands of
     * entries in one iteration.
     */
    private void commitIfLarge() {
        if (!commitDeferred && state.uncommittedHeapBytes() > maxUncommittedBytes) {
            commitDeferred = !checkpointer.commitLazily(state);
        }
    }

    /**
     * Commits part of a large command. The command can neither be suspended nor kept in memory, so
     * this waits while the disk is full.
     */
    private void spill() {
        while (!checkpointer.commitLazily(state)) {
            if (stopRequested) throw new SpillAbortedException();
            LockSupport.parkNanos(SPILL_RETRY_NANOS);
        }
        progressed.lazySet(true);
    }

    /**
     * Completes the proposals and notifies Raft. Proposals normally come first, because notifying
     * Raft may run its loop inline on this thread. After a membership change Raft comes first, so
     * that callers observe the new configuration.
     */
    private void reportApplied(RaftEvent.EntriesApplied report) {
        if (report.changes().isEmpty()) {
            completeProposals();
            raftEventSink.accept(report);
        } else {
            raftEventSink.accept(report);
            completeProposals();
        }
    }

    private void completeProposals() {
        completions.forEach(this::complete);
        completions.clear();
    }

    /**
     * Replaces the state store with a snapshot. The snapshot includes all entries applied earlier
     * in this iteration, because Raft never accepts a stale snapshot.
     */
    private void installSnapshot(ReceivedSnapshot snapshot) {
        observer.setSnapshotInProgress(true);
        long start = nanoTime.getAsLong();
        state.installSnapshot(snapshot.installer());
        observer.setSnapshotInProgress(false);
        observer.onSnapshotApplied(nanoTime.getAsLong() - start);
        authentication.onSnapshotInstalled();
        publishApplied();
        observer.onSnapshotApplied(state);
        raftEventSink.accept(new RaftEvent.SnapshotInstalled(applied));
    }

    private void apply(Entry entry, List<ConfChange> changes) {
        // A snapshot may already include this entry.
        if (entry.index() <= state.applied().index()) {
            return;
        }
        LogPosition position = new LogPosition(entry.index(), entry.term());
        switch (entry.type()) {
            case NORMAL -> applyRequest(entry, position);
            case CONF_CHANGE, CONF_CHANGE_V2 -> {
                CommandCodec.Request request = EntryDecoder.decode(entry, state);
                if (request.hasEffect()) {
                    changes.add(applyConfChange(entry, request.requireCommand(), position));
                } else state.skip(position);
            }
        }
    }

    private void applyRequest(Entry entry, LogPosition position) {
        PendingProposal proposal = findProposal(entry.data());
        CommandCodec.Request request =
                proposal != null
                        ? new CommandCodec.Request(proposal.command(), proposal.caller())
                        : EntryDecoder.decode(entry, state);
        if (!request.hasEffect()) {
            state.skip(position);
            return;
        }
        if (EntryDecoder.isIncompatible(entry, request.requireCommand(), state)) {
            state.skipIncompatible(position);
            if (proposal != null) {
                completions.add(new Completion(proposal, null, EtcdError.NOT_CAPABLE.exception()));
            }
            return;
        }
        Command command = effectiveCommand(entry, request, compatibility, proposal != null);
        if (proposal != null && command != request.command() && command instanceof Command.Txn) {
            // The transaction's reads became invalid after validation, and the other members apply
            // it without them. Fail with TIMEOUT, the only error that indicates to the client that
            // the outcome is unknown.
            completions.add(new Completion(proposal, null, EtcdError.TIMEOUT.exception()));
            proposal = null;
        }
        reclaimSpaceFor(command);
        long start = nanoTime.getAsLong();
        boolean withinQuota = quota.admits(command, state.uncommittedBytes());
        try {
            long inlineBytes = proposal == null ? 0 : INLINE_RESULT_BYTES;
            Result result = state.apply(command, request.caller(), position, inlineBytes);
            lessor.onApplied(command);
            authentication.onApplied(command, result);
            observer.onApplied(command, result, nanoTime.getAsLong() - start);
            if (!withinQuota) {
                onQuotaExceeded(proposal);
            } else if (proposal != null) {
                completions.add(new Completion(proposal, result, null));
            }
        } catch (EtcdException rejection) {
            observer.onRejected(command, nanoTime.getAsLong() - start);
            if (proposal != null) {
                completions.add(new Completion(proposal, null, rejection));
            }
        }
    }

    /** Returns the pending proposal of this member with this data, or null. */
    private @Nullable PendingProposal findProposal(byte[] data) {
        try {
            return proposals.find(CommandCodec.requestId(data), data);
        } catch (InvalidProtocolBufferException e) {
            return null;
        }
    }

    /**
     * Handles a command that exceeded the quota. It was applied, as on every other member, but its
     * caller gets NO_SPACE once the attempt to raise the alarm has finished.
     */
    private void onQuotaExceeded(@Nullable PendingProposal proposal) {
        observer.onQuotaExceeded(quota.maxBytes());
        raiseQuotaAlarm
                .get()
                .whenComplete((raised, thrown) -> {
                    if (proposal != null) {
                        proposals.reject(proposal, EtcdError.NO_SPACE.exception());
                    }
                });
    }

    /**
     * Returns the command as etcd would apply it; see {@link EtcdCompatibility#effectiveCommand}.
     *
     * @throws StorageException.CorruptionException if this release cannot reproduce etcd's
     *     behaviour for the entry
     */
    static Command effectiveCommand(
            Entry entry,
            CommandCodec.Request request,
            EtcdCompatibility compatibility,
            boolean hasLocalCaller) {
        try {
            return compatibility.effectiveCommand(
                    request.requireCommand(), request.caller(), hasLocalCaller);
        } catch (UnsupportedEntryException e) {
            throw EntryDecoder.unsupportedEntryError(entry, e);
        }
    }

    private ConfChange applyConfChange(Entry entry, Command command, LogPosition position) {
        ConfChange change = ConfChangeCodec.decode(entry);
        PendingProposal proposal = proposals.find(change.id(), entry.data());
        try {
            Result result = state.apply(command, position);
            observer.onMembershipChanged(command);
            if (proposal != null) {
                completions.add(new Completion(proposal, result, null));
            }
            return change;
        } catch (EtcdException rejection) {
            observer.onRejected(change, rejection);
            if (proposal != null) {
                completions.add(new Completion(proposal, null, rejection));
            }
            return change.asNoOp();
        }
    }

    private void complete(Completion completion) {
        if (completion.rejection != null) {
            proposals.reject(completion.proposal, completion.rejection);
        } else if (completion.proposal.command() instanceof Command.Compact(var compact)
                && compact.getPhysical()) {
            // A physical compaction completes when the records are deleted, which may take longer
            // than the request timeout.
            if (!proposals.detach(completion.proposal)) return;
            CompletableFuture<Result> future = completion.proposal.future();
            state.kv()
                    .whenCompacted(compact.getRevision())
                    .whenComplete((done, thrown) -> {
                        if (thrown == null) future.complete(completion.result);
                        else future.completeExceptionally(EtcdError.STOPPED.exception());
                    });
        } else {
            proposals.complete(completion.proposal, requireNonNull(completion.result));
        }
    }

    /** Signals that the member stopped while a large command was waiting for disk space. */
    private static final class SpillAbortedException extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    /** A message in the mailbox. */
    private sealed interface Work {}

    private record Batch(List<Entry> entries, List<Message> responses) implements Work {}

    private record InstallSnapshot(ReceivedSnapshot snapshot) implements Work {}

    private enum Signal implements Work {
        STOP,
        RESUME_COMPACTION,
        RETRY_COMMIT
    }

    /** The outcome of a local proposal. Either the result or the rejection is null. */
    private record Completion(
            PendingProposal proposal, @Nullable Result result, @Nullable EtcdException rejection) {}
}
