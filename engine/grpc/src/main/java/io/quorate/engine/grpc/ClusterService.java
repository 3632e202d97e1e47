package io.quorate.engine.grpc;

import io.grpc.stub.StreamObserver;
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
import io.quorate.api.text.BadValue;
import io.quorate.engine.node.MemberIds;
import io.quorate.engine.node.Node;
import io.quorate.engine.state.Command;
import io.quorate.engine.state.EtcdError;
import io.quorate.engine.state.RequestChecks;

import java.time.InstantSource;
import java.util.List;

/** The members (CL-*). */
final class ClusterService extends ClusterGrpc.ClusterImplBase {
    /** Headers of this service tell no revision: the members do not depend on the keys (CL-12). */
    private static final long NO_REVISION = 0;

    private final Node node;
    private final Callers callers;
    private final Answers answers;
    private final InstantSource clock;

    /**
     * @param clock makes the ids of new members differ from those of old ones with the same URLs
     */
    ClusterService(Node node, Callers callers, Answers answers, InstantSource clock) {
        this.node = node;
        this.callers = callers;
        this.answers = answers;
        this.clock = clock;
    }

    /** Adds a member, also as a learner (CL-01 to CL-06). */
    @Override
    public void memberAdd(MemberAddRequest request, StreamObserver<MemberAddResponse> observer) {
        Unary.answer(
                observer,
                () -> {
                    List<String> urls = urls(request.getPeerURLsList());
                    long id = MemberIds.joiningMember(urls, clock.instant().getEpochSecond());
                    var added =
                            new io.quorate.engine.state.Member(
                                    id, "", urls, List.of(), request.getIsLearner());
                    callers.requireRootToPropose();
                    node.reconfigure(new Command.MemberAdd(added)).join();
                    return MemberAddResponse.newBuilder()
                            .setHeader(header())
                            .setMember(member(added))
                            .addAllMembers(members())
                            .build();
                });
    }

    /** Removes a member (CL-07). */
    @Override
    public void memberRemove(
            MemberRemoveRequest request, StreamObserver<MemberRemoveResponse> observer) {
        Unary.answer(
                observer,
                () -> {
                    callers.requireRootToPropose();
                    node.reconfigure(new Command.MemberRemove(request.getID())).join();
                    return MemberRemoveResponse.newBuilder()
                            .setHeader(header())
                            .addAllMembers(members())
                            .build();
                });
    }

    /** Gives a member other peer URLs (CL-08). */
    @Override
    public void memberUpdate(
            MemberUpdateRequest request, StreamObserver<MemberUpdateResponse> observer) {
        Unary.answer(
                observer,
                () -> {
                    List<String> urls = urls(request.getPeerURLsList());
                    callers.requireRootToPropose();
                    node.reconfigure(new Command.MemberUpdate(request.getID(), urls)).join();
                    return MemberUpdateResponse.newBuilder()
                            .setHeader(header())
                            .addAllMembers(members())
                            .build();
                });
    }

    /** Makes a learner a voter, when it has nearly all of the leader's log (CL-10, CL-11). */
    @Override
    public void memberPromote(
            MemberPromoteRequest request, StreamObserver<MemberPromoteResponse> observer) {
        Unary.answer(
                observer,
                () -> {
                    callers.requireRootToPropose();
                    node.reconfigure(new Command.MemberPromote(request.getID()), callers.token())
                            .join();
                    return MemberPromoteResponse.newBuilder()
                            .setHeader(header())
                            .addAllMembers(members())
                            .build();
                });
    }

    /** Lists the members; one that has not started has no name yet (CL-09, CL-14). */
    @Override
    public void memberList(MemberListRequest request, StreamObserver<MemberListResponse> observer) {
        Unary.answer(
                observer,
                () -> {
                    if (request.getLinearizable()) {
                        node.linearizablePoint().join();
                    }
                    callers.requireUser();
                    return MemberListResponse.newBuilder()
                            .setHeader(header())
                            .addAllMembers(members())
                            .build();
                });
    }

    private ResponseHeader header() {
        return answers.header(NO_REVISION);
    }

    private List<Member> members() {
        return node.state().members().stream().map(ClusterService::member).toList();
    }

    /** The URLs in ascending order, as etcd keeps them (CL-02). */
    private static List<String> urls(List<String> given) {
        try {
            return RequestChecks.peerUrls(given);
        } catch (BadValue e) {
            throw EtcdError.BAD_MEMBER_URLS.exception();
        }
    }

    private static Member member(io.quorate.engine.state.Member member) {
        return Member.newBuilder()
                .setID(member.id())
                .setName(member.name())
                .addAllPeerURLs(member.peerUrls())
                .addAllClientURLs(member.clientUrls())
                .setIsLearner(member.learner())
                .build();
    }
}
