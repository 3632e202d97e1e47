package io.quorate.engine.node.raft;

import static io.quorate.engine.settings.WitnessSettings.WITNESS_URL;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.peer.PeerRoles;
import io.quorate.engine.raft.RaftRole;
import io.quorate.engine.raft.RaftStatus;
import io.quorate.engine.raft.RawNode;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Keeps leadership away from a member whose log or apply loop is stalled or slow (ADR 42). Raft
 * does not, because heartbeats wait for neither.
 *
 * <p>A member is <i>stalled</i> if pending work has made no progress for one election timeout in
 * the log, or for two in the apply loop. A leader <i>lags</i> if a follower has applied an entry
 * that it has not, for several times as long as that follower took. Members that are all slow
 * therefore do not lag.
 *
 * <pre>
 * condition                                        action
 * -----------------------------------------------  ---------------------------------------------
 * stalled or out of space                          defer campaigns, and claim no witness
 * out of space for 3 ticks                         transfer leadership, if a voter that has space
 *                                                  can be elected
 * stalled and lagging                              transfer leadership
 * lagging for 5 election timeouts                  the same, at most once in 300 of them
 * log stalled for 5, and a follower's is longer    the same, unless the disk is full
 * no progress for the request timeout              fail health checks, unless the disk is full
 * </pre>
 *
 * <p>After a transfer, this member has no {@link LeaderPriority} for 300 election timeouts.
 *
 * <p>Confined to the Raft thread, except for {@link #stallReason}.
 */
public final class StallDetector {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    // Durations in election timeouts.
    private static final int LOG_STALL_TIMEOUTS = 1;
    private static final int APPLY_STALL_TIMEOUTS = 2;
    private static final int SLOW_TIMEOUTS = 5;
    private static final int HOLD_DOWN_TIMEOUTS = 300;

    /** The lag of a healthy follower as the leader sees it, because it reports once per tick. */
    private static final int REPORT_TICKS = 2;

    /**
     * The allowance for each tick that the fastest follower takes. The allowance shrinks while the
     * lag grows, so the leader may lag by half of it.
     */
    private static final int ALLOWANCE_FACTOR = 8;

    /** Lets followers whose disks fill up at the same time report that before a transfer. */
    private static final int OUT_OF_SPACE_TICKS = 3;

    private final int electionTicks;
    private final long tickNanos;
    private final long requestTimeoutNanos;
    private final BooleanSupplier pollApplyProgress;
    private final BooleanSupplier isDiskFull;
    private final BooleanSupplier isOutOfSpace;
    private final boolean hasWitness;
    private final PeerRoles roles;
    private final LeaderPriority priority;

    // The ticks since pending work last made progress.
    private long logIdleTicks;
    private long applyIdleTicks;

    private long outOfSpaceTicks;

    // The leader's comparison with its followers. The map has their reports since the last tick.
    private final Map<Long, Long> appliedByFollower = new HashMap<>();
    private final Lag followerLag = new Lag();
    private final Lag ownLag = new Lag();
    private long followerApplied;
    private long lastApplied;
    private long allowanceTicks;
    private long slowTicks;
    private long holdDownTicks;

    // The result of the last tick, for other threads.
    private volatile long lastTickNanos;
    private volatile Optional<String> stallReason = Optional.empty();

    /**
     * Creates a detector.
     *
     * @param pollApplyProgress returns whether the state has been worked on since the last call
     * @param now the monotonic time in nanoseconds
     */
    public StallDetector(
            NodeConfig config,
            BooleanSupplier pollApplyProgress,
            BooleanSupplier isDiskFull,
            BooleanSupplier isOutOfSpace,
            PeerRoles roles,
            LeaderPriority priority,
            long now) {
        this.electionTicks = config.electionTicks();
        this.tickNanos = config.tick().toNanos();
        this.requestTimeoutNanos = config.requestTimeout().toNanos();
        this.pollApplyProgress = pollApplyProgress;
        this.isDiskFull = isDiskFull;
        this.isOutOfSpace = isOutOfSpace;
        this.hasWitness = !config.get(WITNESS_URL).isEmpty();
        this.roles = roles;
        this.priority = priority;
        this.lastTickNanos = now;
    }

    /**
     * Returns which component has made no progress for the request timeout, or empty if none has.
     * Thread-safe, and independent of the Raft thread, which may be blocked too.
     *
     * @param now the monotonic time in nanoseconds
     */
    public Optional<String> stallReason(long now) {
        return now - lastTickNanos > requestTimeoutNanos
                ? Optional.of("the Raft loop is stalled")
                : stallReason;
    }

    /** Returns whether at least half an interval has passed since the last tick that counted. */
    boolean isTickDue(long now) {
        return now - lastTickNanos >= tickNanos / 2;
    }

    /** Records that a log write has completed, or that none is pending. */
    void onLogProgress() {
        logIdleTicks = 0;
    }

    /**
     * Records the applied index in a heartbeat response. Only the first of each tick counts, so
     * that the leader has had about a tick to apply the same entries.
     *
     * @param applied 0 from etcd, which is assumed to apply entries as soon as they are committed
     */
    void onHeartbeatResponse(RawNode raft, long from, long applied) {
        appliedByFollower.putIfAbsent(from, applied == 0 ? raft.commitIndex() : applied);
    }

    /**
     * Advances the clock, and acts on a stall.
     *
     * @param now the monotonic time in nanoseconds
     * @param installingSnapshot whether the apply loop is busy with a snapshot
     */
    void tick(RawNode raft, long now, boolean installingSnapshot) {
        if (!isTickDue(now)) return;
        RaftStatus status = raft.status();
        boolean applyProgress =
                pollApplyProgress.getAsBoolean()
                        || installingSnapshot
                        || status.applied() >= raft.commitIndex();
        applyIdleTicks = applyProgress ? 0 : applyIdleTicks + 1;
        boolean stalled =
                logIdleTicks >= ticks(LOG_STALL_TIMEOUTS)
                        || applyIdleTicks >= ticks(APPLY_STALL_TIMEOUTS);
        outOfSpaceTicks = isOutOfSpace.getAsBoolean() ? outOfSpaceTicks + 1 : 0;
        raft.setStalled(stalled || outOfSpaceTicks > 0);
        if (status.softState().role() == RaftRole.LEADER) {
            roles.updateQuorumMemory(status.id(), quorum(status));
            measureLag(status, raft.lastIndex());
            if (status.leadTransferee() == 0) transferIfBehind(raft, status, stalled);
        } else {
            followerLag.reset();
            ownLag.reset();
            allowanceTicks = 0;
            slowTicks = 0;
        }
        priority.tick(raft, status, appliedByFollower, stalled, outOfSpaceTicks > 0);
        stallReason = isDiskFull.getAsBoolean() ? Optional.empty() : findLongStall();
        lastTickNanos = now;
        appliedByFollower.clear();
        logIdleTicks++;
        holdDownTicks--;
    }

    /** Returns the component that has made no progress for the request timeout, if any. */
    private Optional<String> findLongStall() {
        long limit = requestTimeoutNanos / tickNanos;
        if (logIdleTicks >= limit) return Optional.of("the Raft log is stalled");
        if (applyIdleTicks >= limit) return Optional.of("the apply loop is stalled");
        return Optional.empty();
    }

    /** Compares the leader with its fastest follower. */
    private void measureLag(RaftStatus status, long lastIndex) {
        followerApplied = Math.max(followerApplied, appliedBy(status, fastestFollower(status)));
        followerLag.tick(followerApplied, lastIndex);
        long earnedTicks = ALLOWANCE_FACTOR * (followerLag.ticks - REPORT_TICKS);
        allowanceTicks =
                Math.clamp(Math.max(allowanceTicks - 1, earnedTicks), 0, 2 * ticks(SLOW_TIMEOUTS));
        boolean wasBehind = ownLag.ticks > 0;
        ownLag.tick(status.applied(), followerApplied);
        // Only entries that are applied in time clear the count; an idle period does not.
        if (isLagging()) slowTicks++;
        else if (!wasBehind && status.applied() > lastApplied) slowTicks = 0;
        lastApplied = status.applied();
    }

    /** Returns whether the leader is further behind than its followers' own latency explains. */
    private boolean isLagging() {
        return ownLag.ticks > allowanceTicks;
    }

    /** Starts a transfer to the fastest follower if the table of this class calls for one. */
    private void transferIfBehind(RawNode raft, RaftStatus status, boolean stalled) {
        long follower = fastestFollower(status);
        if (outOfSpaceTicks >= OUT_OF_SPACE_TICKS && follower != 0 && canElectAnother(status)) {
            handOver(raft, status, follower, "leader is out of space; transferring leadership");
            return;
        }
        boolean slow = slowTicks >= ticks(SLOW_TIMEOUTS) && holdDownTicks <= 0;
        boolean overtaken =
                (stalled || slow) && isLagging() && appliedBy(status, follower) > status.applied();
        // Nothing is committed, perhaps because this leader cannot replicate to another follower.
        boolean blocking =
                logIdleTicks >= ticks(SLOW_TIMEOUTS)
                        && !isDiskFull.getAsBoolean()
                        && match(status, follower) > match(status, status.id());
        if (!overtaken && !blocking) return;
        if (!stalled) holdDownTicks = ticks(HOLD_DOWN_TIMEOUTS);
        handOver(
                raft,
                status,
                follower,
                "leader is stalled or much slower than a follower; transferring leadership");
    }

    /** A member with a full disk cannot store its vote. Without a leader, reads would stop too. */
    private boolean canElectAnother(RaftStatus status) {
        long candidates = status.conf().voters().stream().filter(this::isCandidate).count();
        return candidates >= (isDiskFull.getAsBoolean() ? quorum(status) : 1);
    }

    private boolean isCandidate(long id) {
        return appliedByFollower.containsKey(id) && !roles.isOutOfSpace(id);
    }

    /** Returns the number of voters that can continue without the others. */
    private int quorum(RaftStatus status) {
        int voters = status.conf().voters().size();
        return hasWitness && voters == 2 ? 1 : voters / 2 + 1;
    }

    private void handOver(RawNode raft, RaftStatus status, long follower, String message) {
        priority.holdDown(ticks(HOLD_DOWN_TIMEOUTS));
        LOG.log(
                WARNING,
                message,
                LogFields.of(
                        "local-member-id",
                        Long.toHexString(status.id()),
                        "transferee-member-id",
                        Long.toHexString(follower),
                        "durable-index",
                        match(status, status.id()),
                        "applied-index",
                        status.applied(),
                        "commit-index",
                        raft.commitIndex()));
        raft.transferLeader(follower);
    }

    /**
     * Returns the voter with space that has reported the highest applied index since the last tick,
     * or 0 if none has reported. The longer log breaks a tie.
     */
    private long fastestFollower(RaftStatus status) {
        long fastest = 0;
        for (long id : status.conf().voters()) {
            if (!isCandidate(id)) continue;
            long lead = appliedBy(status, id) - appliedBy(status, fastest);
            if (lead > 0 || lead == 0 && match(status, id) > match(status, fastest)) fastest = id;
        }
        return fastest;
    }

    /** Returns the applied index that a follower has reported since the last tick, or 0. */
    private long appliedBy(RaftStatus status, long id) {
        return Math.min(appliedByFollower.getOrDefault(id, 0L), match(status, id));
    }

    /** Returns the last index that is durable on a member, or 0 if there is no such member. */
    private static long match(RaftStatus status, long id) {
        RaftStatus.ProgressStatus progress = status.progress().get(id);
        return progress == null ? 0 : progress.match();
    }

    /** Converts election timeouts to ticks. */
    private long ticks(int electionTimeouts) {
        return (long) electionTimeouts * electionTicks;
    }

    /** Measures for how many ticks one index has trailed an earlier value of another. */
    private static final class Lag {
        private long target;
        private long ticks;

        /** Counts a tick, and starts the next measurement if the target has been reached. */
        private void tick(long trailingIndex, long leadingIndex) {
            if (trailingIndex >= target) {
                target = leadingIndex;
                ticks = 0;
            }
            if (trailingIndex < target) ticks++;
        }

        /** Abandons the current measurement. */
        private void reset() {
            target = 0;
            ticks = 0;
        }
    }
}
