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
import java.util.function.Predicate;

/**
 * Batches linearizable reads into ReadIndex rounds (Raft dissertation, section 6.4). A round serves
 * all reads that arrived before it started. At most one round is in flight; later reads wait for
 * the next.
 *
 * <pre>
 * queued   --start-->   in flight   --confirm-->   confirmed   --applied-->   done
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
    private final Deque<Round> confirmedRounds = new ArrayDeque<>();
    private List<Waiter> queuedReads = new ArrayList<>();
    private List<Waiter> inFlightReads = List.of();

    // The range of request IDs used for the round in flight.
    private long firstRequestId;
    private long lastRequestId;
    private int ticksInFlight;

    /**
     * Creates an empty queue.
     *
     * @param initialId the initial ID, which must differ from the IDs used before a restart
     */
    public ReadIndexQueue(NodeMetrics metrics, long initialId) {
        this.metrics = metrics;
        this.lastRequestId = initialId;
    }

    void add(Waiter waiter) {
        queuedReads.add(waiter);
    }

    /** Returns whether reads are queued and no round is in flight. */
    boolean canStart() {
        return inFlightReads.isEmpty() && !queuedReads.isEmpty();
    }

    /** Starts the next round, if possible. */
    void start(RawNode raft) {
        if (canStart()) {
            inFlightReads = queuedReads;
            queuedReads = new ArrayList<>();
            firstRequestId = lastRequestId + 1;
            ticksInFlight = 0;
            raft.readIndex(nextRequestContext());
        }
    }

    /** Resends the ReadIndex request of the round in flight, if there is one. */
    void resend(RawNode raft) {
        if (!inFlightReads.isEmpty()) {
            raft.readIndex(nextRequestContext());
        }
    }

    /**
     * Handles a confirmed read index. The reads complete once that index is applied.
     *
     * @param now the monotonic time in nanoseconds
     */
    void confirm(ReadState state, long appliedIndex, long now) {
        if (inFlightReads.isEmpty() || !belongsToCurrentRound(state.context())) {
            return;
        }
        Round round = new Round(state.index(), now, inFlightReads);
        inFlightReads = List.of();
        if (round.index <= appliedIndex) {
            round.complete();
        } else if (round.completeConfirmations()) {
            metrics.slowReadIndexes.increment();
            confirmedRounds.add(round);
        }
    }

    /** Completes the reads whose index has been applied. */
    void onApplied(long index) {
        while (!confirmedRounds.isEmpty() && confirmedRounds.getFirst().index <= index) {
            confirmedRounds.removeFirst().complete();
        }
    }

    /** Retries the round in flight if it is overdue, and fails reads that have timed out. */
    void tick(RawNode raft, long now) {
        if (!inFlightReads.isEmpty() && ++ticksInFlight % RETRY_TICKS == 0) {
            raft.readIndex(nextRequestContext());
        }
        queuedReads = failExpired(queuedReads, now);
        inFlightReads = failExpired(inFlightReads, now);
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

    /** Fails all reads with STOPPED. */
    void close() {
        fail(queuedReads, EtcdError.STOPPED);
        fail(inFlightReads, EtcdError.STOPPED);
        for (Round round : confirmedRounds) {
            fail(round.waiters, EtcdError.STOPPED);
        }
    }

    /**
     * Returns a unique context. An etcd 3.5 or 3.6 leader identifies heartbeat rounds by their
     * context, and would count late responses to an earlier attempt towards a retry.
     */
    private byte[] nextRequestContext() {
        return ByteBuffer.allocate(Long.BYTES).putLong(++lastRequestId).array();
    }

    private boolean belongsToCurrentRound(byte[] context) {
        if (context.length != Long.BYTES) return false;
        long attempt = ByteBuffer.wrap(context).getLong() - firstRequestId;
        return attempt >= 0 && attempt <= lastRequestId - firstRequestId;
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
        private final long index;
        private final long confirmedAt;
        private List<Waiter> waiters;

        private Round(long index, long confirmedAt, List<Waiter> waiters) {
            this.index = index;
            this.confirmedAt = confirmedAt;
            this.waiters = waiters;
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
