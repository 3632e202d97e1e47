package io.quorate.engine.simulator.cluster;

import io.quorate.engine.node.Node;
import io.quorate.engine.node.PeerService;
import io.quorate.engine.simulator.trace.InvariantViolationError;
import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.lease.Lease;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * Clients that grant leases, attach a key to each, renew some for a while and revoke some, each
 * time through a random member. One more client keeps a lease alive. The invariants are:
 *
 * <ul>
 *   <li>No lease expires within its TTL of an acknowledged grant or renewal, allowing for clock
 *       drift and jumps.
 *   <li>Once any client has seen a lease end, no member renews it or reports a time to live.
 *   <li>While the cluster is available, a lease that is kept alive is not lost, and any other
 *       expires within a bound.
 * </ul>
 *
 * <p>The cluster is available for as long as one leader applies a write in each period of the
 * liveness check, and its {@link Epoch} does not change.
 */
final class LeaseWorkload {
    private static final String KEY_PREFIX = "lease";
    private static final double MAX_CLOCK_RATE_RATIO = 1.11;
    private static final long MILLI = 1_000_000;
    private static final long SECOND = 1_000 * MILLI;
    private static final long LIVENESS_PERIOD_NANOS = 500 * MILLI;

    /** Also the delay after which a leader repeats a failed revocation. */
    private static final long REQUEST_TIMEOUT_NANOS = 7 * SECOND;

    /** Covers a new leader's extension of one second, its scan interval and the revocation. */
    private static final long EXPIRY_SLACK_NANOS = 4 * SECOND;

    private final SimulatedCluster cluster;
    private final RandomGenerator random;
    private final Map<String, TrackedLease> leasesByKey = new HashMap<>();
    private boolean stopped;
    private long lastLeaseId;
    private @Nullable TrackedLease heldLease;

    // The state of the liveness check.
    private CompletableFuture<Boolean> probeApplied = new CompletableFuture<>();
    private @Nullable Epoch probeEpoch;
    private long availableSince;

    LeaseWorkload(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.random = cluster.random();
    }

    void start() {
        scheduleGrant();
        checkLiveness();
    }

    /** Stops granting and renewing leases. The checks continue. */
    void stop() {
        stopped = true;
        heldLease = null;
    }

    /** A client's view of its lease. */
    private static final class TrackedLease {
        private final long id;
        private final long ttlSeconds;
        private final long clockJumpsAtGrant;
        // For each renewal in progress, until when its member may send it again.
        private final List<Long> pendingRenewals = new ArrayList<>();
        private long renewalRequestTime;
        private long clockJumpsAtRenewal;
        // When the liveness check first saw the lease, or a renewal last started or completed.
        private long lastActivityTime;
        private boolean acknowledged;
        private boolean revocationRequested;
        private boolean ended;

        private TrackedLease(long id, long ttlSeconds, long clockJumpsAtGrant) {
            this.id = id;
            this.ttlSeconds = ttlSeconds;
            this.clockJumpsAtGrant = clockJumpsAtGrant;
        }
    }

    /**
     * The conditions whose change can delay or hasten an expiry. As in etcd, a revocation fails and
     * is retried later if authentication is enabled between its proposal and its application.
     */
    private record Epoch(long term, long clockJumpNanos, long authRevision, boolean authEnabled) {}

    /** A named event of this workload. */
    private record Step(String name, Runnable action) implements EventScheduler.Action {
        @Override
        public void run() {
            action.run();
        }

        @Override
        public String toString() {
            return "lease workload: " + name;
        }
    }

    private void schedule(long delayNanos, String name, Runnable action) {
        cluster.scheduler().schedule(delayNanos, new Step(name, action));
    }

    // ---- clients

    private void scheduleGrant() {
        long meanDelay = cluster.settings().thinkTimeNanos() * 8;
        schedule(
                1 + random.nextLong(2 * meanDelay),
                "grant",
                () -> {
                    if (stopped) return;
                    NodeIncarnation member = cluster.randomIncarnation();
                    if (member != null) grant(member, random.nextInt(15), this::attachKey);
                    scheduleGrant();
                });
    }

    private void grant(NodeIncarnation member, int extraSeconds, Consumer<TrackedLease> next) {
        long requestTime = now();
        long clockJumps = cluster.totalClockJumpNanos();
        long ttlSeconds = member.node().leases().minTtl() + extraSeconds;
        var lease = new TrackedLease(++lastLeaseId, ttlSeconds, clockJumps);
        leasesByKey.put(KEY_PREFIX + lease.id, lease);
        onSuccess(
                member,
                member.node().leases().grant(lease.id, ttlSeconds),
                _ -> {
                    recordRenewal(lease, requestTime, clockJumps);
                    next.accept(lease);
                });
    }

