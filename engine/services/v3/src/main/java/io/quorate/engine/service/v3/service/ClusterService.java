package io.quorate.engine.service.v3.service;

import io.grpc.stub.StreamObserver;
import io.quorate.api.common.InvalidValueException;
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
import io.quorate.api.proto.ResponseHeader;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.membership.MemberIds;
import io.quorate.engine.service.v3.convert.Responses;
import io.quorate.engine.service.v3.interceptor.AuthInterceptor;
import io.quorate.engine.service.v3.tracing.CallTrace;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.RequestValidator;
import io.quorate.engine.state.model.EtcdError;

import java.time.InstantSource;
import java.util.List;

/** The Cluster service, which lists and reconfigures the members. */
public final class ClusterService extends ClusterGrpc.ClusterImplBase {
    /**
     * Response headers of this service have no revision, because membership is independent of the
     * key space.
     */
    private static final long NO_REVISION = 0;

    private final Node node;
    private final AuthInterceptor authenticator;
    private final Responses responses;
    private final InstantSource clock;

    /**
     * Creates the service.
     *
     * @param clock makes the ID of a new member differ from that of an earlier member with the same
     *     URLs
     */
    public ClusterService(
            Node node, AuthInterceptor authenticator, Responses responses, InstantSource clock) {
        this.node = node;
        this.authenticator = authenticator;
        this.responses = responses;
        this.clock = clock;
    }

    /** Adds a voting member or a learner. */
    @Override
    public void memberAdd(MemberAddRequest request, StreamObserver<MemberAddResponse> observer) {
        UnaryCalls.respond(
                observer,
                () -> {
                    List<String> urls = validatedUrls(request.getPeerURLsList());
                    long id = MemberIds.joiningMemberId(urls, clock.instant().getEpochSecond());
                    var newMember =
                            new io.quorate.engine.state.model.Member(
                                    id, "", urls, List.of(), request.getIsLearner());
                    authenticator.requireRootToPropose();
                    node.reconfigure(new Command.MemberAdd(newMember)).join();
                    return MemberAddResponse.newBuilder()
                            .setHeader(header())
                            .setMember(toProto(newMember))
                            .addAllMembers(members())
                            .build();
                });
    }

    /** Removes a member. */
    @Override
    public void memberRemove(
            MemberRemoveRequest request, StreamObserver<MemberRemoveResponse> observer) {
        UnaryCalls.respond(
                observer,
                () -> {
                    authenticator.requireRootToPropose();
                    node.reconfigure(new Command.MemberRemove(request.getID())).join();
                    return MemberRemoveResponse.newBuilder()
                            .setHeader(header())
                            .addAllMembers(members())
                            .build();
                });
    }

    /** Changes the peer URLs of a member. */
    @Override
    public void memberUpdate(
            MemberUpdateRequest request, StreamObserver<MemberUpdateResponse> observer) {
        UnaryCalls.respond(
                observer,
                () -> {
                    List<String> urls = validatedUrls(request.getPeerURLsList());
                    authenticator.requireRootToPropose();
                    node.reconfigure(new Command.MemberUpdate(request.getID(), urls)).join();
                    return MemberUpdateResponse.newBuilder()
                            .setHeader(header())
                            .addAllMembers(members())
                            .build();
                });
    }

    /** Promotes a learner that has nearly caught up with the leader's log. */
    @Override
    public void memberPromote(
            MemberPromoteRequest request, StreamObserver<MemberPromoteResponse> observer) {
        UnaryCalls.respond(
                observer,
                () -> {
                    authenticator.requireRootToPropose();
                    node.reconfigure(
                                    new Command.MemberPromote(request.getID()),
                                    authenticator.token())
                            .join();
                    return MemberPromoteResponse.newBuilder()
                            .setHeader(header())
                            .addAllMembers(members())
                            .build();
                });
    }

    /** Lists the members. A member that has not started yet has an empty name. */
    @Override
    public void memberList(MemberListRequest request, StreamObserver<MemberListResponse> observer) {
        UnaryCalls.respond(
                observer,
                () -> {
                    if (request.getLinearizable()) {
                        CallTrace.awaitReadBarrier(node);
                    }
                    authenticator.requireUser();
                    return MemberListResponse.newBuilder()
                            .setHeader(header())
                            .addAllMembers(members())
                            .build();
                });
    }

    private ResponseHeader header() {
        return responses.header(NO_REVISION);
    }

    private List<Member> members() {
        return node.state().membership().members().stream().map(ClusterService::toProto).toList();
    }

    /** Validates peer URLs and sorts them, as etcd does. */
    private static List<String> validatedUrls(List<String> peerUrls) {
        try {
            return RequestValidator.parsePeerUrls(peerUrls);
        } catch (InvalidValueException e) {
            throw EtcdError.BAD_MEMBER_URLS.exception();
        }
    }

    private static Member toProto(io.quorate.engine.state.model.Member member) {
        return Member.newBuilder()
                .setID(member.id())
                .setName(member.name())
                .addAllPeerURLs(member.peerUrls())
                .addAllClientURLs(member.clientUrls())
                .setIsLearner(member.learner())
                .build();
    }
}
