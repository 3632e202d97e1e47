package io.quorate.engine.node.apply;

import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.engine.auth.Authentication;
import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.node.codec.EntryDecoder;
import io.quorate.engine.node.config.MaintenanceConfig;
import io.quorate.engine.node.lease.Lessor;
import io.quorate.engine.node.maintenance.BackendQuota;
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
import io.quorate.engine.state.StateMachine;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.compat.UnknownEffectException;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.mvcc.CompactionReport;
import io.quorate.spi.storage.IoThread;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The apply thread: takes committed entries, applies them to the state, commits the batch, and only
 * then answers the callers, so that a caller with an answer sees its effect. Between batches it
 * does the state's background work, a bounded step at a time.
 *
 * <p>When the disk is too full for a commit, what was applied stays in the heap: reads see it, and
 * its callers are answered, for it is in the log. So the alarm NOSPACE can be raised and cleared
 * all the same. When too much waits there, nothing more is applied until it is committed.
 */
public final class ApplyLoop implements EventLoop {
    /** With what one round may add to it, it must not outgrow what a store takes in one batch. */
    static final long MAX_UNCOMMITTED_BYTES = 16 << 20;

    private final Mailbox<Work> mailbox = new Mailbox<>();
    private final Deque<Work> inbox = new ArrayDeque<>();
    private final StateMachine state;
    private final EtcdCompatibility compatibility;
    private final PendingProposals proposals;
    private final Checkpointer checkpointer;
    private final ApplyObserver observer;
    private final BackendQuota quota;
    private final Supplier<CompletableFuture<?>> quotaAlarm;
    private final MaintenanceConfig.CompactionThrottle compactionThrottle;
    private final Lessor lessor;
    private final Authentication authentication;
    private final LongSupplier nanoTime;
    private final Workers workers;
    private final Consumer<RaftEvent> raft;
    private final Consumer<Throwable> onFailure;
    private final BooleanSupplier failed;
    private final DiskSpaceMonitor disk;
    private final List<Completion> completions = new ArrayList<>();
    private volatile LogPosition applied;
    private boolean stopping;
    private boolean commitDeferred;
    private boolean compacting;
    private long compactionStart;

    /** Whether the running compaction waits for the end of a pause. */
    private volatile boolean compactionPaused;

    /**
     * @param quotaAlarm raises the alarm of this member that its state has outgrown the quota;
     *     completes when it is raised, or cannot be
     * @param compactionThrottle of the steps of a compaction between two batches (SE-12)
     * @param lessor hears of leases that come and go, before the callers do
     * @param authentication hears of tokens that come and go, and how far the state is
     * @param workers end the pauses of a compaction
     * @param raft hears what was applied
     * @param onFailure hears of the error that ends this loop
     * @param failed whether the member has failed; then nothing more is applied
     * @param disk hears when the last commit finds it full
     */
    public ApplyLoop(
            StateMachine state,
            PendingProposals proposals,
            Checkpointer checkpointer,
            ApplyObserver observer,
            BackendQuota quota,
            Supplier<CompletableFuture<?>> quotaAlarm,
            MaintenanceConfig.CompactionThrottle compactionThrottle,
            Lessor lessor,
            Authentication authentication,
            LongSupplier nanoTime,
            Workers workers,
            Consumer<RaftEvent> raft,
            Consumer<Throwable> onFailure,
            BooleanSupplier failed,
            DiskSpaceMonitor disk) {
        this.state = state;
        this.compatibility = new EtcdCompatibility(state);
        this.proposals = proposals;
        this.checkpointer = checkpointer;
        this.observer = observer;
        this.quota = quota;
        this.quotaAlarm = quotaAlarm;
        this.compactionThrottle = compactionThrottle;
        this.lessor = lessor;
        this.authentication = authentication;
        this.nanoTime = nanoTime;
        this.workers = workers;
        this.raft = raft;
        this.onFailure = onFailure;
        this.failed = failed;
        this.disk = disk;
        this.applied = state.applied();
    }

    /** Entries to apply, durable in this member's log (I3), in order. Any thread. */
    public void apply(List<Entry> entries, List<Message> responses) {
        mailbox.post(new Batch(entries, responses));
    }

    /** Puts a snapshot in the place of the state, after what was posted before. Any thread. */
    public void install(ReceivedSnapshot snapshot) {
        mailbox.post(new InstallSnapshot(snapshot));
    }

    /** Ends the loop after what was posted before, with the state forced to disk. */
    public void stop() {
        mailbox.post(Signal.STOP);
    }

    /** Looks whether a full disk has space again. Any thread. */
    public void retryCommit() {
        mailbox.post(Signal.RETRY_COMMIT);
    }

    /** Position of the last entry whose effects reads see. Any thread. */
    public LogPosition applied() {
        return applied;
    }

    @Override
    public boolean hasWork() {
        return canCompact() || !mailbox.isEmpty();
    }

