package io.quorate.engine.node;

import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.engine.node.leases.Lessor;
import io.quorate.engine.node.loops.Mailbox;
import io.quorate.engine.node.upkeep.Quota;
import io.quorate.engine.raft.ConfChange;
import io.quorate.engine.raft.ConfChangeCodec;
import io.quorate.engine.raft.Entry;
import io.quorate.engine.raft.Message;
import io.quorate.engine.state.AmongEtcd;
import io.quorate.engine.state.Command;
import io.quorate.engine.state.CompactionReport;
import io.quorate.engine.state.EtcdError;
import io.quorate.engine.state.EtcdException;
import io.quorate.engine.state.Result;
import io.quorate.engine.state.StateMachine;
import io.quorate.engine.state.UnknownEffectException;
import io.quorate.engine.tokens.Authentication;
import io.quorate.spi.storage.Applied;
import io.quorate.spi.storage.IoThread;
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
final class ApplyLoop implements Loop {
    /** With what one round may add to it, it must not outgrow what a store takes in one batch. */
    static final long UNCOMMITTED_BYTES_MAX = 16 << 20;

    private final Mailbox<Work> mailbox = new Mailbox<>();
    private final Deque<Work> inbox = new ArrayDeque<>();
    private final StateMachine state;
    private final AmongEtcd etcd;
    private final PendingProposals proposals;
    private final Checkpointer checkpointer;
    private final ApplyObserver observer;
    private final Quota quota;
    private final Supplier<CompletableFuture<?>> quotaAlarm;
    private final Upkeep.CompactionPace compactionPace;
    private final Lessor lessor;
    private final Authentication authentication;
    private final LongSupplier nanoTime;
    private final Workers workers;
    private final Consumer<Event> raft;
    private final Consumer<Throwable> failure;
    private final BooleanSupplier failed;
    private final DiskSpace disk;
    private final List<Answer> answers = new ArrayList<>();
    private volatile Applied applied;
    private boolean stopping;
    private boolean uncommitted;
    private boolean compacting;
    private long compactionStart;

    /** Whether the running compaction waits for the end of a pause. */
    private volatile boolean pausing;

    /**
     * @param quotaAlarm raises the alarm of this member that its state has outgrown the quota;
     *     completes when it is raised, or cannot be
     * @param compactionPace of the steps of a compaction between two batches (SE-12)
     * @param lessor hears of leases that come and go, before the callers do
     * @param authentication hears of tokens that come and go, and how far the state is
     * @param workers end the pauses of a compaction
     * @param raft hears what was applied
     * @param failure hears of the error that ends this loop
     * @param failed whether the member has failed; then nothing more is applied
     * @param disk hears when the last commit finds it full
     */
    ApplyLoop(
            StateMachine state,
            PendingProposals proposals,
            Checkpointer checkpointer,
            ApplyObserver observer,
            Quota quota,
            Supplier<CompletableFuture<?>> quotaAlarm,
            Upkeep.CompactionPace compactionPace,
            Lessor lessor,
            Authentication authentication,
            LongSupplier nanoTime,
            Workers workers,
            Consumer<Event> raft,
            Consumer<Throwable> failure,
            BooleanSupplier failed,
            DiskSpace disk) {
        this.state = state;
        this.etcd = new AmongEtcd(state);
        this.proposals = proposals;
        this.checkpointer = checkpointer;
        this.observer = observer;
        this.quota = quota;
        this.quotaAlarm = quotaAlarm;
        this.compactionPace = compactionPace;
        this.lessor = lessor;
        this.authentication = authentication;
        this.nanoTime = nanoTime;
        this.workers = workers;
        this.raft = raft;
        this.failure = failure;
        this.failed = failed;
        this.disk = disk;
        this.applied = state.applied();
    }

    /** Entries to apply, durable in this member's log (I3), in order. Any thread. */
    void apply(List<Entry> entries, List<Message> responses) {
        mailbox.post(new Batch(entries, responses));
    }

    /** Puts a snapshot in the place of the state, after what was posted before. Any thread. */
    void install(ArrivedSnapshot snapshot) {
        mailbox.post(new Replace(snapshot));
    }

    /** Ends the loop after what was posted before, with the state forced to disk. */
    void stop() {
        mailbox.post(Signal.STOP);
    }

    /** Looks whether a full disk has space again. Any thread. */
    void retryCommit() {
        mailbox.post(Signal.RETRY_COMMIT);
    }

    /** Position of the last entry whose effects reads see. Any thread. */
    Applied applied() {
        return applied;
    }

