package io.quorate.engine.node;

import io.quorate.engine.state.model.Member;

import java.util.List;

/**
 * An immutable snapshot of a member's status.
 *
 * @param clusterId the cluster ID, unsigned
 * @param memberId the member ID, unsigned
 * @param leader the ID of the leader, or 0 if none is known
 * @param term the Raft term
 * @param committedIndex the highest log index known to be committed
 * @param appliedIndex the highest log index that is visible to reads
 * @param learner whether this member is a learner
 * @param dbSize the size of the state store on disk, in bytes
 * @param dbSizeInUse the bytes of the state store that hold live data
 * @param clusterVersion such as {@code 3.7.0}; empty until the cluster has set one
 * @param members all members, sorted by unsigned ID
 */
public record NodeStatus(
        long clusterId,
        long memberId,
        long leader,
        long term,
        long committedIndex,
        long appliedIndex,
        boolean learner,
        long dbSize,
        long dbSizeInUse,
        String clusterVersion,
        List<Member> members) {}
