package io.quorate.engine.node.lease;

import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.Histogram;
import io.quorate.api.metrics.MetricRegistry;

/** Leases as a member counts them, under etcd's names (ME-32). Any thread. */
public final class LeaseMetrics {
    /** A second to three months. */
    private static final double[] TTL_BUCKETS = Histogram.exponential(1, 2, 24);

    private final Counter granted;
    private final Counter revoked;
    private final Histogram ttls;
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
        ttls =
                registry.histogram(
                        "etcd_debugging_lease_ttl_total",
                        "Bucketed histogram of lease TTLs.",
                        TTL_BUCKETS);
    }

    /** A lease of so many seconds was granted. */
    public void granted(long ttl) {
        granted.increment();
        ttls.observe(ttl);
    }

    /** A lease was revoked. */
    public void revoked() {
        revoked.increment();
    }
}