    @Override
    public boolean hasWork() {
        return mayCompact() || !mailbox.isEmpty();
    }

    private boolean mayCompact() {
        return state.compactionPending() && !pausing && !uncommitted;
    }

    @Override
    public void onWork(Runnable waker) {
        mailbox.onPost(waker);
    }

    @Override
    public boolean turn() {
        try {
            if (!failed.getAsBoolean()) {
                mailbox.poll(inbox);
                if (!isHeapFull() || commitsNow()) {
                    applyAll();
                }
                if (mayCompact()) {
                    compactStep();
                }
            }
            boolean last = stopping || failed.getAsBoolean();
            if (last && !failed.getAsBoolean()) {
                forceLast();
            }
            return !last;
        } catch (Throwable t) {
            failure.accept(t);
            return false;
        }
    }

    private boolean isHeapFull() {
        return uncommitted && state.uncommittedBytes() > UNCOMMITTED_BYTES_MAX;
    }

    private boolean commitsNow() {
        if (inbox.removeIf(Signal.RETRY_COMMIT::equals)) {
            uncommitted = !checkpointer.retry(state);
        }
        stopping = uncommitted && inbox.contains(Signal.STOP);
        return !uncommitted;
    }

    /** What a full disk does not take is in the log, and the next start applies it again. */
    private void forceLast() {
        try {
            IoThread.await(state.commit(Durability.FORCE));
        } catch (StorageException.NoSpace e) {
            disk.refuses(DiskSpace.Part.STATE, e);
        }
    }

    private void compactStep() {
        long start = nanoTime.getAsLong();
        if (!compacting) {
            compacting = true;
            compactionStart = start;
        }
        Optional<CompactionReport> report = state.compactStep(compactionPace.rows());
        uncommitted = !checkpointer.commit(state, 0, 0);
        long now = nanoTime.getAsLong();
        observer.compactionStep(now - start);
        if (report.isPresent()) {
            compacting = false;
            observer.compacted(
                    report.get(), now - compactionStart, state.sizeOnDisk(), state.sizeInUse());
        } else {
            pause(compactionPace.pauseNanos(now - start, state.compactionBehind()));
        }
    }

