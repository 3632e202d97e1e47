package io.quorate.engine.simulator.cluster;

import static java.util.Objects.requireNonNull;

import io.quorate.engine.node.Node;
import io.quorate.engine.simulator.trace.InvariantViolationError;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.EtcdException;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.random.RandomGenerator;

/**
 * Clients that grant leases, attach a key to each, renew some for a while and revoke some. Checks
 * that no granted or renewed lease expires early, allowing for clock drift and jumps. In the end
 * all leases must expire and their keys must be deleted.
 */
final class LeaseWorkload {
    private static final String KEY_PREFIX = "lease";
    private static final double MAX_CLOCK_RATE_RATIO = 1.11;
    private static final long MILLI = 1_000_000;
    private static final long SECOND = 1_000 * MILLI;

    private final SimulatedCluster cluster;
    private final RandomGenerator random;
    private final Map<String, TrackedLease> leasesByKey = new HashMap<>();
    private boolean stopped;
    private long lastLeaseId;

    LeaseWorkload(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.random = cluster.random();
    }

    void start() {
        scheduleNext();
    }

    /** Stops granting and renewing leases. */
    void stop() {
        stopped = true;
    }

    private void scheduleNext() {
        long meanDelay = cluster.settings().thinkTimeNanos() * 8;
        cluster.scheduler().schedule(1 + random.nextLong(2 * meanDelay), new NextGrant(this));
    }

    private record NextGrant(LeaseWorkload workload) implements EventScheduler.Action {
        @Override
        public void run() {
            if (!workload.stopped) {
                workload.grantLease();
                workload.scheduleNext();
            }
        }

        @Override
        public String toString() {
            return "lease workload: grant";
        }
    }

    /** A client's view of its lease. */
    private static final class TrackedLease {
        private final long id;
        private final long ttlSeconds;
        private long renewalRequestTime;
        private long clockJumpsAtRenewal;
        private boolean acknowledged;
        private boolean revoked;

        private TrackedLease(long id, long ttlSeconds) {
            this.id = id;
            this.ttlSeconds = ttlSeconds;
        }
    }

    private void grantLease() {
        Node node = randomNode();
        if (node == null) {
            return;
        }
        TrackedLease lease =
                new TrackedLease(++lastLeaseId, node.minLeaseTtl() + random.nextInt(15));
        long requestTime = cluster.scheduler().now();
        long clockJumps = cluster.totalClockJumpNanos();
        leasesByKey.put(KEY_PREFIX + lease.id, lease);
        onSuccess(
                node.grantLease(lease.id, lease.ttlSeconds),
                () -> {
                    recordRenewal(lease, requestTime, clockJumps);
                    Node putNode = randomNode();
                    if (putNode != null) {
                        byte[] key = RegisterWorkload.bytes(KEY_PREFIX + lease.id);
                        byte[] value = RegisterWorkload.bytes("held");
                        onSuccess(
                                putNode.propose(
                                        new Command.Put(key, value, lease.id, false, false, false)),
                                () -> scheduleRenewOrRevoke(lease));
                    }
                });
    }

    private void recordRenewal(TrackedLease lease, long requestTime, long clockJumps) {
        lease.acknowledged = true;
        lease.renewalRequestTime = Math.max(lease.renewalRequestTime, requestTime);
        lease.clockJumpsAtRenewal = clockJumps;
    }

    private void scheduleRenewOrRevoke(TrackedLease lease) {
        long delayNanos = random.nextLong(lease.ttlSeconds * SECOND);
        cluster.scheduler().schedule(delayNanos, new RenewOrRevoke(this, lease));
    }

    private record RenewOrRevoke(LeaseWorkload workload, TrackedLease lease)
            implements EventScheduler.Action {
        @Override
        public void run() {
            workload.renewOrRevoke(lease);
        }

        @Override
        public String toString() {
            return "lease workload: renew or revoke lease " + lease.id;
        }
    }

    private void renewOrRevoke(TrackedLease lease) {
        Node node = randomNode();
        if (stopped || node == null) {
            return;
        }
        int roll = random.nextInt(10);
        if (roll == 0) {
            lease.revoked = true;
            onSuccess(node.propose(new Command.LeaseRevoke(lease.id)), () -> {});
        } else if (roll < 8) {
            // A member that regards itself as the leader may have been deposed.
            Machine leader = cluster.leader();
            boolean usesNode = leader == null || node.leader() == node.memberId();
            Node target = usesNode ? node : requireNonNull(leader).incarnation().node();
            long requestTime = cluster.scheduler().now();
            long clockJumps = cluster.totalClockJumpNanos();
            target.renewLease(lease.id)
                    .whenComplete((ttlSeconds, thrown) -> {
                        requireSuccessOrEtcdError(thrown);
                        if (thrown == null && ttlSeconds > 0) {
                            recordRenewal(lease, requestTime, clockJumps);
                            scheduleRenewOrRevoke(lease);
                        }
                    });
        }
    }

    /** Called when a watch reports that a key was deleted. */
    void onKeyDeleted(String key) {
        TrackedLease lease = leasesByKey.remove(key);
        if (lease == null || lease.revoked || !lease.acknowledged) {
            return;
        }
        double maxElapsedNanos =
                (cluster.scheduler().now() - lease.renewalRequestTime) * MAX_CLOCK_RATE_RATIO;
        double clockJumpNanos = cluster.totalClockJumpNanos() - lease.clockJumpsAtRenewal;
        if (maxElapsedNanos + clockJumpNanos < lease.ttlSeconds * SECOND) {
            throw new InvariantViolationError(
                    "lease %d with a TTL of %d s expired %d ms after it was granted or renewed"
                            .formatted(
                                    lease.id,
                                    lease.ttlSeconds,
                                    (cluster.scheduler().now() - lease.renewalRequestTime)
                                            / MILLI));
        }
    }

    private @Nullable Node randomNode() {
        NodeIncarnation incarnation = cluster.randomIncarnation();
        return incarnation == null ? null : incarnation.node();
    }

    private void onSuccess(CompletableFuture<?> response, Runnable action) {
        response.whenComplete((result, thrown) -> {
            requireSuccessOrEtcdError(thrown);
            if (thrown == null) {
                action.run();
            }
        });
    }

    private void requireSuccessOrEtcdError(Throwable thrown) {
        Throwable cause = thrown instanceof CompletionException e ? e.getCause() : thrown;
        if (cause != null && !(cause instanceof EtcdException)) {
            throw cluster.recordViolation(
                    new InvariantViolationError(
                            "a client received an unexpected error: " + cause, cause));
        }
    }
}
