package io.quorate.engine.node.raft;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.metrics.NodeMetrics;
import io.quorate.engine.raft.RawNode;
import io.quorate.engine.raft.ReadState;
import io.quorate.engine.state.model.EtcdError;

import java.nio.ByteBuffer;
import java.time.Duration;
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
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    /** A response counts as slow after the time at which etcd repeats its request. */
    private static final Duration SLOW_RESPONSE = Duration.ofMillis(500);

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
        long now = nanoTime.getAsLong();
        Round round = new Round(lastRequestId, queuedReads, now);
        queuedReads = new ArrayList<>();
        inFlightRounds.add(round);
        tracker.start(now, () -> round.confirmed);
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
            if (round.isSlow(now)) metrics.slowReadIndexes.increment();
            round.confirm(state.index(), now);
            ticksWithoutResponse = 0;
            if (round.index <= appliedIndex) {
                round.complete();
            } else if (round.completeConfirmations()) {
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

    /** Counts the requests to the previous leader as failed. The caller must resend them. */
    void onLeaderChanged() {
        if (!inFlightRounds.isEmpty()) metrics.readIndexesFailed.increment();
        for (Round round : inFlightRounds) round.requestedAt = nanoTime.getAsLong();
        tracker.reset();
    }

    /** Retries the rounds in flight if they are overdue, and fails reads that have timed out. */
    void tick(RawNode raft) {
        long now = nanoTime.getAsLong();
        tracker.tick();
        if (++ticksWithoutResponse % RETRY_TICKS == 0) retry(raft, now);
        queuedReads = failExpired(queuedReads, now);
        for (Round round : inFlightRounds) {
            round.waiters = failExpired(round.waiters, now);
        }
        if (inFlightRounds.removeIf(round -> round.waiters.isEmpty())) {
            tracker.abandon();
            metrics.slowReadIndexes.increment();
            LOG.log(
                    WARNING,
                    "timed out waiting for read index response (local node might have slow network)");
        }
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

    private void retry(RawNode raft, long now) {
        if (!inFlightRounds.isEmpty() && inFlightRounds.getFirst().isSlow(now)) {
            LOG.log(
                    WARNING,
                    "waiting for ReadIndex response took too long, retrying",
                    LogFields.of("sent-request-id", lastRequestId, "retry-timeout", SLOW_RESPONSE));
        }
        resend(raft);
    }

    /** Fails and removes all reads. */
    void failAll(EtcdError error) {
        if (!queuedReads.isEmpty() || !inFlightRounds.isEmpty()) {
            metrics.readIndexesFailed.increment();
        }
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
        private long requestedAt;
        private boolean confirmed;
        private long index;
        private long confirmedAt;

        private Round(long requestId, List<Waiter> waiters, long requestedAt) {
            this.requestId = requestId;
            this.waiters = waiters;
            this.requestedAt = requestedAt;
        }

        private boolean isSlow(long now) {
            return now - requestedAt > SLOW_RESPONSE.toNanos();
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
