package io.quorate.engine.state.compat;

/**
 * The two settings that etcd consults when it applies a log entry. In a mixed cluster, they must be
 * the same on all members.
 *
 * @param minLeaseTtl the TTL in seconds to which shorter TTLs of new leases are raised
 * @param maxLearners the maximum number of learners
 */
public record EtcdApplySettings(long minLeaseTtl, int maxLearners) {
    /** The settings that result from etcd's default flags. */
    public static final EtcdApplySettings DEFAULT = new EtcdApplySettings(2, 1);
}
