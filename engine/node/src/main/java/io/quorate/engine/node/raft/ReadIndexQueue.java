package io.quorate.engine.node.raft;

import io.quorate.engine.node.metrics.NodeMetrics;
import io.quorate.engine.raft.RawNode;
import io.quorate.engine.raft.ReadState;
import io.quorate.engine.state.model.EtcdError;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Batches linearizable reads into ReadIndex rounds (Raft dissertation, section 6.4). A round serves
 * all reads that arrived before it started. Rounds overlap; reads wait for the next one only while
 * an earlier round is late ({@link RoundTracker}).
 *
 * <pre>
 * queued   --start-->   in flight   --confirm-->   confirmed   --applied-->   done
 *    ^------------- an entry of a later term is applied first ------'
 * </pre>
 *
 * Confined to the Raft thread.
 */
public final class ReadIndexQueue {
    /**
     * Raft silently drops a request if there is no leader, so it is retried after this many ticks.
     */
    private static final int RETRY_TICKS = 5;

    private final NodeMetrics metrics;
    private final LongSupplier nanoTime;
    private final RoundTracker tracker = new RoundTracker();
    private final Deque<Round> inFlightRounds = new ArrayDeque<>();
    private final Deque<Round> confirmedRounds = new ArrayDeque<>();
    private List<Waiter> queuedReads = new ArrayList<>();
    private long lastRequestId;
    private int ticksWithoutResponse;

    /**
     * Creates an empty queue.
     *
     * @param initialId the initial ID, which must differ from the IDs used before a restart
     */
    public ReadIndexQueue(NodeMetrics metrics, long initialId, LongSupplier nanoTime) {
        this.metrics = metrics;
        this.lastRequestId = initialId;
        this.nanoTime = nanoTime;
    }

    void add(Waiter waiter) {
        queuedReads.add(waiter);
    }

    /** Returns whether reads are queued, and need not wait for the rounds in flight. */
    boolean canStart() {
        return !queuedReads.isEmpty()
                && inFlightRounds.size() < RoundTracker.MAX_ROUNDS
                && !tracker.isLate(nanoTime.getAsLong());
    }

    /** Starts a round with the queued reads. */
    void start(RawNode raft) {
        if (inFlightRounds.isEmpty()) ticksWithoutResponse = 0;
        byte[] context = nextRequestContext();
        Round round = new Round(lastRequestId, queuedReads);
        queuedReads = new ArrayList<>();
        inFlightRounds.add(round);
        tracker.start(nanoTime.getAsLong(), () -> round.confirmed);
        raft.readIndex(context);
    }

    /** Sends one more request for all rounds in flight, if there are any. */
    void resend(RawNode raft) {
        if (!inFlightRounds.isEmpty()) raft.readIndex(nextRequestContext());
    }

    /**
     * Handles a confirmed read index, which serves all rounds that started before its request. The
     * reads complete once that index is applied.
     */
    void confirm(ReadState state, long appliedIndex) {
        if (state.context().length != Long.BYTES) return;
        long requestId = ByteBuffer.wrap(state.context()).getLong();
        if (lastRequestId - requestId < 0) return;
        long now = nanoTime.getAsLong();
        while (!inFlightRounds.isEmpty() && requestId - inFlightRounds.getFirst().requestId >= 0) {
            Round round = inFlightRounds.removeFirst();
            round.confirm(state.index(), now);
            ticksWithoutResponse = 0;
            if (round.index <= appliedIndex) {
                round.complete();
            } else if (round.completeConfirmations()) {
                metrics.slowReadIndexes.increment();
                confirmedRounds.add(round);
            }
        }
        tracker.update(now);
    }

    /** Completes the reads whose index has been applied. */
    void onApplied(long index) {
        while (!confirmedRounds.isEmpty() && confirmedRounds.getFirst().index <= index) {
            confirmedRounds.removeFirst().complete();
        }
    }

    /**
     * Queues the confirmed reads again. A read index may cover entries that were never committed,
     * so the log of a later leader may not reach it (ADR 46).
     */
    void onTermApplied() {
        confirmedRounds.forEach(round -> queuedReads.addAll(round.waiters));
        confirmedRounds.clear();
    }

