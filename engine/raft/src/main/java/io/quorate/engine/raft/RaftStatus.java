package io.quorate.engine.raft;

import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.HardState;

import java.util.Map;

/**
 * An immutable snapshot of a member's Raft state.
 *
 * @param id the member ID
 * @param hardState the hard state
 * @param softState the soft state
 * @param applied the last index reported as applied
 * @param conf the configuration
 * @param progress on the leader, the replication progress of each member, sorted by ID; otherwise
 *     empty
 * @param leadTransferee the target of the leadership transfer in progress, or 0
 */
public record RaftStatus(
        long id,
        HardState hardState,
        SoftState softState,
        long applied,
        ConfState conf,
        Map<Long, ProgressStatus> progress,
        long leadTransferee) {
    /**
     * The replication progress of one member, as seen by the leader.
     *
     * @param match the highest index known to match the leader's log
     * @param next the index of the next entry to send
     * @param state StateProbe, StateReplicate or StateSnapshot
     * @param recentActive whether the member has responded in the current check-quorum period
     * @param learner whether the member is a learner
     * @param paused whether replication to the member is paused
     * @param pendingSnapshot the index of the snapshot in flight, or 0
     * @param inflight the number of append messages in flight
     * @param inflightFull whether the in-flight window is full
     */
    public record ProgressStatus(
            long match,
            long next,
            String state,
            boolean recentActive,
            boolean learner,
            boolean paused,
            long pendingSnapshot,
            int inflight,
            boolean inflightFull) {}
}
