package io.quorate.engine.node.lease;

import io.quorate.api.common.Invariants;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.lease.Lease;

import org.jspecify.annotations.Nullable;

import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Tracks the deadlines of all leases during one term of leadership. It is discarded when leadership
 * ends; the next leader starts with new deadlines.
 *
 * <p>A renewal only updates the deadline in its timer. The queue keeps the old deadline and
 * reschedules the lease when that is reached, so a lease costs one queue operation per TTL however
 * often it is renewed.
 *
 * <p>Thread-safe. {@link #loadLeases} runs concurrently with the apply thread, which adds and
 * removes leases; a lease that is already tracked or revoked is skipped.
 */
final class LeaseExpiryQueue {
    /** With at least this many leases, a new leader of a mixed cluster spreads their deadlines. */
    private static final int SPREAD_THRESHOLD = 1000;

    /** Maximum number of loaded leases that expire in one second; below etcd's revocation rate. */
    private static final int MAX_EXPIRIES_PER_SECOND = 750;

    /** The number of revoked leases below which the queues are not purged. */
    private static final int MIN_PURGE_SIZE = 1000;

    private static final long NANOS_PER_SECOND = TimeUnit.SECONDS.toNanos(1);

    /** The delay of a new leader's first checkpoints. A shorter term does not count. */
    private static final long FIRST_CHECKPOINT_OF_TERM_NANOS = NANOS_PER_SECOND;

    /** Lets most holders renew or revoke a new lease before its first checkpoint. */
    private static final long FIRST_CHECKPOINT_OF_GRANT_NANOS = 5 * NANOS_PER_SECOND;

    private final long term;
    private final StateReader state;
    private final Map<Long, LeaseTimer> timers = new ConcurrentHashMap<>();
    private final CompletableFuture<Void> closeFuture = new CompletableFuture<>();

    // Both guarded by this.
    private final PriorityQueue<ScheduledTimer> expiries =
            new PriorityQueue<>(ScheduledTimer.EARLIEST_FIRST);
    private final PriorityQueue<ScheduledTimer> checkpoints =
            new PriorityQueue<>(ScheduledTimer.EARLIEST_FIRST);

    LeaseExpiryQueue(long term, StateReader state) {
        this.term = term;
        this.state = state;
    }

    long term() {
        return term;
    }

    /** Returns a future that completes when this member loses leadership. */
    CompletableFuture<Void> whenClosed() {
        return closeFuture;
    }

    boolean isEmpty() {
        return timers.isEmpty();
    }

    boolean isClosed() {
        return closeFuture.isDone();
    }

    void close() {
        closeFuture.complete(null);
    }

    /**
     * Starts timers for all leases in the state machine. Each gets its granted or last checkpointed
     * TTL, plus one election timeout for the time without a leader. While etcd can be a member, the
     * deadlines are spread so that its revocation rate keeps up with them.
     */
    void loadLeases(long now, long electionTimeoutNanos) {
        List<Lease> leases = state.leases().all();
        leases.sort(Comparator.comparingLong(Lease::effectiveTtl));
        long[] deadlines = new long[leases.size()];
        boolean spread =
                deadlines.length >= SPREAD_THRESHOLD && state.protocol().isEtcdCompatible();
        for (int i = 0; i < deadlines.length; i++) {
            deadlines[i] =
                    now + electionTimeoutNanos + leases.get(i).effectiveTtl() * NANOS_PER_SECOND;
            if (spread && i >= MAX_EXPIRIES_PER_SECOND) {
                long earliestDeadline = deadlines[i - MAX_EXPIRIES_PER_SECOND] + NANOS_PER_SECOND;
                deadlines[i] += Math.max(0, earliestDeadline - deadlines[i]);
            }
            add(
                    new LeaseTimer(leases.get(i), deadlines[i], now),
                    now + FIRST_CHECKPOINT_OF_TERM_NANOS);
        }
    }

    /** Starts a timer for a lease that has just been granted. */
    void track(Lease lease, long deadline, long now) {
        add(new LeaseTimer(lease, deadline, now), now + FIRST_CHECKPOINT_OF_GRANT_NANOS);
    }

    /** Adds a timer, unless its lease has one or has been revoked. */
    private synchronized void add(LeaseTimer timer, long checkpointTime) {
        if (state.leases().get(timer.id()).isEmpty()
                || timers.putIfAbsent(timer.id(), timer) != null) {
            return;
        }
        expiries.add(new ScheduledTimer(timer, timer.deadline()));
        checkpoints.add(new ScheduledTimer(timer, checkpointTime));
    }

    /** Removes the timer of a revoked lease. */
    void untrack(long id) {
        LeaseTimer timer;
        synchronized (this) {
            timer = timers.remove(id);
            // A revoked lease stays queued until its deadline, which may be years away.
            if (Math.max(expiries.size(), checkpoints.size())
                    > timers.size() * 5L / 4 + MIN_PURGE_SIZE) {
                expiries.removeIf(this::isUntracked);
                checkpoints.removeIf(this::isUntracked);
            }
        }
        if (timer != null) {
            timer.markRevoked();
        }
    }

    private boolean isUntracked(ScheduledTimer scheduled) {
        return timers.get(scheduled.timer.id()) != scheduled.timer;
    }

    /** Returns the number of queued deadlines, including those of revoked leases. */
    synchronized int queuedCount() {
        return expiries.size() + checkpoints.size();
    }

    /** See {@link Lessor#checkInvariants}. */
    synchronized void checkInvariants() {
        List<Lease> leases = state.leases().all();
        Invariants.checkTotal("the number of lease timers", timers.size(), leases.size());
        Set<LeaseTimer> queued = new HashSet<>();
        for (ScheduledTimer scheduled : expiries) {
            Invariants.check(queued.add(scheduled.timer), "a lease is queued at most once");
        }
        for (Lease lease : leases) {
            LeaseTimer timer = timers.get(lease.id());
            Invariants.check(
                    timer != null && !timer.isRevoked() && timer.ttl() == lease.ttl(),
                    "each lease has a timer with its TTL");
            Invariants.check(
                    timer != null && (queued.contains(timer) || timer.isExpired()),
                    "a lease is queued until it has expired");
        }
    }

    /** Returns the timer of a lease, or null. */
    @Nullable LeaseTimer timer(long id) {
        return timers.get(id);
    }

    /** Removes and returns the lease that expired first, or null. It can no longer be renewed. */
    synchronized @Nullable LeaseTimer pollExpired(long now) {
        while (ScheduledTimer.isAnyDue(expiries, now)) {
            LeaseTimer timer = expiries.remove().timer;
            if (timer.isRevoked()) continue;
            if (timer.expireIfDue(now)) return timer;
            expiries.add(new ScheduledTimer(timer, timer.deadline()));
        }
        return null;
    }

    /** Reschedules an expired lease whose revocation failed. */
    synchronized void scheduleRevocationRetry(LeaseTimer timer, long time) {
        expiries.add(new ScheduledTimer(timer, time));
    }

    /** Returns a live view of all timers. */
    Collection<LeaseTimer> timers() {
        return timers.values();
    }

    /** Returns the remaining TTLs, in seconds, of up to {@code limit} leases that are due. */
    synchronized Map<LeaseTimer, Long> pollCheckpoints(long now, int limit) {
        Map<LeaseTimer, Long> due = new LinkedHashMap<>();
        while (due.size() < limit && ScheduledTimer.isAnyDue(checkpoints, now)) {
            LeaseTimer timer = checkpoints.remove().timer;
            if (timer.isRevoked() || timer.isDue(now)) continue;
            long remainingSeconds = timer.checkpoint(now);
            if (remainingSeconds > 0) due.put(timer, remainingSeconds);
            checkpoints.add(new ScheduledTimer(timer, timer.nextCheckpointTime(now)));
        }
        return due;
    }

    private record ScheduledTimer(LeaseTimer timer, long time) {
        /** Compares by difference, because the monotonic clock may wrap around. */
        static final Comparator<ScheduledTimer> EARLIEST_FIRST =
                (a, b) -> Long.signum(a.time - b.time);

        static boolean isAnyDue(PriorityQueue<ScheduledTimer> queue, long now) {
            return !queue.isEmpty() && queue.peek().time - now <= 0;
        }
    }
}
