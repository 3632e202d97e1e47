package io.quorate.api.client;

import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.Member;
import io.quorate.api.proto.MemberAddRequest;
import io.quorate.api.proto.MemberAddResponse;
import io.quorate.api.proto.MemberListRequest;
import io.quorate.api.proto.MemberListResponse;
import io.quorate.api.proto.MemberPromoteRequest;
import io.quorate.api.proto.MemberPromoteResponse;
import io.quorate.api.proto.MemberRemoveRequest;
import io.quorate.api.proto.MemberRemoveResponse;
import io.quorate.api.proto.MemberUpdateRequest;
import io.quorate.api.proto.MemberUpdateResponse;

import java.util.ArrayList;
import java.util.List;

/**
 * Client for the Cluster service, which manages members. Thread-safe. See {@link Client} for
 * blocking and error handling.
 */
public final class ClusterClient {
    private final Client client;

    ClusterClient(Client client) {
        this.client = client;
    }

    /**
     * Lists the members.
     *
     * @param linearizable true to confirm the list with a quorum, false to return the local view of
     *     the responding member
     */
    public MemberListResponse list(boolean linearizable) {
        return client.call(
                ClusterGrpc.getMemberListMethod(),
                MemberListRequest.newBuilder().setLinearizable(linearizable).build());
    }

    /**
     * Adds a member.
     *
     * @param isLearner whether to add it as a non-voting learner
     */
    public MemberAddResponse add(List<String> peerUrls, boolean isLearner) {
        return client.call(
                ClusterGrpc.getMemberAddMethod(),
                MemberAddRequest.newBuilder()
                        .addAllPeerURLs(peerUrls)
                        .setIsLearner(isLearner)
                        .build());
    }

    /** Removes the member with the given ID. */
    public MemberRemoveResponse remove(long id) {
        return client.call(
                ClusterGrpc.getMemberRemoveMethod(),
                MemberRemoveRequest.newBuilder().setID(id).build());
    }

    /** Replaces the peer URLs of the member with the given ID. */
    public MemberUpdateResponse update(long id, List<String> peerUrls) {
        return client.call(
                ClusterGrpc.getMemberUpdateMethod(),
                MemberUpdateRequest.newBuilder().setID(id).addAllPeerURLs(peerUrls).build());
    }

    /** Promotes a learner to a voting member. */
    public MemberPromoteResponse promote(long id) {
        return client.call(
                ClusterGrpc.getMemberPromoteMethod(),
                MemberPromoteRequest.newBuilder().setID(id).build());
    }

    /** Replaces the client's endpoints with the client URLs of all started voting members. */
    public void syncEndpoints() {
        List<String> urls = new ArrayList<>();
        for (Member member : list(true).getMembersList()) {
            if (!member.getName().isEmpty() && !member.getIsLearner()) {
                urls.addAll(member.getClientURLsList());
            }
        }
        if (!urls.isEmpty()) {
            client.setEndpoints(urls);
        }
    }
}
