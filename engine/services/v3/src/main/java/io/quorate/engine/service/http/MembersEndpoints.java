package io.quorate.engine.service.http;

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
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.service.pipeline.Access;
import io.quorate.engine.service.pipeline.Credentials;
import io.quorate.engine.service.pipeline.Pipeline;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.membership.MemberJson;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.LongFunction;

/**
 * The peer endpoints for listing members and for promoting a learner, which only the leader can
 * validate. While auth is enabled, a promotion requires a token with the root role, as on the
 * client URLs, because peer URLs may be reachable by non-members.
 */
final class MembersEndpoints implements HttpService {
    private static final String PROMOTE_PATH = "/members/promote/";
    private static final String BEARER_PREFIX = "Bearer ";
    private static final Header ALLOW_POST = HeaderValues.createCached(HeaderNames.ALLOW, "POST");

    private final Cluster cluster;
    private final Pipeline pipeline;

    MembersEndpoints(Cluster cluster, Pipeline pipeline) {
        this.cluster = cluster;
        this.pipeline = pipeline;
    }

    @Override
    public void routing(HttpRules rules) {
        rules.any("/members", PlainResponses.allowOnlyGet(this::listMembers));
        rules.any(PROMOTE_PATH + "{id}", this::promote);
        rules.post("/members/promotable/{id}", this::checkPromotion);
    }

    private void listMembers(ServerRequest request, ServerResponse response) {
        response.header(ClusterIdHeader.of(cluster));
        response.header(
                ExistingCluster.PROTOCOL_HEADER, Integer.toString(cluster.protocolVersion()));
        sendMembers(request, response);
    }

    private void promote(ServerRequest request, ServerResponse response) {
        if (!request.prologue().method().equals(Method.POST)) {
            response.header(ALLOW_POST);
            PlainResponses.sendError(
                    request, response, Status.METHOD_NOT_ALLOWED_405, "Method Not Allowed");
            return;
        }
        response.header(ClusterIdHeader.of(cluster));
        try {
            requireRoot(request);
        } catch (EtcdException | CompletionException e) {
            // Reveal nothing about users to an unauthorized caller.
            response.status(Status.INTERNAL_SERVER_ERROR_500);
            response.header(PlainResponses.APPLICATION_JSON);
            PlainResponses.send(request, response, "{\"message\":\"Internal Server Error\"}");
            return;
        }
        runAndSendMembers(
                request,
                response,
                id -> cluster.reconfigure(new Command.MemberPromote(id), authToken(request)));
    }

    /**
     * Checks whether a learner can be promoted. Needs no token, because it changes nothing and
     * reveals only the learner's progress.
     */
    private void checkPromotion(ServerRequest request, ServerResponse response) {
        response.header(ClusterIdHeader.of(cluster));
        runAndSendMembers(request, response, cluster::checkPromotion);
    }

    /** Runs an operation on the member named in the path, and responds with the member list. */
    private void runAndSendMembers(
            ServerRequest request,
            ServerResponse response,
            LongFunction<CompletableFuture<?>> operation) {
        String id = request.path().pathParameters().get("id");
        try {
            operation.apply(Long.parseUnsignedLong(id)).join();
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
        return token.startsWith(BEARER_PREFIX) ? token.substring(BEARER_PREFIX.length()) : token;
    }

    private static void sendError(ServerRequest request, ServerResponse response, EtcdError error) {
        switch (error) {
            case MEMBER_NOT_FOUND ->
                    PlainResponses.sendError(
                            request, response, Status.NOT_FOUND_404, "membership: ID not found");
            case MEMBER_NOT_LEARNER ->
                    PlainResponses.sendError(
                            request,
                            response,
                            Status.PRECONDITION_FAILED_412,
                            "membership: can only promote a learner member");
            case LEARNER_NOT_READY ->
                    PlainResponses.sendError(
                            request, response, Status.PRECONDITION_FAILED_412, error.message());
            default ->
                    PlainResponses.sendError(
                            request, response, Status.INTERNAL_SERVER_ERROR_500, error.message());
        }
    }

    private void sendMembers(ServerRequest request, ServerResponse response) {
        response.header(PlainResponses.APPLICATION_JSON);
        byte[] membersJson = MemberJson.writeList(cluster.membership().members());
        PlainResponses.send(
                request, response, new String(membersJson, StandardCharsets.UTF_8) + "\n");
    }
}
