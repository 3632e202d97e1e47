package io.quorate.api.client;

import com.google.protobuf.ByteString;

import io.quorate.api.client.call.Calls;
import io.quorate.api.client.lock.SessionlessLocks;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.proto.election.CampaignResponse;
import io.quorate.api.proto.election.ElectionGrpc;
import io.quorate.api.proto.election.LeaderKey;
import io.quorate.api.proto.election.LeaderRequest;
import io.quorate.api.proto.election.LeaderResponse;
import io.quorate.api.proto.election.ProclaimRequest;
import io.quorate.api.proto.election.ProclaimResponse;
import io.quorate.api.proto.election.ResignResponse;

/**
 * Elections on leases that the caller manages; {@link Client#election} is simpler. They use the
 * keys of etcd's Election service. Thread-safe. See {@link Client} for blocking and error handling.
 */
public final class ElectionClient {
    private final RpcClient rpc;
    private final SessionlessLocks locks;

    ElectionClient(RpcClient rpc, SessionlessLocks locks) {
        this.rpc = rpc;
        this.locks = locks;
    }

    /**
     * Campaigns in an election and blocks until this candidate is the leader. It waits, fails and
     * withdraws like {@link LockClient#lock}.
     *
     * @param name the name of the election
     * @param leaseId the ID of the lease whose expiry or revocation ends the leadership
     * @param value the value that observers see
     * @return a response with the leader key, which {@link #proclaim} and {@link #resign} require
     */
    public CampaignResponse campaign(ByteString name, long leaseId, ByteString value) {
        return locks.campaign(name, leaseId, value);
    }

    /** Updates the leader's value without a new election. */
    public ProclaimResponse proclaim(LeaderKey leaderKey, ByteString value) {
        return Calls.execute(
                rpc,
                ElectionGrpc.getProclaimMethod(),
                ProclaimRequest.newBuilder().setLeader(leaderKey).setValue(value).build());
    }

    /** Returns the current leader. */
    public LeaderResponse leader(ByteString name) {
        return Calls.execute(
                rpc,
                ElectionGrpc.getLeaderMethod(),
                LeaderRequest.newBuilder().setName(name).build());
    }

    /**
     * Streams the current leader and every later one, with each value that it proclaims. The stream
     * resumes and fails like a {@link Watch}. After a compaction, it continues with the current
     * leader.
     */
    public ResponseStream<LeaderResponse> observe(ByteString name) {
        return new LeaderStream(rpc, name);
    }

    /**
     * Gives up leadership, so that the next candidate is elected. Like {@link LockClient#unlock},
     * it ignores interrupts. It does nothing if that leadership has already ended.
     */
    public ResignResponse resign(LeaderKey leaderKey) {
        if (leaderKey.getRev() <= 0) {
            throw new IllegalArgumentException("use the leader key that campaign returned");
        }
        return ResignResponse.newBuilder()
                .setHeader(locks.release(leaderKey.getKey(), leaderKey.getRev()))
                .build();
    }
}