    private void attachKey(TrackedLease lease) {
        NodeIncarnation member = cluster.randomIncarnation();
        if (member == null) return;
        byte[] key = RegisterWorkload.bytes(KEY_PREFIX + lease.id);
        var put = new Command.Put(key, key, lease.id);
        onSuccess(member, member.node().kv().propose(put), _ -> scheduleRenewOrRevoke(lease));
    }

    private void scheduleRenewOrRevoke(TrackedLease lease) {
        long maxDelayNanos = random.nextBoolean() ? lease.ttlSeconds * SECOND : 200 * MILLI;
        schedule(
                random.nextLong(maxDelayNanos),
                "renew or revoke lease " + lease.id,
                () -> renewOrRevoke(lease));
    }

    private void renewOrRevoke(TrackedLease lease) {
        NodeIncarnation member = cluster.randomIncarnation();
        if (stopped || member == null) return;
        int roll = random.nextInt(10);
        if (roll < 3) {
            lease.revocationRequested = true;
            var revocation = member.node().kv().propose(new Command.LeaseRevoke(lease.id));
            onSuccess(member, revocation, _ -> onEnded(lease));
        } else if (roll < 8) {
            renew(member, lease, () -> scheduleRenewOrRevoke(lease));
        } else if (roll < 9) {
            queryTimeToLive(member, lease);
        }
    }

    private void renew(NodeIncarnation member, TrackedLease lease, Runnable onRenewed) {
        renew(member, lease, () -> member.node().leases().renew(lease.id), onRenewed);
    }

    /** Renews a lease with a request whose result is a TTL, or negative if it was deferred. */
    private void renew(
            NodeIncarnation member,
            TrackedLease lease,
            Supplier<CompletableFuture<Long>> request,
            Runnable onRenewed) {
        long requestTime = now();
        long clockJumps = cluster.totalClockJumpNanos();
        boolean hadEnded = lease.ended;
        lease.lastActivityTime = requestTime;
        // A forwarded renewal can take effect although it fails, or before its response is lost.
        Long retriedUntil = requestTime + REQUEST_TIMEOUT_NANOS;
        lease.pendingRenewals.add(retriedUntil);
        CompletableFuture<Long> response = request.get();
        response.whenComplete((_, _) -> {
            lease.pendingRenewals.remove(retriedUntil);
            lease.lastActivityTime = now();
        });
        onSuccess(
                member,
                response,
                ttlSeconds -> {
                    if (ttlSeconds == 0) onEnded(lease);
                    if (ttlSeconds <= 0) return;
                    if (hadEnded) reportRevival(lease, member, "renewed");
                    recordRenewal(lease, requestTime, clockJumps);
                    onRenewed.run();
                });
    }

    private void queryTimeToLive(NodeIncarnation member, TrackedLease lease) {
        boolean hadEnded = lease.ended;
        onSuccess(
                member,
                member.node().leases().timeToLive(lease.id),
                timeToLive -> {
                    if (timeToLive.isEmpty()) onEnded(lease);
                    else if (hadEnded) reportRevival(lease, member, "reported as alive");
                    else scheduleRenewOrRevoke(lease);
                });
    }

    private void recordRenewal(TrackedLease lease, long requestTime, long clockJumps) {
        lease.acknowledged = true;
        if (requestTime >= lease.renewalRequestTime) {
            lease.renewalRequestTime = requestTime;
            lease.clockJumpsAtRenewal = clockJumps;
        }
    }

    // ---- safety

    /** Called when a watch reports that a key was deleted. */
    void onKeyDeleted(String key) {
        TrackedLease lease = leasesByKey.get(key);
        if (lease != null) onEnded(lease);
    }

    /** Called when a client learns that a lease no longer exists. */
    private void onEnded(TrackedLease lease) {
        if (lease.ended) return;
        lease.ended = true;
        long ageNanos = now() - lease.renewalRequestTime;
        long clockJumpNanos = cluster.totalClockJumpNanos() - lease.clockJumpsAtRenewal;
        if (lease.acknowledged
                && !lease.revocationRequested
                && ageNanos * MAX_CLOCK_RATE_RATIO + clockJumpNanos < lease.ttlSeconds * SECOND) {
            throw violation(
                    "lease %d with a TTL of %d s expired %d ms after it was granted or renewed"
                            .formatted(lease.id, lease.ttlSeconds, ageNanos / MILLI));
        }
        schedule(0, "use ended lease " + lease.id, () -> useEndedLease(lease));
    }

