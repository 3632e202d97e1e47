package io.quorate.engine.service.peer;

import io.grpc.Attributes;
import io.helidon.http.Header;
import io.helidon.http.HeaderNames;
import io.helidon.http.HeaderValues;
import io.helidon.http.Method;
import io.helidon.http.Status;
import io.helidon.webserver.http.HttpRules;
import io.helidon.webserver.http.HttpService;
import io.helidon.webserver.http.ServerRequest;
import io.helidon.webserver.http.ServerResponse;
import io.quorate.api.http.server.filter.PlainResponses;
import io.quorate.engine.node.Cluster;
import io.quorate.engine.node.PeerService;
import io.quorate.engine.service.pipeline.Access;
import io.quorate.engine.service.pipeline.Credentials;
import io.quorate.engine.service.pipeline.Pipeline;
import io.quorate.engine.state.membership.MemberJson;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletionException;

/**
 * The peer endpoints for listing members and for promoting a learner, which only the leader can
 * validate. While auth is enabled, a promotion requires a token with the root role, as on the
 * client URLs, because peer URLs may be reachable by non-members.
 */
final class MembersEndpoints implements HttpService {
    static final String LIST_PATH = "/members";
    static final String PROMOTE_PATH = "/members/promote/";

    private static final String BEARER_PREFIX = "Bearer ";
    private static final Header ALLOW_POST = HeaderValues.createCached(HeaderNames.ALLOW, "POST");

    private final Cluster cluster;
    private final PeerService service;
    private final Pipeline pipeline;

    MembersEndpoints(Cluster cluster, PeerService service, Pipeline pipeline) {
        this.service = service;
        this.cluster = cluster;
        this.pipeline = pipeline;
    }

    @Override
    public void routing(HttpRules rules) {
        rules.any(LIST_PATH, PlainResponses.allowOnlyGet(this::listMembers));
        rules.any(PROMOTE_PATH + "{id}", this::promote);
    }

    private void listMembers(ServerRequest request, ServerResponse response) {
        response.header(PeerHeaders.clusterId(cluster));
        response.header(PeerHeaders.PROTOCOL_VERSION, Integer.toString(cluster.protocolVersion()));
        sendMembers(request, response);
    }

    private void promote(ServerRequest request, ServerResponse response) {
        if (!request.prologue().method().equals(Method.POST)) {
            response.header(ALLOW_POST);
            PlainResponses.sendError(
                    request, response, Status.METHOD_NOT_ALLOWED_405, "Method Not Allowed");
            return;
        }
        response.header(PeerHeaders.clusterId(cluster));
        try {
            requireRoot(request);
        } catch (EtcdException | CompletionException e) {
            // Reveal nothing about users to an unauthorized caller.
            response.status(Status.INTERNAL_SERVER_ERROR_500);
            response.header(PlainResponses.APPLICATION_JSON);
            PlainResponses.send(request, response, "{\"message\":\"Internal Server Error\"}");
            return;
        }
        String id = request.path().pathParameters().get("id");
        try {
            service.promote(Long.parseUnsignedLong(id), authToken(request)).join();
            sendMembers(request, response);
        } catch (NumberFormatException e) {
            PlainResponses.sendError(
                    request,
                    response,
                    Status.NOT_FOUND_404,
                    "member " + id + " not found in cluster");
        } catch (CompletionException e) {
            if (!(e.getCause() instanceof EtcdException etcdException)) throw e;
            sendError(request, response, etcdException.error());
        }
    }

    private void requireRoot(ServerRequest request) {
        pipeline.begin(Attributes.EMPTY, Credentials.ofToken(authToken(request)))
                .require(Access.ROOT_LINEARIZABLE);
    }

    /** Returns the token of a request, or an empty string. */
    private static String authToken(ServerRequest request) {
        String token = request.headers().first(HeaderNames.AUTHORIZATION).orElse("");
        return token.regionMatches(true, 0, BEARER_PREFIX, 0, BEARER_PREFIX.length())
                ? token.substring(BEARER_PREFIX.length())
                : token;
    }

    private static void sendError(ServerRequest request, ServerResponse response, EtcdError error) {
        Status status =
                switch (error) {
                    case MEMBER_NOT_FOUND -> Status.NOT_FOUND_404;
                    case MEMBER_NOT_LEARNER, LEARNER_NOT_READY -> Status.PRECONDITION_FAILED_412;
                    default -> Status.INTERNAL_SERVER_ERROR_500;
                };
        PlainResponses.sendError(request, response, status, errorBody(error));
    }

    /** Returns etcd's response body for an error, which is not always what clients get. */
    static String errorBody(EtcdError error) {
        return switch (error) {
            case MEMBER_NOT_FOUND -> "membership: ID not found";
            case MEMBER_NOT_LEARNER -> "membership: can only promote a learner member";
            default -> error.message();
        };
    }

    private void sendMembers(ServerRequest request, ServerResponse response) {
        response.header(PlainResponses.APPLICATION_JSON);
        byte[] membersJson = MemberJson.writeList(cluster.membership().members());
        PlainResponses.send(
                request, response, new String(membersJson, StandardCharsets.UTF_8) + "\n");
    }
}