    void onLeaderChanged() {
        tracker.reset();
    }

    /** Retries the rounds in flight if they are overdue, and fails reads that have timed out. */
    void tick(RawNode raft) {
        long now = nanoTime.getAsLong();
        tracker.tick();
        if (++ticksWithoutResponse % RETRY_TICKS == 0) resend(raft);
        queuedReads = failExpired(queuedReads, now);
        for (Round round : inFlightRounds) {
            round.waiters = failExpired(round.waiters, now);
        }
        if (inFlightRounds.removeIf(round -> round.waiters.isEmpty())) tracker.abandon();
        for (Round round : confirmedRounds) {
            long waitedNanos = now - round.confirmedAt;
            round.waiters =
                    failMatching(
                            round.waiters,
                            waiter -> waitedNanos >= waiter.applyTimeoutNanos,
                            EtcdError.TIMEOUT_WAIT_APPLIED);
            round.waiters = failExpired(round.waiters, now);
        }
        confirmedRounds.removeIf(round -> round.waiters.isEmpty());
    }

    /** Fails and removes all reads. */
    void failAll(EtcdError error) {
        fail(queuedReads, error);
        inFlightRounds.forEach(round -> fail(round.waiters, error));
        confirmedRounds.forEach(round -> fail(round.waiters, error));
        queuedReads = new ArrayList<>();
        inFlightRounds.clear();
        confirmedRounds.clear();
        tracker.reset();
    }

    /**
     * Returns a unique context. An etcd 3.5 or 3.6 leader identifies heartbeat rounds by their
     * context, and would count late responses to an earlier attempt towards a retry.
     */
    private byte[] nextRequestContext() {
        return ByteBuffer.allocate(Long.BYTES).putLong(++lastRequestId).array();
    }

    private List<Waiter> failExpired(List<Waiter> waiters, long now) {
        return failMatching(waiters, waiter -> waiter.isExpired(now), EtcdError.TIMEOUT);
    }

    /**
     * Fails the matching reads and returns the others. Does not copy in the common case that none
     * match.
     */
    private List<Waiter> failMatching(
            List<Waiter> waiters, Predicate<Waiter> condition, EtcdError error) {
        if (waiters.stream().noneMatch(condition)) {
            return waiters;
        }
        fail(waiters.stream().filter(condition).toList(), error);
        return new ArrayList<>(waiters.stream().filter(condition.negate()).toList());
    }

    private void fail(List<Waiter> waiters, EtcdError error) {
        for (Waiter waiter : waiters) {
            metrics.readIndexesFailed.increment();
            waiter.barrier.completeExceptionally(error.exception());
        }
    }

    /**
     * One pending read.
     *
     * @param barrier completes when a local read is linearizable
     * @param deadline the monotonic time at which it fails with TIMEOUT
     * @param applyTimeoutNanos the time allowed for applying the confirmed index, after which it
     *     fails with TIMEOUT_WAIT_APPLIED; 0 to complete as soon as the index is confirmed
     */
    public record Waiter(CompletableFuture<Void> barrier, long deadline, long applyTimeoutNanos) {
        private boolean isExpired(long now) {
            return now - deadline >= 0;
        }
    }

    private static final class Round {
        private final long requestId;
        private List<Waiter> waiters;
        private boolean confirmed;
        private long index;
        private long confirmedAt;

        private Round(long requestId, List<Waiter> waiters) {
            this.requestId = requestId;
            this.waiters = waiters;
        }

        private void confirm(long readIndex, long now) {
            confirmed = true;
            index = readIndex;
            confirmedAt = now;
        }

        /** Completes the waiters that need no applied state, and returns whether others remain. */
        private boolean completeConfirmations() {
            List<Waiter> reads = new ArrayList<>(waiters.size());
            for (Waiter waiter : waiters) {
                if (waiter.applyTimeoutNanos == 0) waiter.barrier.complete(null);
                else reads.add(waiter);
            }
            waiters = reads;
            return !reads.isEmpty();
        }

        private void complete() {
            for (Waiter waiter : waiters) {
                waiter.barrier.complete(null);
            }
        }
    }
}