    /**
     * Asks about a lease that has ended: each member that regards itself as the leader, because it
     * may have been deposed, and some of the others.
     */
    private void useEndedLease(TrackedLease lease) {
        for (Machine machine : cluster.runningMachines()) {
            NodeIncarnation member = machine.incarnation();
            if (!isLeader(member) && random.nextInt(4) > 0) continue;
            renew(member, lease, () -> {});
            queryTimeToLive(member, lease);
        }
    }

    /** A clock jump can cut short the delay that protects against a deposed leader. */
    private void reportRevival(TrackedLease lease, NodeIncarnation member, String outcome) {
        if (cluster.totalClockJumpNanos() == lease.clockJumpsAtGrant) {
            throw violation(
                    "revoked lease %s: lease %d at %s, in a request that began after it had ended"
                            .formatted(outcome, lease.id, member));
        }
    }

    // ---- liveness

    /** Checks the past period, and starts the write and the renewal of the next. */
    private void checkLiveness() {
        schedule(LIVENESS_PERIOD_NANOS, "check liveness", this::checkLiveness);
        Machine leader = cluster.leader();
        if (leader == null) {
            probeEpoch = null;
            return;
        }
        NodeIncarnation member = leader.incarnation();
        Node node = member.node();
        AuthState auth = node.state().auth();
        var epoch =
                new Epoch(
                        node.cluster().term(),
                        cluster.totalClockJumpNanos(),
                        auth.revision(),
                        auth.enabled());
        if (probeApplied.getNow(false) && epoch.equals(probeEpoch)) {
            node.state().leases().all().forEach(this::checkNotOverdue);
            checkHeldLease(node);
        } else {
            availableSince = now();
        }
        probeEpoch = epoch;
        probeApplied =
                node.kv()
                        .propose(new Command.LeaseRevoke(-1), auth.root())
                        .handle((_, thrown) -> errorOf(thrown) == EtcdError.LEASE_NOT_FOUND);
        member.scheduleReadyLoops();
        if (heldLease != null) renewAtLeader(member, heldLease);
        else if (!stopped) grant(member, 0, lease -> heldLease = stopped ? null : lease);
    }

    /** Delivers a batch without the network, whose losses could end even a renewed lease. */
    private void renewAtLeader(NodeIncarnation leader, TrackedLease lease) {
        PeerService service = leader.node().api().peerService();
        renew(
                leader,
                lease,
                () -> service.renewAll(new long[] {lease.id}).thenApply(ttls -> ttls[0]),
                () -> {});
    }

    private void checkNotOverdue(Lease stored) {
        TrackedLease lease = leasesByKey.get(KEY_PREFIX + stored.id());
        if (lease == null) return;
        if (lease.lastActivityTime == 0) lease.lastActivityTime = now();
        long activeUntil = lease.pendingRenewals.stream().reduce(lease.lastActivityTime, Math::max);
        long idleNanos = now() - Math.max(activeUntil, availableSince);
        long dueNanos = Math.max(lease.ttlSeconds * SECOND, REQUEST_TIMEOUT_NANOS);
        if (idleNanos > dueNanos * MAX_CLOCK_RATE_RATIO + EXPIRY_SLACK_NANOS) {
            throw violation(
                    "lease not expired: lease %d with a TTL of %d s was not renewed for %d ms"
                            .formatted(lease.id, lease.ttlSeconds, idleNanos / MILLI));
        }
    }

    private void checkHeldLease(Node leader) {
        TrackedLease lease = heldLease;
        if (lease == null || leader.state().leases().get(lease.id).isPresent()) return;
        if (availableSince <= lease.renewalRequestTime) {
            throw violation(
                    "lease lost: lease %d was kept alive in an available cluster"
                            .formatted(lease.id));
        }
        heldLease = null;
    }

    // ---- helpers

    private long now() {
        return cluster.scheduler().now();
    }

    private static boolean isLeader(NodeIncarnation member) {
        return member.node().cluster().leader() == member.node().cluster().memberId();
    }

    private <T> void onSuccess(
            NodeIncarnation member, CompletableFuture<T> response, Consumer<T> action) {
        response.whenComplete((result, thrown) -> {
            if (errorOf(thrown) == null) action.accept(result);
        });
        member.scheduleReadyLoops();
    }

    /** Returns the error of a request, or null if it succeeded. Other failures are violations. */
    private @Nullable EtcdError errorOf(@Nullable Throwable thrown) {
        Throwable cause = thrown instanceof CompletionException e ? e.getCause() : thrown;
        if (cause == null) return null;
        if (cause instanceof EtcdException rejection) return rejection.error();
        throw cluster.recordViolation(
                new InvariantViolationError(
                        "a client received an unexpected error: " + cause, cause));
    }

    private InvariantViolationError violation(String message) {
        return cluster.recordViolation(new InvariantViolationError(message));
    }
}