    private void pause(long nanos) {
        if (nanos > 0) {
            pausing = true;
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
                case Replace(ArrivedSnapshot snapshot) -> replace(snapshot);
                case Signal.STOP -> stopping = true;
                case Signal.END_OF_PAUSE -> pausing = false;
                case Signal.RETRY_COMMIT -> uncommitted = !checkpointer.retry(state);
            }
        }
        if (entries > 0) {
            uncommitted = !checkpointer.commit(state, entries, bytes);
            applied = state.applied();
            authentication.reached(applied.index());
            tell(new Event.EntriesApplied(applied, changes, responses));
        }
    }

    /**
     * Bounds the write batch within a round. A small entry can write much more than its own size (a
     * put that keeps a large value, a v2 refresh), and a replay applies thousands in one round.
     */
    private void commitIfLarge() {
        if (!uncommitted && state.uncommittedBytes() > UNCOMMITTED_BYTES_MAX) {
            uncommitted = !checkpointer.commitLazily(state);
        }
    }

    /**
     * Raft may take its turn in this thread, which is no affair of those who wait for an answer.
     * But they are to find raft's membership changed when they hear that it is.
     */
    private void tell(Event.EntriesApplied report) {
        if (report.changes().isEmpty()) {
            answerAll();
            raft.accept(report);
        } else {
            raft.accept(report);
            answerAll();
        }
    }

    private void answerAll() {
        answers.forEach(this::answer);
        answers.clear();
    }

    /** What was applied before it in this round is in it: raft takes no snapshot of the past. */
    private void replace(ArrivedSnapshot snapshot) {
        observer.replacing(true);
        long start = nanoTime.getAsLong();
        state.replace(snapshot.install());
        observer.replacing(false);
        observer.replaced(nanoTime.getAsLong() - start);
        authentication.replaced();
        applied = state.applied();
        authentication.reached(applied.index());
        observer.replaced(state);
        raft.accept(new Event.Installed(applied));
    }

    private void apply(Entry entry, List<ConfChange> changes) {
        // A snapshot may have overtaken it.
        if (entry.index() <= state.applied().index()) {
            return;
        }
        Applied at = new Applied(entry.index(), entry.term());
        switch (entry.type()) {
            case NORMAL -> applyRequest(entry, at);
            case CONF_CHANGE, CONF_CHANGE_V2 -> {
                CommandCodec.Request request = EntryDecoder.decode(entry, state);
                if (request.hasEffect()) changes.add(applyChange(entry, request.command(), at));
                else state.skip(at);
            }
        }
    }

    private void applyRequest(Entry entry, Applied at) {
        PendingProposal proposal = findProposal(entry.data());
        CommandCodec.Request request =
                proposal != null
                        ? new CommandCodec.Request(proposal.command(), proposal.caller())
                        : EntryDecoder.decode(entry, state);
        if (!request.hasEffect()) {
            state.skip(at);
            return;
        }
        Command command = asApplied(entry, request, etcd, proposal != null);
        if (proposal != null && command != request.command() && command instanceof Command.Txn) {
            // Its reads have become impossible since it was checked, and the others go on without
            // them. Only this error leaves the outcome open.
            answers.add(new Answer(proposal, null, EtcdError.TIMEOUT.exception()));
            proposal = null;
        }
        long start = nanoTime.getAsLong();
        boolean fits = quota.admits(command, state.uncommittedBytes());
        try {
            Result result = state.apply(command, request.caller(), at);
            lessor.applied(command);
            authentication.applied(command, result);
            observer.applied(command, result, nanoTime.getAsLong() - start);
            if (!fits) {
                outgrown(proposal);
            } else if (proposal != null) {
                answers.add(new Answer(proposal, result, null));
            }
        } catch (EtcdException refusal) {
            observer.refused(command, nanoTime.getAsLong() - start);
            if (proposal != null) {
                answers.add(new Answer(proposal, null, refusal));
            }
        }
    }

    /** Returns the pending proposal of this member with this data, or null. */
    private PendingProposal findProposal(byte[] data) {
        try {
            return proposals.find(CommandCodec.requestId(data), data);
        } catch (InvalidProtocolBufferException notEncodedHere) {
            return null;
        }
    }

    /**
     * The command was applied, as on every other member, but it is the last of its kind, and its
     * caller hears so once that is sure (SE-47).
     */
    private void outgrown(PendingProposal proposal) {
        observer.outgrown(quota.bytesMax());
        quotaAlarm
                .get()
                .whenComplete((raised, thrown) -> {
                    if (proposal != null) {
                        proposals.refuse(proposal, EtcdError.NO_SPACE.exception());
                    }
                });
    }

    /**
     * See {@link AmongEtcd#asApplied}.
     *
     * @throws StorageException.Corruption when this release does not know the effect
     */
    static Command asApplied(
            Entry entry, CommandCodec.Request request, AmongEtcd etcd, boolean answered) {
        try {
            return etcd.asApplied(request.command(), request.caller(), answered);
        } catch (UnknownEffectException e) {
            throw EntryDecoder.unknown(entry, e);
        }
    }

    private ConfChange applyChange(Entry entry, Command command, Applied at) {
        ConfChange change = ConfChangeCodec.decode(entry);
        PendingProposal proposal = proposals.find(change.id(), entry.data());
        try {
            Result result = state.apply(command, at);
            observer.membershipChanged(command);
            if (proposal != null) {
                answers.add(new Answer(proposal, result, null));
            }
            return change;
        } catch (EtcdException refusal) {
            observer.refused(change, refusal);
            if (proposal != null) {
                answers.add(new Answer(proposal, null, refusal));
            }
            return change.voided();
        }
    }

    private void answer(Answer answer) {
        if (answer.refusal != null) {
            proposals.refuse(answer.proposal, answer.refusal);
        } else if (answer.proposal.command() instanceof Command.Compact(var revision, var physical)
                && physical) {
            // The caller wants to hear when the space is free, not when it is promised, and that
            // may take longer than a proposal may (KV-41).
            if (!proposals.detach(answer.proposal)) return;
            CompletableFuture<Result> outcome = answer.proposal.outcome();
            state.compacted(revision)
                    .whenComplete((done, thrown) -> {
                        if (thrown == null) outcome.complete(answer.result);
                        else outcome.completeExceptionally(EtcdError.STOPPED.exception());
                    });
        } else {
            proposals.complete(answer.proposal, answer.result);
        }
    }

    /** What the mailbox carries. */
    private sealed interface Work {}

    private record Batch(List<Entry> entries, List<Message> responses) implements Work {}

    private record Replace(ArrivedSnapshot snapshot) implements Work {}

    private enum Signal implements Work {
        STOP,
        END_OF_PAUSE,
        RETRY_COMMIT
    }

    /** The outcome of a proposal of this member; one of result and refusal is null. */
    private record Answer(PendingProposal proposal, Result result, EtcdException refusal) {}
}
