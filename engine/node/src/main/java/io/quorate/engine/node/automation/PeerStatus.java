package io.quorate.engine.node.automation;

import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.engine.state.model.Member;

import java.util.List;
import java.util.Optional;

/** What a process with automatic membership tells its peers about itself. Immutable. */
public sealed interface PeerStatus {
    /** Returns the peer URL of the process. */
    String peerUrl();

    /** Returns the pending restore that the process has checked and accepts, if any. */
    Optional<RestorePlan> restorePlan();

    /**
     * A restore request, as one process understands it.
     *
     * @param request its ID and target, in a form that is only compared
     * @param history the ID of the backup history that it denotes
     */
    record RestorePlan(String request, String history) {}

    /**
     * The Raft state of a member, from which a restarted peer learns what it may have forgotten.
     *
     * @param unconfirmedCopy whether its volume is a copy that has not caught up yet
     * @param stalledAt its last applied entry, if its storage is stalled or its disk is full
     */
    record LogState(
            long term, EntryId lastEntry, boolean unconfirmedCopy, Optional<EntryId> stalledAt) {
        /** Creates the state of a member whose storage works. */
        public LogState(long term, EntryId lastEntry, boolean unconfirmedCopy) {
            this(term, lastEntry, unconfirmedCopy, Optional.empty());
        }
    }

    /**
     * A process that runs no member.
     *
     * @param empty whether its volume holds no member's data, not even unusable data, apart from
     *     what the requested restore replaces
     * @param restoreId the ID of the restore in its desired membership, or 0
     * @param proposal the cluster that it agrees to found, if any
     */
    record Waiting(
            PendingMember pendingMember,
            boolean empty,
            long restoreId,
            Optional<Formation> proposal,
            Optional<RestorePlan> restorePlan)
            implements PeerStatus {
        @Override
        public String peerUrl() {
            return pendingMember.peerUrl();
        }
    }

    /**
     * A running member.
     *
     * @param cluster its cluster, with the members that it has applied
     * @param leader whether it is the leader
     * @param appliedIndex its applied index once it has caught up after its start, and 0 before
     * @param desiredSize the size that it has last read; 0 if that failed
     * @param origin empty if its data has not been adopted yet
     * @param askerRemoved whether the ID with which the status was requested has been removed
     * @param askerConnected whether its transport is connected to a member with that ID
     */
    record Running(
            String peerUrl,
            long memberId,
            ExistingCluster cluster,
            boolean leader,
            long appliedIndex,
            int desiredSize,
            Optional<Origin> origin,
            boolean askerRemoved,
            boolean askerConnected,
            LogState log,
            Optional<RestorePlan> restorePlan)
            implements PeerStatus {

        long clusterId() {
            return cluster.clusterId();
        }

        boolean isReady() {
            return appliedIndex > 0;
        }

        /** Returns whether this process has read a desired size below the given one. */
        public boolean desiresFewerThan(int size) {
            return desiredSize != 0 && desiredSize < size;
        }

        long restoreId() {
            return origin.map(Origin::restoreId).orElse(0L);
        }

        /** Returns the origin of this member if the pending member is a founder of its cluster. */
        Optional<Origin.Founded> foundedWith(PendingMember pendingMember) {
            return origin.orElse(null) instanceof Origin.Founded founded
                            && founded.formation().founders().contains(pendingMember)
                    ? Optional.of(founded)
                    : Optional.empty();
        }

        List<Long> memberIds() {
            return cluster.members().stream().map(Member::id).toList();
        }

        Optional<Member> member(long id) {
            return cluster.members().stream().filter(member -> member.id() == id).findAny();
        }

        /** Returns whether its member list has a member at a URL. */
        boolean listsAt(long id, String url) {
            return member(id).filter(member -> member.peerUrls().contains(url)).isPresent();
        }

        boolean lists(long id) {
            return memberIds().contains(id);
        }
    }
}
