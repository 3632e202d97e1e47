package io.quorate.engine.node.raft;

import static io.quorate.engine.settings.SiteSettings.LEADER_PRIORITY;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.peer.PeerRoles;
import io.quorate.engine.raft.RaftStatus;
import io.quorate.engine.raft.RawNode;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Transfers leadership to a voter that has a higher {@code --leader-priority}, and has kept up for
 * 30 election timeouts (ADR 47).
 *
 * <p>Health overrides priority. A member has priority 0 while it is stalled, is out of space or is
 * not connected to a quorum, and for a time after the {@link StallDetector} has taken leadership
 * away from it.
 *
 * <p>Confined to the Raft thread, except for {@link #successor}.
 */
public final class LeaderPriority {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    private static final int KEEP_UP_TIMEOUTS = 30;

    private final int configuredPriority;
    private final BooleanSupplier isDiskFull;
    private final BooleanSupplier reachesQuorum;
    private final PeerRoles roles;
    private final FollowerMonitor followers;

    private long holdDownTicks;
    private volatile Optional<Long> successor = Optional.empty();

    /**
     * Creates the policy of a member that is not held down.
     *
     * @param reachesQuorum returns whether this member is connected to a quorum
     */
    public LeaderPriority(
            NodeConfig config,
            BooleanSupplier isDiskFull,
            BooleanSupplier reachesQuorum,
            PeerRoles roles,
            FollowerMonitor followers) {
        this.configuredPriority = config.get(LEADER_PRIORITY);
        this.isDiskFull = isDiskFull;
        this.reachesQuorum = reachesQuorum;
        this.roles = roles;
        this.followers = followers;
    }

    /** Returns the other voter with the highest positive priority that keeps up. Thread-safe. */
    public Optional<Long> successor() {
        return successor;
    }

    /** Gives this member priority 0 for a number of ticks. */
    void holdDown(long ticks) {
        holdDownTicks = ticks;
    }

    /**
     * Updates this member's priority, and starts a transfer to a voter with a higher one.
     *
     * @param reports the applied indexes that members have reported since the last tick
     */
    void tick(
            RawNode raft,
            RaftStatus status,
            Map<Long, Long> reports,
            boolean stalled,
            boolean outOfSpace) {
        boolean fit = --holdDownTicks < 0 && !stalled && !outOfSpace;
        int ownPriority =
                configuredPriority > 0 && fit && reachesQuorum.getAsBoolean()
                        ? configuredPriority
                        : 0;
        roles.setLocal(ownPriority, outOfSpace);
        Set<Long> others = new LinkedHashSet<>(status.progress().keySet());
        others.remove(status.id());
        followers.tick(others, reports, raft.commitIndex());
        List<Long> voters = status.conf().voters();
        successor = followers.preferred(voters, 0, 1);
        // StallDetector decides about a stalled leader, whose followers may only seem to keep up.
        Optional<Long> target = followers.preferred(voters, ownPriority, KEEP_UP_TIMEOUTS);
        if (target.isEmpty()
                || stalled
                || isDiskFull.getAsBoolean()
                || raft.status().leadTransferee() != 0) {
            return;
        }
        LOG.log(
                INFO,
                "transferring leadership to a member with a higher priority",
                LogFields.of(
                        "local-member-id", Long.toHexString(status.id()),
                        "local-priority", ownPriority,
                        "transferee-member-id", Long.toHexString(target.get()),
                        "transferee-priority", roles.priorityOf(target.get())));
        followers.onTransferStarted(target.get());
        raft.transferLeader(target.get());
    }
}
