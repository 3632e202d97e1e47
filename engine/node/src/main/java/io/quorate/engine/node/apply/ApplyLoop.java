package io.quorate.engine.node.apply;

import io.quorate.engine.node.maintenance.SpaceAlarm;
import io.quorate.engine.node.raft.RaftEvent;
import io.quorate.engine.node.raft.RaftInbox;
import io.quorate.engine.node.runtime.EventLoop;
import io.quorate.engine.node.runtime.FailureHandler;
import io.quorate.engine.node.runtime.Mailbox;
import io.quorate.engine.node.runtime.NodeRuntime;
import io.quorate.engine.node.runtime.Workers;
import io.quorate.engine.node.snapshot.ReceivedSnapshot;
import io.quorate.engine.raft.confchange.ConfChange;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.Command;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * The event loop that applies committed entries to the state machine. It commits each batch before
 * it completes the proposals in it, so callers read their own writes. Between batches it runs
 * compaction in bounded steps, and starts and commits checkpoints of the key index.
 *
 * <p>If a commit fails because the disk is full, the applied changes stay in memory. Reads see them
 * and their proposals complete, because the entries are durable in the log. When the buffered
 * changes exceed a limit, the loop applies nothing more until a commit succeeds.
 */
public final class ApplyLoop implements EventLoop {
    private static final long SPILL_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Mailbox<Work> mailbox = new Mailbox<>();
    private final Deque<Work> pendingWork = new ArrayDeque<>();
    private final StateWriter state;
    private final EntryApplier applier;
    private final Checkpointer checkpointer;
    private final CompactionScheduler compaction;
    private final SpaceAlarm spaceAlarm;
    private final RaftInbox raft;
    private final FailureHandler failures;
    private final LongSupplier nanoTime;
    private final Workers workers;
    private final Consumer<Command> reclaimSpace = this::reclaimSpaceFor;
    private final Executor indexCheckpointExecutor = this::runIndexCheckpointTask;
    private final AtomicBoolean progressed = new AtomicBoolean();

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
     * @param compaction runs the steps of physical compaction
     * @param spaceAlarm checks the memory usage of the state, at least after each iteration
     * @param raft notified of applied entries
     * @param failures receives the error that terminates this loop. Nothing is applied after any
     *     failure of the member
     */
    public ApplyLoop(
            StateWriter state,
            EntryApplier applier,
            Checkpointer checkpointer,
            CompactionScheduler compaction,
            SpaceAlarm spaceAlarm,
            RaftInbox raft,
            FailureHandler failures,
            NodeRuntime runtime) {
        this.state = state;
        this.applier = applier;
        this.checkpointer = checkpointer;
        this.compaction = compaction;
        this.spaceAlarm = spaceAlarm;
        this.raft = raft;
        this.failures = failures;
        this.nanoTime = runtime.nanoTime();
        this.workers = runtime.workers();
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

    /** The installation of a snapshot waits for the storage backend's threads. */
    @Override
    public boolean mayBlock() {
        return true;
    }

    @Override
    public boolean runOnce() {
        try {
            if (!failures.hasFailed()) {
                long start = nanoTime.getAsLong();
                mailbox.drainTo(pendingWork);
                if (!isUncommittedLimitExceeded() || retryCommitIfRequested()) {
                    processPendingWork();
                }
                compactionUrgent = compaction.isUrgent();
                if (canCompact()) {
                    compact(nanoTime.getAsLong() - start);
                }
                if (!commitDeferred && state.advanceIndexCheckpoint(indexCheckpointExecutor)) {
                    commitDeferred = !checkpointer.flush(state);
                }
                spaceAlarm.checkMemory();
                checkpointer.reportBufferSpace(state);
            }
            boolean isLastIteration = stopping || failures.hasFailed();
            if (isLastIteration && !failures.hasFailed()) {
                checkpointer.flushOnStop(state);
            }
            return !isLastIteration;
        } catch (SpillAbortedException e) {
            // The next start replays the command.
            return false;
        } catch (Throwable t) {
            failures.fail(t);
            return false;
        }
    }

    private boolean isUncommittedLimitExceeded() {
        return commitDeferred && checkpointer.isBufferFull(state);
    }

    private boolean retryCommitIfRequested() {
        if (pendingWork.removeIf(Signal.RETRY_COMMIT::equals)) {
            commitDeferred = !checkpointer.retry(state);
        }
        stopping = commitDeferred && pendingWork.contains(Signal.STOP);
        return !commitDeferred;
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

    private void runIndexCheckpointTask(Runnable task) {
        workers.executeLong(
                "index-checkpoint",
                () -> {
                    task.run();
                    mailbox.post(Signal.WAKE_UP);
                });
    }

    /** Deletes compacted history until there is room for a command. This delays all entries. */
    private void reclaimSpaceFor(Command command) {
        while (!commitDeferred && !stopRequested && compaction.mustReclaimBefore(command)) {
            compaction.reclaim(() -> commitDeferred = !checkpointer.commitLazily(state));
            progressed.lazySet(true);
            // By the end of the iteration, another compaction may be pending and defer the alarm.
            spaceAlarm.checkMemory();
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
                        if (failures.hasFailed()) {
                            return;
                        }
                        applier.apply(entry, changes, reclaimSpace);
                        bytes += entry.data().length;
                        commitIfLarge();
                        progressed.lazySet(true);
                    }
                    entryCount += batch.entries.size();
                    responses.addAll(batch.responses);
                }
                case InstallSnapshot(ReceivedSnapshot snapshot) -> {
                    applier.installSnapshot(snapshot);
                    raft.post(new RaftEvent.SnapshotInstalled(state.applied()));
                }
                case Signal.STOP -> stopping = true;
                case Signal.WAKE_UP -> {}
                case Signal.RESUME_COMPACTION -> compactionPaused = false;
                case Signal.RETRY_COMMIT -> commitDeferred = !checkpointer.retry(state);
            }
        }
        if (entryCount > 0) {
            long applyNanos = nanoTime.getAsLong() - start;
            commitDeferred = !checkpointer.commit(state, entryCount, bytes, applyNanos);
            applier.publishApplied();
            reportApplied(new RaftEvent.EntriesApplied(state.applied(), changes, responses));
        }
    }

    /**
     * Bounds the write batch within an iteration. A small entry can write much more than its own
     * size (a put that keeps a large value, a v2 refresh), and a replay applies thousands of
     * entries in one iteration.
     */
    private void commitIfLarge() {
        if (!commitDeferred && checkpointer.isBufferFull(state)) {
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
            applier.completeProposals();
            raft.post(report);
        } else {
            raft.post(report);
            applier.completeProposals();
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
        WAKE_UP,
        RESUME_COMPACTION,
        RETRY_COMMIT
    }
}
