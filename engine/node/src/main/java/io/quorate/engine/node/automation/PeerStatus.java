package io.quorate.engine.node.automation;

import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.state.model.Member;

import java.util.List;
import java.util.Optional;

/** What a process with automatic membership tells its peers about itself. Immutable. */
public sealed interface PeerStatus {
    /** Returns the peer URL of the process. */
    String peerUrl();

    /**
     * A process that runs no member.
     *
     * @param empty whether its volume holds no member's data, not even unusable data, apart from
     *     what the requested restore replaces
     * @param restoreId the ID of the restore in its desired membership, or 0
     * @param proposal the cluster that it agrees to found, if any
     */
    record Waiting(Candidate candidate, boolean empty, long restoreId, Optional<Formation> proposal)
            implements PeerStatus {
        @Override
        public String peerUrl() {
            return candidate.peerUrl();
        }
    }

    /**
     * A running member.
     *
     * @param cluster its cluster, with the members that it has applied
     * @param leader whether it is the leader
     * @param appliedIndex its applied index once it has caught up after its start, and 0 before
     * @param desiredSize the size that it has last read; 0 if that failed
     * @param origin empty if its data predates automatic membership
     * @param askerRemoved whether the ID with which the status was requested has been removed
     */
    record Running(
            String peerUrl,
            long memberId,
            ExistingCluster cluster,
            boolean leader,
            long appliedIndex,
            int desiredSize,
            Optional<Origin> origin,
            boolean askerRemoved)
            implements PeerStatus {

        long clusterId() {
            return cluster.clusterId();
        }

        boolean isReady() {
            return appliedIndex > 0;
        }

        long restoreId() {
            return origin.map(Origin::restoreId).orElse(0L);
        }

        /** Returns the origin of this member if the candidate is a founder of its cluster. */
        Optional<Origin.Founded> foundedWith(Candidate candidate) {
            return origin.orElse(null) instanceof Origin.Founded founded
                            && founded.formation().founders().contains(candidate)
                    ? Optional.of(founded)
                    : Optional.empty();
        }

        List<Long> memberIds() {
            return cluster.members().stream().map(Member::id).toList();
        }

        boolean lists(long id) {
            return memberIds().contains(id);
        }
    }
}
