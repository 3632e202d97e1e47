package io.quorate.engine.node.raft;

import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.peer.PeerRoles;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Measures, on the leader, how far each other member is behind. Exports that for replicas, and
 * finds the voter that leader priority prefers (ADR 47).
 *
 * <p>A member <i>keeps up</i> while it responds to heartbeats, and applies each entry, within an
 * election timeout. Confined to the Raft thread.
 */
public final class FollowerMonitor {
    private static final String LAG_ENTRIES = "quorate_replica_lag_entries";
    private static final String LAG_SECONDS = "quorate_replica_lag_seconds";
    private static final String LABEL = "member_id";

    private final PeerRoles roles;
    private final MetricRegistry metrics;
    private final int electionTicks;
    private final double tickSeconds;
    private final Map<Long, Follower> followers = new HashMap<>();

    /** Creates a monitor that has no measurements. */
    public FollowerMonitor(NodeConfig config, PeerRoles roles, MetricRegistry metrics) {
        this.roles = roles;
        this.metrics = metrics;
        this.electionTicks = config.electionTicks();
        this.tickSeconds = config.tick().toMillis() / 1000.0;
    }

    /**
     * Advances the clock.
     *
     * @param ids the other members; empty unless this member is the leader
     * @param reports the applied indexes that members have reported since the last tick
     */
    void tick(Collection<Long> ids, Map<Long, Long> reports, long commitIndex) {
        followers.forEach((id, follower) -> {
            if (!ids.contains(id) || !roles.isReplica(id)) follower.removeMetrics();
        });
        followers.keySet().retainAll(ids);
        for (long id : ids) {
            Follower follower = followers.computeIfAbsent(id, Follower::new);
            follower.tick(reports.getOrDefault(id, -1L), commitIndex);
            if (roles.isReplica(id)) follower.exportMetrics(commitIndex);
        }
    }

    /**
     * Returns the voter with the highest priority above a given one, among those that have kept up
     * for a number of election timeouts, and have advertised a priority throughout.
     */
    Optional<Long> preferred(Collection<Long> voters, int abovePriority, int timeouts) {
        Optional<Long> best = Optional.empty();
        int bestPriority = abovePriority;
        for (long id : voters) {
            Follower follower = followers.get(id);
            if (follower == null || follower.fitTicks < (long) timeouts * electionTicks) continue;
            int priority = roles.priorityOf(id);
            if (priority > bestPriority) {
                best = Optional.of(id);
                bestPriority = priority;
            }
        }
        return best;
    }

    /** Makes a member qualify again, so that a transfer that fails is not repeated at once. */
    void onTransferStarted(long id) {
        followers.remove(id);
    }

    private final class Follower {
        private final long id;
        private long applied;
        private long silentTicks;
        private long fitTicks;
        private boolean exported;

        // A measurement lasts until the member has applied what was committed at its start.
        private long targetIndex;
        private long pendingTicks;
        private long lagTicks;

        Follower(long id) {
            this.id = id;
        }

        /** Counts a tick, given the reported applied index or -1. */
        void tick(long report, long commitIndex) {
            silentTicks = report < 0 ? silentTicks + 1 : 0;
            if (report >= 0) applied = report;
            if (applied >= targetIndex) {
                lagTicks = applied >= commitIndex ? 0 : pendingTicks;
                targetIndex = commitIndex;
                pendingTicks = 0;
            } else {
                lagTicks = Math.max(lagTicks, ++pendingTicks);
            }
            boolean keepsUp = Math.max(silentTicks, lagTicks) < electionTicks;
            fitTicks = keepsUp && roles.priorityOf(id) > 0 ? fitTicks + 1 : 0;
        }

        void exportMetrics(long commitIndex) {
            exported = true;
            String label = Long.toHexString(id);
            metrics.gauge(
                            LAG_ENTRIES,
                            "The number of committed entries that a replica has not reported as applied. Only on the leader.",
                            LABEL,
                            label)
                    .set(Math.max(0, commitIndex - applied));
            metrics.gauge(
                            LAG_SECONDS,
                            "The time that a replica takes to apply a committed entry, or for which it has been silent. Only on the leader.",
                            LABEL,
                            label)
                    .set(Math.max(silentTicks, lagTicks) * tickSeconds);
        }

        void removeMetrics() {
            if (!exported) return;
            exported = false;
            metrics.remove(LAG_ENTRIES, LABEL, Long.toHexString(id));
            metrics.remove(LAG_SECONDS, LABEL, Long.toHexString(id));
        }
    }
}
