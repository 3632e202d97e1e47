package io.quorate.engine.node.membership;

import io.quorate.engine.state.model.Member;

import java.util.List;

/**
 * A cluster as one of its members describes it to a member that wants to join (RC-09, PE-01).
 *
 * @param clusterId unsigned
 * @param members all, the joining one included
 */
public record ExistingCluster(long clusterId, List<Member> members) {
    public ExistingCluster {
        members = List.copyOf(members);
    }
}
