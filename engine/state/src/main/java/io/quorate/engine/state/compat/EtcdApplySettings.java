package io.quorate.engine.state.compat;

/**
 * Says that members of etcd's own may apply the same log. Etcd consults two of its settings when it
 * applies an entry, so they must be the same on all members.
 *
 * @param minLeaseTtl seconds to which the TTL of a new lease is raised
 * @param maxLearners learners beyond which another one is refused
 */
public record EtcdApplySettings(long minLeaseTtl, int maxLearners) {}
