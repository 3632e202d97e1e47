package io.quorate.api.http.server.filter;

import io.helidon.http.Header;
import io.helidon.http.HeaderNames;
import io.helidon.http.HeaderValues;
import io.helidon.http.Method;
import io.helidon.http.Status;
import io.helidon.webserver.http.Handler;
import io.helidon.webserver.http.ServerRequest;
import io.helidon.webserver.http.ServerResponse;

import java.nio.charset.StandardCharsets;
import java.util.function.UnaryOperator;

/**
 * Sends short responses with the same headers as Go's HTTP server, because health probes may depend
 * on them.
 */
public final class PlainResponses {
    public static final Header TEXT_PLAIN =
            HeaderValues.createCached(HeaderNames.CONTENT_TYPE, "text/plain; charset=utf-8");
    public static final Header APPLICATION_JSON =
            HeaderValues.createCached(HeaderNames.CONTENT_TYPE, "application/json");
    private static final Header NO_SNIFF =
            HeaderValues.createCached("X-Content-Type-Options", "nosniff");
    private static final Header ALLOW_GET = HeaderValues.createCached(HeaderNames.ALLOW, "GET");

    private PlainResponses() {}

    /** Responds with 404, for any path without a handler. */
    public static void notFound(ServerRequest request, ServerResponse response) {
        sendError(request, response, Status.NOT_FOUND_404, "404 page not found");
    }

    /** Wraps a handler so that all methods except GET, including HEAD, get status 405. */
    public static Handler allowOnlyGet(Handler handler) {
        return (request, response) -> {
            if (request.prologue().method().equals(Method.GET)) {
                handler.handle(request, response);
            } else {
                response.header(ALLOW_GET);
                sendError(request, response, Status.METHOD_NOT_ALLOWED_405, "Method Not Allowed");
            }
        };
    }

    /**
     * Returns a function that looks up a request header by name, yielding an empty string if it is
     * absent.
     */
    public static UnaryOperator<String> headerLookup(ServerRequest request) {
        return name -> request.headers().first(HeaderNames.create(name)).orElse("");
    }

    /** Sends an error status with a one-line message. */
    public static void sendError(
            ServerRequest request, ServerResponse response, Status status, String text) {
        response.status(status);
        sendText(request, response, text + "\n");
    }

    /** Sends a plain-text body, with content sniffing disabled. */
    public static void sendText(ServerRequest request, ServerResponse response, String text) {
        response.header(TEXT_PLAIN);
        response.header(NO_SNIFF);
        send(request, response, text);
    }

    /** Sends a UTF-8 body, or only its length for a HEAD request. */
    public static void send(ServerRequest request, ServerResponse response, String text) {
        byte[] body = text.getBytes(StandardCharsets.UTF_8);
        if (request.prologue().method().equals(Method.HEAD)) {
            response.header(HeaderNames.CONTENT_LENGTH, Integer.toString(body.length));
            response.send();
        } else {
            response.send(body);
        }
    }
}
