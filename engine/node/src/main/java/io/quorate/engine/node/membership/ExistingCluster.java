package io.quorate.engine.node.membership;

import io.quorate.engine.state.model.Member;

import java.util.List;

/**
 * A running cluster, as one of its members describes it to a joining member.
 *
 * @param clusterId the cluster ID, unsigned
 * @param members all members, including the joining one
 * @param legacyLog whether the cluster is at protocol version 1, so that its log does not start at
 *     version 0
 */
public record ExistingCluster(long clusterId, List<Member> members, boolean legacyLog) {
    /** The header of a response to {@code GET /members} that gives the cluster protocol version. */
    public static final String PROTOCOL_HEADER = "X-Quorate-Protocol-Version";

    /** Describes a cluster that is not at protocol version 1. */
    public ExistingCluster(long clusterId, List<Member> members) {
        this(clusterId, members, false);
    }

    public ExistingCluster {
        members = List.copyOf(members);
    }
}
