package io.quorate.api.client;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.election.CampaignRequest;
import io.quorate.api.proto.election.CampaignResponse;
import io.quorate.api.proto.election.ElectionGrpc;
import io.quorate.api.proto.election.LeaderKey;
import io.quorate.api.proto.election.LeaderRequest;
import io.quorate.api.proto.election.LeaderResponse;
import io.quorate.api.proto.election.ProclaimRequest;
import io.quorate.api.proto.election.ProclaimResponse;
import io.quorate.api.proto.election.ResignRequest;
import io.quorate.api.proto.election.ResignResponse;

import java.time.Duration;

/**
 * Client for the server-side Election service. Thread-safe. See {@link Client} for blocking and
 * error handling.
 */
public final class ElectionClient {
    private final Client client;

    ElectionClient(Client client) {
        this.client = client;
    }

    /**
     * Campaigns in an election and blocks until this candidate is the leader. There is no timeout;
     * interrupt the thread to withdraw.
     *
     * @param name the name of the election
     * @param leaseId the ID of the lease whose expiry or revocation ends the leadership
     * @param value the value that observers see
     * @return a response with the leader key, which {@link #proclaim} and {@link #resign} require
     */
    public CampaignResponse campaign(ByteString name, long leaseId, ByteString value) {
        return client.callWithoutDeadline(
                ElectionGrpc.getCampaignMethod(),
                CampaignRequest.newBuilder()
                        .setName(name)
                        .setLease(leaseId)
                        .setValue(value)
                        .build());
    }

    /** Updates the leader's value without a new election. */
    public ProclaimResponse proclaim(LeaderKey leaderKey, ByteString value) {
        return client.call(
                ElectionGrpc.getProclaimMethod(),
                ProclaimRequest.newBuilder().setLeader(leaderKey).setValue(value).build(),
                RetryPolicy.NON_IDEMPOTENT);
    }

    /** Returns the current leader. */
    public LeaderResponse leader(ByteString name) {
        return client.call(
                ElectionGrpc.getLeaderMethod(),
                LeaderRequest.newBuilder().setName(name).build(),
                RetryPolicy.IDEMPOTENT);
    }

    /**
     * Streams the current leader and every later one. The stream is not resumed after a failure.
     */
    public ResponseStream<LeaderResponse> observe(ByteString name) {
        return client.stream(
                ElectionGrpc.getObserveMethod(),
                LeaderRequest.newBuilder().setName(name).build(),
                Duration.ZERO);
    }

    /** Gives up leadership, so that the next candidate is elected. */
    public ResignResponse resign(LeaderKey leaderKey) {
        return client.call(
                ElectionGrpc.getResignMethod(),
                ResignRequest.newBuilder().setLeader(leaderKey).build(),
                RetryPolicy.NON_IDEMPOTENT);
    }
}
