package io.quorate.engine.node;

import com.google.protobuf.ByteString;

import io.quorate.engine.node.lease.LeaseManager;
import io.quorate.engine.node.membership.IdentityGate;
import io.quorate.engine.node.membership.LearnerPromoter;
import io.quorate.engine.node.peer.LeaseTimeToLive;
import io.quorate.engine.node.peer.PeerClient;
import io.quorate.engine.node.peer.TransportPeerClient;
import io.quorate.engine.state.command.Command;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Serves the requests that other members forward to the leader through their {@link PeerClient},
 * which documents the results. The requests that only read a member's status use {@link Cluster}
 * and {@link Maintenance}. Thread-safe.
 *
 * <p>A lease request fails with NOT_LEADER if this member is not the leader or loses leadership,
 * and with TIMEOUT after an election timeout, so that a follower does not wait for a deposed
 * leader.
 */
public final class PeerService implements TransportPeerClient.Service {
    private final IdentityGate identityGate;
    private final LeaseManager leases;
    private final LearnerPromoter promoter;

    PeerService(IdentityGate identityGate, LeaseManager leases, LearnerPromoter promoter) {
        this.identityGate = identityGate;
        this.leases = leases;
        this.promoter = promoter;
    }

    /** Serves {@link PeerClient#renew}. */
    public CompletableFuture<Long> renew(long leaseId) {
        return leases.renewAsLeader(leaseId);
    }

    /** Serves {@link PeerClient#renewAll}. Fails with OVERLOADED if too many are pending. */
    @Override
    public CompletableFuture<long[]> renewAll(long[] leaseIds) {
        return leases.renewAllAsLeader(leaseIds);
    }

    /** Serves {@link PeerClient#timeToLive}. */
    @Override
    public CompletableFuture<Optional<LeaseTimeToLive>> timeToLive(long leaseId) {
        return leases.timeToLiveAsLeader(leaseId);
    }

    /**
     * Serves {@link PeerClient#promote}. The caller must have verified the token, which is passed
     * on if this member is not the leader.
     */
    public CompletableFuture<Void> promote(long learnerId, String token) {
        return promoter.promote(new Command.MemberPromote(learnerId), token).thenAccept(_ -> {});
    }

    /** Serves {@link PeerClient#checkPromotion}. Fails with NOT_LEADER on other members. */
    @Override
    public CompletableFuture<Void> checkPromotion(long learnerId) {
        return promoter.checkPromotable(new Command.MemberPromote(learnerId));
    }

    /** Tests whether the encoded identity in a request is that of another cluster (ADR 41). */
    public boolean isOtherCluster(ByteString clusterIdentity) {
        try {
            return identityGate.conflictsWith(clusterIdentity);
        } catch (IllegalArgumentException malformed) {
            return true;
        }
    }
}
