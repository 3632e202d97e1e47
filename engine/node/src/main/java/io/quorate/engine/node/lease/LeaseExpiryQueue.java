package io.quorate.engine.node.lease;

import io.quorate.engine.state.StateMachine;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.lease.Lease;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * The time of all leases during one term that this member leads. Ends with the leadership and never
 * comes back: the next leader begins to count anew (SE-72).
 *
 * <p>A renewal only writes the deadline of its timer. The queue keeps the deadline that it knew and
 * looks again when that has come, so that a lease that lives on costs the queue one step for each
 * TTL, however often it is renewed.
 *
 * <p>Any thread. The leases of the state are added by {@link #load} while the apply thread adds new
 * ones and takes revoked ones away; the thread that comes second finds what the first has done.
 */
final class LeaseExpiryQueue {
    /** Leases that may pile up without being spread out (SE-72). */
    private static final int SPREAD_THRESHOLD = 1000;

    /** Most leases of the state that may end in the same second, below the rate of revokes. */
    private static final int MAX_EXPIRIES_PER_SECOND = 750;

    private static final long NANOS_PER_SECOND = TimeUnit.SECONDS.toNanos(1);

    private final long term;
    private final StateMachine state;
    private final long checkpointIntervalNanos;
    private final Map<Long, LeaseTimer> timers = new ConcurrentHashMap<>();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();

    // Both guarded by the monitor.
    private final PriorityQueue<Scheduled> expiries = new PriorityQueue<>(Scheduled.EARLIEST);
    private final PriorityQueue<Scheduled> checkpoints = new PriorityQueue<>(Scheduled.EARLIEST);

    /**
     * @param checkpointIntervalNanos interval of checkpoints, 0 for none
     */
    LeaseExpiryQueue(long term, StateMachine state, long checkpointIntervalNanos) {
        this.term = term;
        this.state = state;
        this.checkpointIntervalNanos = checkpointIntervalNanos;
    }

    long term() {
        return term;
    }

    /** Completes when this member does not lead any more. */
    CompletableFuture<Void> whenClosed() {
        return closed;
    }

    boolean isClosed() {
        return closed.isDone();
    }

    void close() {
        closed.complete(null);
    }

    /**
     * Begins to count for all leases of the state: each gets what it was granted or had left at its
     * last checkpoint, and the time in which nobody led.
     */
    void load(long now, long electionTimeoutNanos) {
        List<Lease> leases = state.leases();
        leases.sort(Comparator.comparingLong(Lease::effectiveTtl));
        long[] deadlines = new long[leases.size()];
        for (int i = 0; i < deadlines.length; i++) {
            deadlines[i] =
                    now + electionTimeoutNanos + leases.get(i).effectiveTtl() * NANOS_PER_SECOND;
            boolean spread = deadlines.length >= SPREAD_THRESHOLD && i >= MAX_EXPIRIES_PER_SECOND;
            if (spread) {
                long next = deadlines[i - MAX_EXPIRIES_PER_SECOND] + NANOS_PER_SECOND;
                deadlines[i] += Math.max(0, next - deadlines[i]);
            }
            track(leases.get(i), deadlines[i], now);
        }
    }

    /** Begins to count for a lease, unless that was done or it is gone. */
    void track(Lease lease, long deadline, long now) {
        LeaseTimer timer = new LeaseTimer(lease.id(), lease.ttl(), deadline);
        synchronized (this) {
            if (state.lease(lease.id()).isEmpty()
                    || timers.putIfAbsent(lease.id(), timer) != null) {
                return;
            }
            expiries.add(new Scheduled(timer, deadline));
            scheduleCheckpoint(timer, lease.effectiveTtl(), now);
        }
    }

    private void scheduleCheckpoint(LeaseTimer timer, long remainingSeconds, long now) {
        if (checkpointIntervalNanos > 0
                && remainingSeconds > checkpointIntervalNanos / NANOS_PER_SECOND) {
            checkpoints.add(new Scheduled(timer, now + checkpointIntervalNanos));
        }
    }

    /** The lease is gone from the state. */
    void untrack(long id) {
        LeaseTimer timer;
        synchronized (this) {
            timer = timers.remove(id);
        }
        if (timer != null) {
            timer.markRevoked();
        }
    }

    /** The timer of a lease, or null. */
    LeaseTimer timer(long id) {
        return timers.get(id);
    }

    /** Takes leases that are over, earliest first; none of them is renewed after that. */
    synchronized List<LeaseTimer> pollExpired(long now, int limit) {
        List<LeaseTimer> expired = new ArrayList<>();
        while (expired.size() < limit && Scheduled.isAnyDue(expiries, now)) {
            LeaseTimer timer = expiries.remove().timer;
            if (timer.isRevoked()) {
                continue;
            }
            if (timer.expire(now)) {
                expired.add(timer);
            } else {
                expiries.add(new Scheduled(timer, timer.deadline()));
            }
        }
        return expired;
    }

    /** An expired lease could not be revoked; it is taken again at this time. */
    synchronized void retry(LeaseTimer timer, long time) {
        expiries.add(new Scheduled(timer, time));
    }

    /** What is left of leases whose checkpoint is due, the seconds rounded up (SE-74). */
    synchronized List<Command.Checkpoint> pollCheckpoints(long now, int limit) {
        List<Command.Checkpoint> due = new ArrayList<>();
        while (due.size() < limit && Scheduled.isAnyDue(checkpoints, now)) {
            LeaseTimer timer = checkpoints.remove().timer;
            if (timer.isRevoked() || timer.isDue(now)) {
                continue;
            }
            long remainingSeconds =
                    (timer.deadline() - now + NANOS_PER_SECOND - 1) / NANOS_PER_SECOND;
            if (remainingSeconds < timer.ttl()) {
                due.add(new Command.Checkpoint(timer.id(), remainingSeconds));
            }
            scheduleCheckpoint(timer, remainingSeconds, now);
        }
        return due;
    }

    private record Scheduled(LeaseTimer timer, long time) {
        /** Times of the monotonic clock may wrap around. */
        static final Comparator<Scheduled> EARLIEST = (a, b) -> Long.signum(a.time - b.time);

        static boolean isAnyDue(PriorityQueue<Scheduled> queue, long now) {
            return !queue.isEmpty() && queue.peek().time - now <= 0;
        }
    }
}
