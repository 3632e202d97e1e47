package io.quorate.engine.service.v3.service;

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
import io.quorate.engine.node.Cluster;
import io.quorate.engine.node.membership.MemberIds;
import io.quorate.engine.service.pipeline.Access;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.service.v3.convert.Responses;
import io.quorate.engine.service.v3.rpc.Route;
import io.quorate.engine.service.v3.rpc.Rpc;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.RequestValidator;
import io.quorate.engine.state.model.EtcdError;

import java.time.InstantSource;
import java.util.List;

/** The Cluster service, which lists and reconfigures the members. */
public final class ClusterService {
    /**
     * Response headers of this service have no revision, because membership is independent of the
     * key space.
     */
    private static final long NO_REVISION = 0;

    private final Cluster cluster;
    private final Responses responses;
    private final InstantSource clock;

    /**
     * Creates the service.
     *
     * @param clock makes the ID of a new member differ from that of an earlier member with the same
     *     URLs
     */
    public ClusterService(Cluster cluster, Responses responses, InstantSource clock) {
        this.cluster = cluster;
        this.responses = responses;
        this.clock = clock;
    }

    /** Returns the methods of this service. */
    public List<Route<?, ?>> routes() {
        return List.of(
                Rpc.of(ClusterGrpc.getMemberAddMethod())
                        .access(Access.ROOT_LINEARIZABLE)
                        .auditResponse((response, targets) ->
                                targets.addMember(response.getMember().getID()))
                        .unary(this::validateAdd, this::add),
                Rpc.of(ClusterGrpc.getMemberRemoveMethod())
                        .access(Access.ROOT_LINEARIZABLE)
                        .audit((request, targets) -> targets.addMember(request.getID()))
                        .unary(this::remove),
                Rpc.of(ClusterGrpc.getMemberUpdateMethod())
                        .access(Access.ROOT_LINEARIZABLE)
                        .audit((request, targets) -> targets.addMember(request.getID()))
                        .unary(ClusterService::validateUpdate, this::update),
                Rpc.of(ClusterGrpc.getMemberPromoteMethod())
                        .access(Access.ROOT_LINEARIZABLE)
                        .audit((request, targets) -> targets.addMember(request.getID()))
                        .unary(this::promote),
                Rpc.of(ClusterGrpc.getMemberListMethod())
                        .access(Access.CHECKED_BY_HANDLER)
                        .readOnly()
                        .unary(this::list));
    }

    private Command.MemberAdd validateAdd(MemberAddRequest request) {
        List<String> urls = validatedUrls(request.getPeerURLsList());
        long id = MemberIds.joiningMemberId(urls, clock.instant().getEpochSecond());
        return new Command.MemberAdd(
                new io.quorate.engine.state.model.Member(
                        id, "", urls, List.of(), request.getIsLearner()));
    }

    /** Adds a voting member or a learner. */
    private MemberAddResponse add(Command.MemberAdd add, RequestContext context) {
        cluster.reconfigure(add).join();
        return MemberAddResponse.newBuilder()
                .setHeader(header())
                .setMember(toProto(add.member()))
                .addAllMembers(members())
                .build();
    }

    private MemberRemoveResponse remove(MemberRemoveRequest request, RequestContext context) {
        cluster.reconfigure(new Command.MemberRemove(request.getID())).join();
        return MemberRemoveResponse.newBuilder()
                .setHeader(header())
                .addAllMembers(members())
                .build();
    }

    private static Command.MemberUpdate validateUpdate(MemberUpdateRequest request) {
        return new Command.MemberUpdate(request.getID(), validatedUrls(request.getPeerURLsList()));
    }

    /** Changes the peer URLs of a member. */
    private MemberUpdateResponse update(Command.MemberUpdate update, RequestContext context) {
        cluster.reconfigure(update).join();
        return MemberUpdateResponse.newBuilder()
                .setHeader(header())
                .addAllMembers(members())
                .build();
    }

    /** Promotes a learner that has nearly caught up with the leader's log. */
    private MemberPromoteResponse promote(MemberPromoteRequest request, RequestContext context) {
        cluster.reconfigure(new Command.MemberPromote(request.getID()), context.token()).join();
        return MemberPromoteResponse.newBuilder()
                .setHeader(header())
                .addAllMembers(members())
                .build();
    }

    /** Lists the members. A member that has not started yet has an empty name. */
    private MemberListResponse list(MemberListRequest request, RequestContext context) {
        if (request.getLinearizable()) context.awaitReadIndex();
        context.require(Access.USER);
        return MemberListResponse.newBuilder().setHeader(header()).addAllMembers(members()).build();
    }

    private ResponseHeader header() {
        return responses.header(NO_REVISION);
    }

    private List<Member> members() {
        return cluster.membership().members().stream().map(ClusterService::toProto).toList();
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
