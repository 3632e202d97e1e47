package io.quorate.engine.node.raft;

import io.quorate.engine.node.runtime.Workers;
import io.quorate.engine.raft.protocol.Message;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Decides when the waiting proposals start a replication round. A round costs every member an
 * fsync, several messages and thread wakeups, however few entries it has (ADR 38).
 *
 * <p>Proposals wait only while the leader writes its log, or while an earlier round is late ({@link
 * RoundTracker}). Otherwise they are sent at once, and any number of rounds overlap. They stop
 * waiting when they fill a batch, or {@link #MAX_INTERVAL_NANOS} after the previous round began, so
 * neither a stalled disk nor a lost message blocks them.
 *
 * <p>On the leader, the pacer also holds the proposals that followers have forwarded. To the other
 * members, a held proposal looks like a delayed message.
 *
 * <p>Confined to the Raft thread.
 */
public final class ProposalPacer {
    /** The time after the start of a round from which proposals no longer wait for it. */
    static final long MAX_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** The size at which a batch outweighs the fixed cost of a round. */
    static final long FULL_BATCH_BYTES = 256 << 10;

    private final long fullBatchBytes;
    private final LongSupplier nanoTime;
    private final Workers workers;
    private final Runnable wakeup;
    private final RoundTracker rounds = new RoundTracker();
    private List<Message> forwarded = new ArrayList<>();
    private long forwardedBytes;
    private long localBytes;
    private long deadline;
    private boolean released = true;
    private volatile boolean timerPending;

    /**
     * Creates a pacer.
     *
     * @param logBufferBytes the size of the buffer against which held proposals count
     * @param wakeup makes the Raft loop run an iteration; called on any thread
     */
    public ProposalPacer(
            long logBufferBytes, LongSupplier nanoTime, Workers workers, Runnable wakeup) {
        // A full buffer would block the connections that carry the awaited acknowledgments.
        this.fullBatchBytes = Math.min(FULL_BATCH_BYTES, logBufferBytes / 8);
        this.nanoTime = nanoTime;
        this.workers = workers;
        this.wakeup = wakeup;
    }

    /** Counts a local proposal of the given size towards the next batch. */
    void addLocal(long bytes) {
        localBytes += bytes;
    }

    /** Holds a PROP message until the next round. */
    void addForwarded(Message proposal) {
        forwardedBytes += new RaftEvent.Step(List.of(proposal)).heapBytes();
        forwarded.add(proposal);
    }

    /** Returns the approximate heap size of the held PROP messages. */
    long forwardedBytes() {
        return forwardedBytes;
    }

    boolean hasForwarded() {
        return !forwarded.isEmpty();
    }

    /**
     * Returns whether the next round may start. If not, ensures a wakeup at the deadline.
     *
     * @param logBusy whether this member is the leader and is writing entries
     */
    boolean isDue(boolean logBusy) {
        if (released || localBytes + forwardedBytes >= fullBatchBytes) return true;
        long now = nanoTime.getAsLong();
        if (!logBusy && !rounds.isLate(now)) return true;
        long remainingNanos = deadline - now;
        if (remainingNanos <= 0) {
            rounds.abandon();
            return true;
        }
        // A pending timer is for this deadline or an earlier one, and this check follows it.
        if (!timerPending) {
            timerPending = true;
            workers.executeAfter(remainingNanos, "proposal-pacer", this::onTimer);
        }
        return false;
    }

    private void onTimer() {
        timerPending = false;
        wakeup.run();
    }

    /** Lets the next round start without waiting. */
    void stopWaiting() {
        released = true;
    }

    /** Takes note of completed rounds. Called in each iteration of the Raft loop. */
    void update() {
        rounds.update(nanoTime.getAsLong());
    }

    void tick() {
        rounds.tick();
    }

    void onLeaderChanged() {
        rounds.reset();
    }

    /** Tracks the round that has just been passed to Raft. */
    void track(BooleanSupplier isComplete) {
        rounds.start(nanoTime.getAsLong(), isComplete);
    }

    /** Starts a round, and returns the forwarded proposals that belong to it, oldest first. */
    List<Message> startRound() {
        released = false;
        deadline = nanoTime.getAsLong() + MAX_INTERVAL_NANOS;
        localBytes = 0;
        if (forwarded.isEmpty()) return List.of();
        List<Message> proposals = forwarded;
        forwarded = new ArrayList<>();
        forwardedBytes = 0;
        return proposals;
    }
}
