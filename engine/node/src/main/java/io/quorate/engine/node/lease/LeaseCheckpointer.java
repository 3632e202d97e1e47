package io.quorate.engine.node.lease;

import io.quorate.api.proto.LeaseCheckpoint;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.EtcdError;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.LongPredicate;

/**
 * Records the remaining TTLs of idle leases in the log, so that the next leader continues to count
 * where this one has stopped (ADR 58).
 *
 * <p>Only the lessor thread proposes, and Raft appends its proposals in order. The entry that
 * clears a checkpoint therefore follows that checkpoint. {@link #clear} may be called from any
 * thread.
 */
final class LeaseCheckpointer {
    /** The most leases in one entry. One entry of checkpoints is proposed at each scan. */
    private static final int BATCH_SIZE = 1000;

    private record Clear(LeaseTimer timer, long term) {}

    private final Lessor.Host host;
    private final LongPredicate isRevocationAppended;
    private final Runnable wakeUp;

    /** Holds each timer at most once. */
    private final Queue<Clear> clears = new ConcurrentLinkedQueue<>();

    /** The term in which all checkpoints are known to be cleared, or 0. */
    private volatile long clearedTerm;

    private volatile boolean stopped;

    /**
     * Creates a checkpointer.
     *
     * @param isRevocationAppended whether the log has an unapplied revocation of a lease ID
     * @param wakeUp makes the lessor thread call {@link #proposeClears}
     */
    LeaseCheckpointer(Lessor.Host host, LongPredicate isRevocationAppended, Runnable wakeUp) {
        this.host = host;
        this.isRevocationAppended = isRevocationAppended;
        this.wakeUp = wakeUp;
    }

    /** Proposes the due checkpoints. If that fails, the next checkpoints supersede them. */
    void proposeCheckpoints(LeaseExpiryQueue queue, long now) {
        clearedTerm = 0;
        Map<LeaseTimer, Long> due = queue.pollCheckpoints(now, BATCH_SIZE);
        due.keySet().removeIf(this::isRevoked);
        if (due.isEmpty()) return;
        List<LeaseCheckpoint> checkpoints = new ArrayList<>(due.size());
        due.forEach((timer, seconds) -> checkpoints.add(checkpoint(timer, seconds)));
        // After a revocation, the ID may be granted again, with a TTL that must not be cut short.
        var _ =
                host.propose(
                        new Command.LeaseCheckpoint(checkpoints),
                        queue.term(),
                        () -> due.keySet().stream().anyMatch(this::isRevoked));
    }

    private boolean isRevoked(LeaseTimer timer) {
        // In this order, because a revocation is forgotten only after it has marked the timer.
        return isRevocationAppended.test(timer.id()) || timer.isRevoked();
    }

    /**
     * Returns a future that completes when no earlier checkpoint of a lease is in effect, or null
     * if there is none.
     */
    @Nullable CompletableFuture<Void> clear(LeaseTimer timer, long term) {
        CompletableFuture<Void> cleared = timer.beginClear(t -> clears.add(new Clear(t, term)));
        if (cleared == null) return null;
        if (stopped) stop();
        else wakeUp.run();
        return cleared;
    }

    /** Clears all checkpoints, unless that has been done in this term. */
    void clearAll(LeaseExpiryQueue queue) {
        if (clearedTerm == queue.term()) return;
        clearedTerm = queue.term();
        for (LeaseTimer timer : queue.timers()) {
            var _ = clear(timer, queue.term());
        }
    }

    /** Proposes the requests of {@link #clear}, in batches. */
    void proposeClears() {
        Clear next = clears.poll();
        while (next != null) {
            long term = next.term;
            List<LeaseTimer> timers = new ArrayList<>();
            while (next != null && next.term == term && timers.size() < BATCH_SIZE) {
                timers.add(next.timer);
                next = clears.poll();
            }
            proposeClears(timers, term);
        }
    }

    private void proposeClears(List<LeaseTimer> timers, long term) {
        var command =
                new Command.LeaseCheckpoint(
                        timers.stream().map(timer -> checkpoint(timer, 0)).toList());
        var _ =
                host.propose(command, term, () -> false)
                        .whenComplete((_, thrown) -> {
                            if (thrown != null) clearedTerm = 0;
                            timers.forEach(timer -> timer.endClear(thrown));
                        });
    }

    /** Fails the waiting and all later requests of {@link #clear} with STOPPED. Thread-safe. */
    void stop() {
        stopped = true;
        for (Clear next = clears.poll(); next != null; next = clears.poll()) {
            next.timer.endClear(EtcdError.STOPPED.exception());
        }
    }

    private static LeaseCheckpoint checkpoint(LeaseTimer timer, long remainingSeconds) {
        return LeaseCheckpoint.newBuilder()
                .setID(timer.id())
                .setRemainingTTL(remainingSeconds)
                .build();
    }
}
