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
 * Linearizable reads by read index (Raft dissertation §6.4). One raft round serves all callers that
 * came before it started; one round is in flight at most, and callers that come meanwhile wait for
 * the next.
 *
 * <pre>
 * arrived   --start-->      in flight   --confirmed-->   confirmed   --applied-->   done
 * </pre>
 *
 * Raft thread only.
 */
public final class ReadIndexQueue {
    /** Raft may lose a round without a word, for want of a leader; it is then asked again. */
    private static final int RETRY_TICKS = 5;

    private final NodeMetrics metrics;
    private final Deque<Round> confirmed = new ArrayDeque<>();
    private List<Waiter> queued = new ArrayList<>();
    private List<Waiter> inFlight = List.of();

    // The round in flight was asked for under each id from the first to the last.
    private long firstId;
    private long lastId;
    private int ticksInFlight;

    /**
     * @param initialId as unlike those of earlier lives of this member as request ids are
     */
    public ReadIndexQueue(NodeMetrics metrics, long initialId) {
        this.metrics = metrics;
        this.lastId = initialId;
    }

    void add(Waiter waiter) {
        queued.add(waiter);
    }

    /** Whether somebody waits for a round, and none is in flight. */
    boolean canStart() {
        return inFlight.isEmpty() && !queued.isEmpty();
    }

    /** Starts the next round if it may. */
    void start(RawNode raft) {
        if (canStart()) {
            inFlight = queued;
            queued = new ArrayList<>();
            firstId = lastId + 1;
            ticksInFlight = 0;
            raft.readIndex(nextContext());
        }
    }

    /** Requests the round in flight again, if there is one. */
    void resend(RawNode raft) {
        if (!inFlight.isEmpty()) {
            raft.readIndex(nextContext());
        }
    }

    /**
     * Raft confirmed a round; its callers are served when {@code applied} gets there.
     *
     * @param now by the monotonic clock
     */
    void confirm(ReadState state, long applied, long now) {
        if (inFlight.isEmpty() || !belongsToCurrentRound(state.context())) {
            return;
        }
        Round round = new Round(state.index(), now, inFlight);
        inFlight = List.of();
        if (round.index <= applied) {
            round.complete();
        } else {
            metrics.slowReadIndexes.increment();
            confirmed.add(round);
        }
    }

    /** Serves the callers whose index is reached. */
    void applied(long index) {
        while (!confirmed.isEmpty() && confirmed.getFirst().index <= index) {
            confirmed.removeFirst().complete();
        }
    }

    /** One tick: asks again for a round that got lost, and gives up callers that waited long. */
    void tick(RawNode raft, long now) {
        if (!inFlight.isEmpty() && ++ticksInFlight % RETRY_TICKS == 0) {
            raft.readIndex(nextContext());
        }
        queued = failExpired(queued, now);
        inFlight = failExpired(inFlight, now);
        for (Round round : confirmed) {
            long waited = now - round.confirmedAt;
            round.waiters =
                    failMatching(
                            round.waiters,
                            waiter -> waited >= waiter.applyTimeoutNanos,
                            EtcdError.TIMEOUT_WAIT_APPLIED);
            round.waiters = failExpired(round.waiters, now);
        }
    }

    /**
     * Another leader than the last one was elected, which knows nothing of the round in flight
     * (SE-22).
     */
    void leaderChanged() {
        fail(inFlight, EtcdError.LEADER_CHANGED);
        inFlight = List.of();
    }

    /** Fails all. */
    void close() {
        fail(queued, EtcdError.STOPPED);
        fail(inFlight, EtcdError.STOPPED);
        for (Round round : confirmed) {
            fail(round.waiters, EtcdError.STOPPED);
        }
    }

    /**
     * No context is used twice. A leader of etcd 3.5 or 3.6 tells its rounds of heartbeats apart by
     * it, and would count late answers to the first attempt for the second.
     */
    private byte[] nextContext() {
        return ByteBuffer.allocate(Long.BYTES).putLong(++lastId).array();
    }

    private boolean belongsToCurrentRound(byte[] context) {
        if (context.length != Long.BYTES) return false;
        long attempt = ByteBuffer.wrap(context).getLong() - firstId;
        return attempt >= 0 && attempt <= lastId - firstId;
    }

    private List<Waiter> failExpired(List<Waiter> waiters, long now) {
        return failMatching(waiters, waiter -> waiter.isExpired(now), EtcdError.TIMEOUT);
    }

    /** Nearly always there is none, and then nothing is copied. */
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
     * One caller.
     *
     * @param barrier completes when its reads are linearizable
     * @param deadline when to give up with TIMEOUT, by the monotonic clock
     * @param applyTimeoutNanos how long this member may take to apply what raft confirmed, before
     *     TIMEOUT_WAIT_APPLIED (SE-24)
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

        private void complete() {
            for (Waiter waiter : waiters) {
                waiter.barrier.complete(null);
            }
        }
    }
}
