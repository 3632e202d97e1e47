package io.quorate.engine.node.membership;

import io.quorate.engine.state.model.Member;

import java.util.List;

/**
 * A running cluster, as one of its members describes it to a joining member.
 *
 * @param clusterId the cluster ID, unsigned
 * @param members all members, including the joining one
 */
public record ExistingCluster(long clusterId, List<Member> members) {
    public ExistingCluster {
        members = List.copyOf(members);
    }
}
