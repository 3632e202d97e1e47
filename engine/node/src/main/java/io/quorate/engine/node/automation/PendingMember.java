package io.quorate.engine.node.automation;

import io.quorate.engine.node.membership.MemberIds;
import io.quorate.engine.state.model.Member;

import java.util.List;

/**
 * A process that has no usable data, and waits to found or join a cluster.
 *
 * @param nonce random, and never used again once the process has become a member. No two data
 *     directories therefore get the same member ID
 */
public record PendingMember(String name, String peerUrl, long nonce) {
    /** Returns the ID under which a running cluster admits this pending member. */
    long joiningId() {
        return MemberIds.memberId(List.of(peerUrl), Long.toHexString(nonce));
    }

    Member asLearner() {
        return new Member(joiningId(), "", List.of(peerUrl), List.of(), true);
    }
}
