package io.quorate.engine.node.lease;

import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.Histogram;
import io.quorate.api.metrics.MetricRegistry;

/** Lease metrics under etcd's names. Thread-safe. */
public final class LeaseMetrics {
    /** From one second to three months. */
    private static final double[] TTL_BUCKETS = Histogram.exponential(1, 2, 24);

    private final Counter granted;
    private final Counter revoked;
    private final Histogram ttlHistogram;
    final Counter renewed;
    final Counter expired;

    public LeaseMetrics(MetricRegistry registry) {
        granted =
                registry.counter(
                        "etcd_debugging_lease_granted_total",
                        "The total number of granted leases.");
        revoked =
                registry.counter(
                        "etcd_debugging_lease_revoked_total",
                        "The total number of revoked leases.");
        renewed =
                registry.counter(
                        "etcd_debugging_lease_renewed_total",
                        "The number of renewed leases seen by the leader.");
        expired =
                registry.counter(
                        "etcd_debugging_server_lease_expired_total",
                        "The total number of expired leases.");
        ttlHistogram =
                registry.histogram(
                        "etcd_debugging_lease_ttl_total",
                        "Bucketed histogram of lease TTLs.",
                        TTL_BUCKETS);
    }

    /** Records a grant with a TTL in seconds. */
    public void recordGrant(long ttl) {
        granted.increment();
        ttlHistogram.observe(ttl);
    }

    /** Records a revocation. */
    public void recordRevocation() {
        revoked.increment();
    }
}
