package io.quorate.engine.node.lease;

import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.Histogram;
import io.quorate.api.metrics.MetricRegistry;

/** Lease metrics under etcd's names. Thread-safe. */
public final class LeaseMetrics {
    /** From one second to three months. */
    private static final double[] TTL_BUCKETS = Histogram.exponentialBuckets(1, 2, 24);

    private final Counter grantedCounter;
    private final Counter revokedCounter;
    private final Histogram ttlHistogram;
    final Counter renewedCounter;
    final Counter expiredCounter;

    public LeaseMetrics(MetricRegistry registry) {
        grantedCounter =
                registry.counter(
                        "etcd_debugging_lease_granted_total",
                        "The total number of granted leases.");
        revokedCounter =
                registry.counter(
                        "etcd_debugging_lease_revoked_total",
                        "The total number of revoked leases.");
        renewedCounter =
                registry.counter(
                        "etcd_debugging_lease_renewed_total",
                        "The number of renewed leases seen by the leader.");
        expiredCounter =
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
        grantedCounter.increment();
        ttlHistogram.observe(ttl);
    }

    /** Records a revocation. */
    public void recordRevocation() {
        revokedCounter.increment();
    }
}
