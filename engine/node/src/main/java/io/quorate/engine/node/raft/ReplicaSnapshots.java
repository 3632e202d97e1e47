package io.quorate.engine.node.raft;

import io.quorate.api.common.ExponentialBackoff;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;

/**
 * Limits the snapshots for replicas to one at a time, with exponential backoff after a failure (ADR
 * 47). A voter that is out of space counts as a replica. Other members' snapshots are not affected.
 *
 * <p>Raft regards a refused snapshot as in flight, and so sends nothing else to that replica. When
 * its turn comes, the caller reports the snapshot as failed, and Raft requests a current one.
 *
 * <p>Confined to the Raft thread.
 */
public final class ReplicaSnapshots {
    /** In election timeouts. */
    private static final ExponentialBackoff BACKOFF = new ExponentialBackoff(1, 32);

    private record Backoff(long failures, long untilTick) {}

    private final LongPredicate isReplica;
    private final int electionTicks;
    private final Set<Long> waiting = new LinkedHashSet<>();
    private final Map<Long, Backoff> backoffs = new HashMap<>();
    private long receiver;
    private long ticks;

    /** Creates a limit with no snapshot in flight. */
    public ReplicaSnapshots(LongPredicate isReplica, int electionTicks) {
        this.isReplica = isReplica;
        this.electionTicks = electionTicks;
    }

    /** Returns whether a snapshot may be sent now. If not, queues its receiver. */
    boolean tryStart(long to) {
        if (!isReplica.test(to)) return true;
        if (receiver != 0 || isBackingOff(to)) {
            waiting.add(to);
            return false;
        }
        receiver = to;
        return true;
    }

    private boolean isBackingOff(long id) {
        Backoff backoff = backoffs.get(id);
        return backoff != null && ticks < backoff.untilTick;
    }

    /** Returns whether a snapshot for a replica is in flight. */
    boolean isSending() {
        return receiver != 0;
    }

    /** Records the end of any snapshot transfer. */
    void onSent(long to, boolean received) {
        if (to != receiver) return;
        receiver = 0;
        Backoff previous = backoffs.remove(to);
        if (received) return;
        long failures = previous == null ? 1 : previous.failures + 1;
        backoffs.put(to, new Backoff(failures, ticks + BACKOFF.delay(failures) * electionTicks));
    }

    /** Advances the clock, and returns a member whose turn has come. One that was promoted has. */
    Optional<Long> tick() {
        ticks++;
        backoffs.keySet().removeIf(id -> !isReplica.test(id));
        if (waiting.isEmpty()) return Optional.empty();
        Optional<Long> next =
                waiting.stream()
                        .filter(id -> !isReplica.test(id) || (receiver == 0 && !isBackingOff(id)))
                        .findFirst();
        next.ifPresent(waiting::remove);
        return next;
    }

    /** Empties the queue, because a new term resets the progress of all members. */
    void onLeaderChanged() {
        waiting.clear();
    }
}