    private boolean canCompact() {
        return state.isCompactionPending() && !compactionPaused && !commitDeferred;
    }

    @Override
    public void setWakeup(Runnable waker) {
        mailbox.setWakeup(waker);
    }

    @Override
    public boolean runOnce() {
        try {
            if (!failed.getAsBoolean()) {
                mailbox.drainTo(inbox);
                if (!isBufferFull() || tryCommit()) {
                    applyAll();
                }
                if (canCompact()) {
                    compactStep();
                }
            }
            boolean last = stopping || failed.getAsBoolean();
            if (last && !failed.getAsBoolean()) {
                flushOnStop();
            }
            return !last;
        } catch (Throwable t) {
            onFailure.accept(t);
            return false;
        }
    }

    private boolean isBufferFull() {
        return commitDeferred && state.uncommittedBytes() > MAX_UNCOMMITTED_BYTES;
    }

    private boolean tryCommit() {
        if (inbox.removeIf(Signal.RETRY_COMMIT::equals)) {
            commitDeferred = !checkpointer.retry(state);
        }
        stopping = commitDeferred && inbox.contains(Signal.STOP);
        return !commitDeferred;
    }

    /** What a full disk does not take is in the log, and the next start applies it again. */
    private void flushOnStop() {
        try {
            IoThread.await(state.commit(Durability.SYNC));
        } catch (StorageException.NoSpaceException e) {
            disk.onNoSpace(DiskSpaceMonitor.Component.STATE, e);
        }
    }

    private void compactStep() {
        long start = nanoTime.getAsLong();
        if (!compacting) {
            compacting = true;
            compactionStart = start;
        }
        Optional<CompactionReport> report = state.compactStep(compactionThrottle.batchLimit());
        commitDeferred = !checkpointer.commit(state, 0, 0);
        long now = nanoTime.getAsLong();
        observer.compactionStep(now - start);
        if (report.isPresent()) {
            compacting = false;
            observer.compacted(
                    report.get(), now - compactionStart, state.sizeOnDisk(), state.sizeInUse());
        } else {
            pause(compactionThrottle.pauseNanos(now - start, state.isCompactionBehind()));
        }
    }

    private void pause(long nanos) {
        if (nanos > 0) {
            compactionPaused = true;
            workers.executeAfter(
                    nanos, "compaction-pause", () -> mailbox.post(Signal.END_OF_PAUSE));
        }
    }

    private void applyAll() {
        List<ConfChange> changes = new ArrayList<>();
        List<Message> responses = new ArrayList<>();
        int entries = 0;
        long bytes = 0;
        for (Work work = inbox.poll(); work != null; work = inbox.poll()) {
            switch (work) {
                case Batch batch -> {
                    for (Entry entry : batch.entries) {
                        if (failed.getAsBoolean()) {
                            return;
                        }
                        apply(entry, changes);
                        bytes += entry.data().length;
                        commitIfLarge();
                    }
                    entries += batch.entries.size();
                    responses.addAll(batch.responses);
                }
                case InstallSnapshot(ReceivedSnapshot snapshot) -> installSnapshot(snapshot);
                case Signal.STOP -> stopping = true;
                case Signal.END_OF_PAUSE -> compactionPaused = false;
                case Signal.RETRY_COMMIT -> commitDeferred = !checkpointer.retry(state);
            }
        }
        if (entries > 0) {
            commitDeferred = !checkpointer.commit(state, entries, bytes);
            applied = state.applied();
            authentication.onAppliedIndex(applied.index());
            publish(new RaftEvent.EntriesApplied(applied, changes, responses));
        }
    }

    /**
     * Bounds the write batch within a round. A small entry can write much more than its own size (a
     * put that keeps a large value, a v2 refresh), and a replay applies thousands in one round.
     */
    private void commitIfLarge() {
        if (!commitDeferred && state.uncommittedBytes() > MAX_UNCOMMITTED_BYTES) {
            commitDeferred = !checkpointer.commitLazily(state);
        }
    }

    /**
     * Raft may take its turn in this thread, which is no affair of those who wait for an answer.
     * But they are to find raft's membership changed when they hear that it is.
     */
    private void publish(RaftEvent.EntriesApplied report) {
        if (report.changes().isEmpty()) {
            completeAll();
            raft.accept(report);
        } else {
            raft.accept(report);
            completeAll();
        }
    }

    private void completeAll() {
        completions.forEach(this::complete);
        completions.clear();
    }

    /** What was applied before it in this round is in it: raft takes no snapshot of the past. */
    private void installSnapshot(ReceivedSnapshot snapshot) {
        observer.snapshotInProgress(true);
        long start = nanoTime.getAsLong();
        state.installSnapshot(snapshot.installer());
        observer.snapshotInProgress(false);
        observer.snapshotApplied(nanoTime.getAsLong() - start);
        authentication.onSnapshotInstalled();
        applied = state.applied();
        authentication.onAppliedIndex(applied.index());
        observer.snapshotApplied(state);
        raft.accept(new RaftEvent.SnapshotInstalled(applied));
    }

