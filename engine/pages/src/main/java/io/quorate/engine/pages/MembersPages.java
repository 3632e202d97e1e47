package io.quorate.engine.pages;

import io.helidon.http.Header;
import io.helidon.http.HeaderNames;
import io.helidon.http.HeaderValues;
import io.helidon.http.Method;
import io.helidon.http.Status;
import io.helidon.webserver.http.HttpRules;
import io.helidon.webserver.http.HttpService;
import io.helidon.webserver.http.ServerRequest;
import io.helidon.webserver.http.ServerResponse;
import io.quorate.api.listener.PlainAnswers;
import io.quorate.engine.node.Node;
import io.quorate.engine.state.Caller;
import io.quorate.engine.state.Command;
import io.quorate.engine.state.EtcdError;
import io.quorate.engine.state.EtcdException;
import io.quorate.engine.state.MemberJson;

import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.LongFunction;

/**
 * What members ask each other on the peer addresses: the members (PE-01), and the promotion of a
 * learner, which only the leader can judge (PE-02). While auth is on, a promotion takes the token
 * of a user with the role root, as on the client addresses: the peer addresses are open to more
 * than members.
 */
final class MembersPages implements HttpService {
    private static final String PROMOTE = "/members/promote/";
    private static final String BEARER = "Bearer ";
    private static final Header ALLOW_POST = HeaderValues.createCached(HeaderNames.ALLOW, "POST");

    private final Node node;

    MembersPages(Node node) {
        this.node = node;
    }

    @Override
    public void routing(HttpRules rules) {
        rules.any("/members", PlainAnswers.getOnly(this::members));
        rules.any(PROMOTE + "{id}", this::promote);
        rules.post("/members/promotable/{id}", this::checkPromotion);
    }

    private void members(ServerRequest request, ServerResponse response) {
        response.header(ClusterId.of(node));
        send(request, response);
    }

    private void promote(ServerRequest request, ServerResponse response) {
        if (!request.prologue().method().equals(Method.POST)) {
            response.header(ALLOW_POST);
            PlainAnswers.error(
                    request, response, Status.METHOD_NOT_ALLOWED_405, "Method Not Allowed");
            return;
        }
        response.header(ClusterId.of(node));
        try {
            requireRoot(request);
        } catch (EtcdException | CompletionException refusal) {
            // Nothing is said about users to whom nothing is to be said.
            response.status(Status.INTERNAL_SERVER_ERROR_500);
            response.header(PlainAnswers.JSON);
            PlainAnswers.send(request, response, "{\"message\":\"Internal Server Error\"}");
            return;
        }
        respond(
                request,
                response,
                id -> node.reconfigure(new Command.MemberPromote(id), token(request)));
    }

    /**
     * Needs no token, because it changes nothing and reveals no more than the learner's progress.
     */
    private void checkPromotion(ServerRequest request, ServerResponse response) {
        response.header(ClusterId.of(node));
        respond(request, response, node::checkPromotion);
    }

    /** Runs an operation on the member that the path names, and responds with the member list. */
    private void respond(
            ServerRequest request,
            ServerResponse response,
            LongFunction<CompletableFuture<?>> operation) {
        String id = request.path().pathParameters().get("id");
        try {
            operation.apply(Long.parseUnsignedLong(id)).join();
            send(request, response);
        } catch (NumberFormatException e) {
            PlainAnswers.error(
                    request,
                    response,
                    Status.NOT_FOUND_404,
                    "member " + id + " not found in cluster");
        } catch (CompletionException e) {
            if (!(e.getCause() instanceof EtcdException refusal)) throw e;
            refuse(request, response, refusal.error());
        }
    }

    private void requireRoot(ServerRequest request) {
        if (!node.state().auth().enabled()) return;
        node.linearizablePoint().join();
        String token = token(request);
        Caller caller =
                token.isEmpty() ? Caller.NOBODY : node.authentication().caller(token).join();
        node.state().auth().requireRoot(caller);
    }

    /** Empty for none. */
    private static String token(ServerRequest request) {
        String token = request.headers().first(HeaderNames.AUTHORIZATION).orElse("");
        return token.startsWith(BEARER) ? token.substring(BEARER.length()) : token;
    }

    private static void refuse(ServerRequest request, ServerResponse response, EtcdError error) {
        switch (error) {
            case MEMBER_NOT_FOUND ->
                    PlainAnswers.error(
                            request, response, Status.NOT_FOUND_404, "membership: ID not found");
            case MEMBER_NOT_LEARNER ->
                    PlainAnswers.error(
                            request,
                            response,
                            Status.PRECONDITION_FAILED_412,
                            "membership: can only promote a learner member");
            case LEARNER_NOT_READY ->
                    PlainAnswers.error(
                            request, response, Status.PRECONDITION_FAILED_412, error.text());
            default ->
                    PlainAnswers.error(
                            request, response, Status.INTERNAL_SERVER_ERROR_500, error.text());
        }
    }

    private void send(ServerRequest request, ServerResponse response) {
        response.header(PlainAnswers.JSON);
        byte[] list = MemberJson.writeList(node.state().members());
        PlainAnswers.send(request, response, new String(list, StandardCharsets.UTF_8) + "\n");
    }
}
