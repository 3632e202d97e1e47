package io.quorate.api.gateway;

import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpRequest;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The WebSocket opening handshake (RFC 6455 §4). Browsers cannot set request headers on a
 * WebSocket, so the auth token is passed either as the subprotocol list {@code Bearer, TOKEN} or in
 * the cookie {@code token}.
 */
final class WebSocketHandshake {
    /** The fixed GUID from which {@code Sec-WebSocket-Accept} is computed. */
    private static final String ACCEPT_GUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

    private static final String VERSION = "13";
    private static final String PROTOCOL_HEADER = "sec-websocket-protocol";
    private static final String BEARER = "Bearer";
    private static final String COOKIE_PREFIX = "token=";

    private WebSocketHandshake() {}

    /** Returns whether a request asks for an upgrade to WebSocket. */
    static boolean isUpgradeRequest(HttpRequest request) {
        return request.header("upgrade").toLowerCase(Locale.ROOT).contains("websocket")
                && request.header("connection").toLowerCase(Locale.ROOT).contains("upgrade");
    }

    /** Returns whether an upgrade request is valid and uses the supported version. */
    static boolean isValid(HttpRequest request) {
        return request.method().equals("GET")
                && request.header("sec-websocket-version").equals(VERSION)
                && !request.header("sec-websocket-key").isEmpty();
    }

    /** Returns the headers of the 101 response. */
    static HeaderFields responseHeaders(HttpRequest request) {
        String key = request.header("sec-websocket-key") + ACCEPT_GUID;
        List<String> headers =
                new ArrayList<>(
                        List.of(
                                "Upgrade",
                                "websocket",
                                "Connection",
                                "Upgrade",
                                "Sec-WebSocket-Accept",
                                Base64.getEncoder().encodeToString(sha1(key))));
        if (request.header(PROTOCOL_HEADER).startsWith(BEARER)) {
            headers.addAll(List.of("Sec-WebSocket-Protocol", BEARER));
        }
        return HeaderFields.of(headers.toArray(String[]::new));
    }

    private static byte[] sha1(String text) {
        try {
            return MessageDigest.getInstance("SHA-1")
                    .digest(text.getBytes(StandardCharsets.US_ASCII));
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("SHA-1 is required on every Java platform", e);
        }
    }

    /** Returns the equivalent POST request, with the auth token as its only header. */
    static HttpRequest toRpcRequest(HttpRequest request) {
        List<String> headers =
                extractToken(request)
                        .map(token -> List.of("authorization", token))
                        .orElse(List.of());
        String query = request.query().isEmpty() ? "" : "?" + request.query();
        return new HttpRequest("POST", request.path() + query, headers, request.attributes());
    }

    /**
     * Extracts the auth token. A subprotocol list without a token yields an empty string, which is
     * later rejected as invalid.
     */
    private static Optional<String> extractToken(HttpRequest request) {
        for (String cookie : request.header("cookie").split(";")) {
            if (cookie.strip().startsWith(COOKIE_PREFIX)) {
                return Optional.of(BEARER + " " + cookie.strip().substring(COOKIE_PREFIX.length()));
            }
        }
        String subprotocols = request.header(PROTOCOL_HEADER);
        if (subprotocols.isEmpty()) {
            return Optional.empty();
        }
        int index = subprotocols.indexOf(BEARER + ",");
        return Optional.of(
                index < 0
                        ? ""
                        : BEARER
                                + " "
                                + subprotocols.substring(index + BEARER.length() + 1).strip());
    }
}