    private void apply(Entry entry, List<ConfChange> changes) {
        // A snapshot may have overtaken it.
        if (entry.index() <= state.applied().index()) {
            return;
        }
        LogPosition position = new LogPosition(entry.index(), entry.term());
        switch (entry.type()) {
            case NORMAL -> applyRequest(entry, position);
            case CONF_CHANGE, CONF_CHANGE_V2 -> {
                CommandCodec.Request request = EntryDecoder.decode(entry, state);
                if (request.hasEffect()) {
                    changes.add(applyChange(entry, request.command(), position));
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
        Command command = effectiveCommand(entry, request, compatibility, proposal != null);
        if (proposal != null && command != request.command() && command instanceof Command.Txn) {
            // Its reads have become impossible since it was checked, and the others go on without
            // them. Only this error leaves the outcome open.
            completions.add(new Completion(proposal, null, EtcdError.TIMEOUT.exception()));
            proposal = null;
        }
        long start = nanoTime.getAsLong();
        boolean withinQuota = quota.admits(command, state.uncommittedBytes());
        try {
            Result result = state.apply(command, request.caller(), position);
            lessor.applied(command);
            authentication.onApplied(command, result);
            observer.applied(command, result, nanoTime.getAsLong() - start);
            if (!withinQuota) {
                onQuotaExceeded(proposal);
            } else if (proposal != null) {
                completions.add(new Completion(proposal, result, null));
            }
        } catch (EtcdException rejection) {
            observer.rejected(command, nanoTime.getAsLong() - start);
            if (proposal != null) {
                completions.add(new Completion(proposal, null, rejection));
            }
        }
    }

    /** Returns the pending proposal of this member with this data, or null. */
    private PendingProposal findProposal(byte[] data) {
        try {
            return proposals.find(CommandCodec.requestId(data), data);
        } catch (InvalidProtocolBufferException notLocal) {
            return null;
        }
    }

    /**
     * The command was applied, as on every other member, but it is the last of its kind, and its
     * caller hears so once that is sure (SE-47).
     */
    private void onQuotaExceeded(PendingProposal proposal) {
        observer.quotaExceeded(quota.maxBytes());
        quotaAlarm
                .get()
                .whenComplete((raised, thrown) -> {
                    if (proposal != null) {
                        proposals.reject(proposal, EtcdError.NO_SPACE.exception());
                    }
                });
    }

    /**
     * See {@link EtcdCompatibility#asApplied}.
     *
     * @throws StorageException.CorruptionException when this release does not know the effect
     */
    static Command effectiveCommand(
            Entry entry,
            CommandCodec.Request request,
            EtcdCompatibility compatibility,
            boolean hasLocalCaller) {
        try {
            return compatibility.asApplied(request.command(), request.caller(), hasLocalCaller);
        } catch (UnknownEffectException e) {
            throw EntryDecoder.unknownEntry(entry, e);
        }
    }

    private ConfChange applyChange(Entry entry, Command command, LogPosition position) {
        ConfChange change = ConfChangeCodec.decode(entry);
        PendingProposal proposal = proposals.find(change.id(), entry.data());
        try {
            Result result = state.apply(command, position);
            observer.membershipChanged(command);
            if (proposal != null) {
                completions.add(new Completion(proposal, result, null));
            }
            return change;
        } catch (EtcdException rejection) {
            observer.rejected(change, rejection);
            if (proposal != null) {
                completions.add(new Completion(proposal, null, rejection));
            }
            return change.asNoOp();
        }
    }

    private void complete(Completion completion) {
        if (completion.rejection != null) {
            proposals.reject(completion.proposal, completion.rejection);
        } else if (completion.proposal.command()
                        instanceof Command.Compact(var revision, var physical)
                && physical) {
            // The caller wants to hear when the space is free, not when it is promised, and that
            // may take longer than a proposal may (KV-41).
            if (!proposals.detach(completion.proposal)) return;
            CompletableFuture<Result> future = completion.proposal.future();
            state.whenCompacted(revision)
                    .whenComplete((done, thrown) -> {
                        if (thrown == null) future.complete(completion.result);
                        else future.completeExceptionally(EtcdError.STOPPED.exception());
                    });
        } else {
            proposals.complete(completion.proposal, completion.result);
        }
    }

    /** What the mailbox carries. */
    private sealed interface Work {}

    private record Batch(List<Entry> entries, List<Message> responses) implements Work {}

    private record InstallSnapshot(ReceivedSnapshot snapshot) implements Work {}

    private enum Signal implements Work {
        STOP,
        END_OF_PAUSE,
        RETRY_COMMIT
    }

    /** The outcome of a proposal of this member; one of result and refusal is null. */
    private record Completion(PendingProposal proposal, Result result, EtcdException rejection) {}
}
