package io.quorate.api.gateway;

import io.grpc.Status;
import io.quorate.api.common.JsonWriter;
import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;

import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;

/** Builds responses that match those of etcd's grpc-gateway. */
final class GatewayResponses {
    private static final HeaderFields JSON_HEADERS =
            HeaderFields.of("Content-Type", "application/json");
    private static final HeaderFields TEXT_HEADERS =
            HeaderFields.of(
                    "Content-Type",
                    "text/plain; charset=utf-8",
                    "X-Content-Type-Options",
                    "nosniff");

    /** The head of every successful response from a service. */
    static final ResponseHead OK_HEAD =
            new ResponseHead(
                    200,
                    HeaderFields.of(
                            "Content-Type",
                            "application/json",
                            "Grpc-Metadata-Content-Type",
                            "application/grpc"));

    private GatewayResponses() {}

    /** Sends an error response. */
    static void sendError(HttpResponseWriter responseWriter, Status status) {
        if (status.getCode() == Status.Code.UNAUTHENTICATED) {
            responseWriter.addHeaders(HeaderFields.of("WWW-Authenticate", descriptionOf(status)));
        }
        responseWriter.send(
                errorHead(status), errorBody(status).toString().getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Rejects a request whose client certificate has a common name, which the gateway would ignore.
     */
    static void rejectCommonName(HttpResponseWriter responseWriter) {
        responseWriter.send(
                new ResponseHead(400, TEXT_HEADERS),
                ("CommonName of client sending a request against gateway will be ignored and not"
                                + " used as expected\n")
                        .getBytes(StandardCharsets.UTF_8));
    }

    /** Rejects a WebSocket handshake that is malformed or uses an unsupported version. */
    static void rejectWebSocket(HttpResponseWriter responseWriter) {
        responseWriter.addHeaders(HeaderFields.of("Sec-Websocket-Version", "13"));
        responseWriter.send(
                new ResponseHead(400, TEXT_HEADERS),
                "Bad Request\n".getBytes(StandardCharsets.UTF_8));
    }

    /** Redirects to the canonical path. Only GET and HEAD requests get an HTML body. */
    static void redirect(String path, HttpRequest request, HttpResponseWriter responseWriter) {
        String query = request.query().isEmpty() ? "" : "?" + request.query();
        responseWriter.addHeaders(HeaderFields.of("Location", path + query));
        if (!request.method().equals("GET") && !request.method().equals("HEAD")) {
            responseWriter.send(new ResponseHead(307, HeaderFields.of()), new byte[0]);
            return;
        }
        String html = "<a href=\"" + escapeHtml(path + query) + "\">Temporary Redirect</a>.\n\n";
        responseWriter.send(
                new ResponseHead(307, HeaderFields.of("Content-Type", "text/html; charset=utf-8")),
                html.getBytes(StandardCharsets.UTF_8));
    }

    private static String escapeHtml(String text) {
        return text.replace("&", "&amp;")
                .replace("<", "&lt;")
                .replace(">", "&gt;")
                .replace("\"", "&#34;")
                .replace("'", "&#39;");
    }

    /**
     * Removes empty, {@code .} and {@code ..} segments from a path, preserving a trailing slash.
     */
    static String cleanPath(String path) {
        if (!path.contains("//") && !path.contains("/.")) {
            return path;
        }
        ArrayDeque<String> segments = new ArrayDeque<>();
        for (String segment : path.split("/")) {
            if (segment.equals("..")) {
                segments.pollLast();
            } else if (!segment.isEmpty() && !segment.equals(".")) {
                segments.add(segment);
            }
        }
        String cleanedPath = "/" + String.join("/", segments);
        return path.endsWith("/") && !segments.isEmpty() ? cleanedPath + "/" : cleanedPath;
    }

    /** Returns the response head for a call that failed. */
    static ResponseHead errorHead(Status status) {
        return new ResponseHead(httpStatus(status.getCode()), JSON_HEADERS);
    }

    /** Returns the last message of a stream that failed. */
    static byte[] streamError(Status status) {
        JsonWriter json = JsonWriter.plain().beginObject().name("error");
        writeStatus(status, json);
        return json.endObject().toString().getBytes(StandardCharsets.UTF_8);
    }

    private static JsonWriter errorBody(Status status) {
        return writeStatus(status, JsonWriter.plain());
    }

    private static JsonWriter writeStatus(Status status, JsonWriter json) {
        json.beginObject().name("code").value(status.getCode().value());
        String message = descriptionOf(status);
        if (!message.isEmpty()) {
            json.name("message").value(message);
        }
        return json.endObject();
    }

    private static String descriptionOf(Status status) {
        return status.getDescription() == null ? "" : status.getDescription();
    }

    /** Maps a gRPC status code to an HTTP status, as grpc-gateway does. */
    static int httpStatus(Status.Code code) {
        return switch (code) {
            case OK -> 200;
            case CANCELLED -> 499;
            case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> 400;
            case UNAUTHENTICATED -> 401;
            case PERMISSION_DENIED -> 403;
            case NOT_FOUND -> 404;
            case ALREADY_EXISTS, ABORTED -> 409;
            case RESOURCE_EXHAUSTED -> 429;
            case UNKNOWN, INTERNAL, DATA_LOSS -> 500;
            case UNIMPLEMENTED -> 501;
            case UNAVAILABLE -> 503;
            case DEADLINE_EXCEEDED -> 504;
        };
    }
}
