package io.quorate.engine.node.raft;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BooleanSupplier;

/**
 * Tells whether rounds of messages are queueing behind a busy CPU or disk, on any member. As in TCP
 * Vegas and BBR, the fastest recent round shows the delay of the network itself. A round that takes
 * longer is <i>late</i>. Sending more would only lengthen the queue, so the caller batches instead.
 * The delay of the network alone never makes a request wait, however long it is (ADR 46).
 *
 * <p>Times are monotonic, in nanoseconds, and affect only batching. Confined to the Raft thread.
 */
final class RoundTracker {
    /** More rounds in flight count as late. The leader accepts 4,096 pending reads in all. */
    static final int MAX_ROUNDS = 256;

    /** A round counts as recent for one to two windows. */
    static final int WINDOW_TICKS = 100;

    private static final long UNKNOWN = Long.MAX_VALUE;

    private record Round(long startNanos, BooleanSupplier isComplete) {}

    private final Deque<Round> rounds = new ArrayDeque<>();
    private long fastestNanos = UNKNOWN;
    private long fastestInWindowNanos = UNKNOWN;
    private int ticksInWindow;

    /** Adds a round. Rounds are expected to complete in the order in which they start. */
    void start(long now, BooleanSupplier isComplete) {
        if (rounds.size() < MAX_ROUNDS) rounds.add(new Round(now, isComplete));
    }

    /** Measures the rounds that have completed. Must be called soon after each completion. */
    void update(long now) {
        while (!rounds.isEmpty() && rounds.getFirst().isComplete.getAsBoolean()) {
            long nanos = now - rounds.removeFirst().startNanos;
            fastestInWindowNanos = Math.min(fastestInWindowNanos, nanos);
            fastestNanos = Math.min(fastestNanos, nanos);
        }
    }

    /** Returns whether a round in flight has taken a quarter longer than the fastest one. */
    boolean isLate(long now) {
        if (rounds.isEmpty()) return false;
        long nanos = now - rounds.getFirst().startNanos;
        return rounds.size() == MAX_ROUNDS || nanos - fastestNanos > fastestNanos / 4;
    }

    /** Stops tracking the rounds in flight, which may be lost. */
    void abandon() {
        rounds.clear();
    }

    /** Also forgets the measurements, because the rounds now take another path. */
    void reset() {
        abandon();
        fastestNanos = UNKNOWN;
        fastestInWindowNanos = UNKNOWN;
    }

    void tick() {
        if (++ticksInWindow < WINDOW_TICKS) return;
        ticksInWindow = 0;
        fastestNanos = fastestInWindowNanos;
        fastestInWindowNanos = UNKNOWN;
    }
}
