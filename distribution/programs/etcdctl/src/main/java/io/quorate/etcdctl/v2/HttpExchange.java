package io.quorate.etcdctl.v2;

import io.grpc.Deadline;
import io.quorate.api.client.connection.ClientTlsConfig;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.Latin1Strings;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.client.HttpClient;
import io.quorate.api.http.client.HttpUrl;
import io.quorate.api.http.client.Request;
import io.quorate.api.http.client.Response;
import io.quorate.api.http.client.TlsLayer;
import io.quorate.etcdctl.v2.V2Exception.Stage;

import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;

import javax.net.ssl.SSLException;

/** Sends a v2 request once, on its own connection, and reports failures with Go's messages. */
final class HttpExchange {
    /** A recursive get may return the whole store. */
    private static final int MAX_RESPONSE_BYTES = 1 << 30;

    private HttpExchange() {}

    /**
     * An HTTP response.
     *
     * @param headers the headers by lower-case name
     * @param body a byte string
     */
    record V2Response(int status, Map<String, String> headers, String body) {}

    /**
     * Sends a request and reads the whole response on the calling thread.
     *
     * @param authorization the value of the {@code Authorization} header, or empty to omit it
     * @param headerDeadline the deadline for the response headers
     * @param bodyDeadline the deadline for the whole response
     * @throws SocketTimeoutException if a deadline expires
     * @throws V2Exception for any other failure, with Go's error message
     */
    static V2Response send(
            String endpoint,
            V2Request v2Request,
            String authorization,
            ClientTlsConfig tls,
            Duration connectTimeout,
            Deadline headerDeadline,
            Deadline bodyDeadline)
            throws SocketTimeoutException, V2Exception {
        HttpUrl url;
        try {
            url = HttpUrl.parse(endpoint);
        } catch (InvalidValueException e) {
            throw new V2Exception(
                    Stage.RECEIVED, Latin1Strings.encodeUtf8(String.valueOf(e.getMessage())));
        }
        TlsLayer tlsLayer = TlsLayer.of(tls::context, tls.serverName());
        try (var client = new HttpClient(tlsLayer, connectTimeout, 1)) {
            Request request =
                    Request.of(
                                    v2Request.method(),
                                    url.resolve(v2Request.escapedPath()),
                                    timeRemaining(bodyDeadline))
                            .withHeaderTimeout(timeRemaining(headerDeadline))
                            .withMaxResponseBytes(MAX_RESPONSE_BYTES)
                            .withHeader("User-Agent", "etcdctl");
            if (!authorization.isEmpty()) {
                request = request.withHeader("Authorization", authorization);
            }
            if (!v2Request.contentType().isEmpty()) {
                request =
                        request.withBody(
                                v2Request.contentType(), Latin1Strings.toArray(v2Request.body()));
            }
            Response response = client.send(url.origin(), request);
            return new V2Response(
                    response.status(), response.headers(), Latin1Strings.of(response.body()));
        } catch (SocketTimeoutException e) {
            throw e;
        } catch (IOException e) {
            throw toV2Exception(url.origin(), e);
        }
    }

    private static Duration timeRemaining(Deadline deadline) throws SocketTimeoutException {
        if (deadline.isExpired()) throw new SocketTimeoutException();
        return Duration.ofNanos(deadline.timeRemaining(TimeUnit.NANOSECONDS));
    }

    private static V2Exception toV2Exception(MemberUrl server, IOException e) {
        String address =
                (server.isUnixSocket() ? "unix " : "tcp ")
                        + Latin1Strings.encodeUtf8(server.hostPort());
        String message = e.getMessage() == null ? "failed" : e.getMessage();
        String reason = message.toLowerCase(Locale.ROOT);
        return switch (e) {
            case UnknownHostException _ ->
                    new V2Exception(
                            Stage.NOT_SENT,
                            "dial tcp: lookup "
                                    + Latin1Strings.encodeUtf8(server.host())
                                    + ": no such host");
            case ConnectException _ ->
                    new V2Exception(Stage.NOT_SENT, "dial " + address + ": connect: " + reason);
            case EOFException _ -> new V2Exception(Stage.RECEIVED, "EOF");
            case SSLException _, ProtocolException _ ->
                    new V2Exception(Stage.RECEIVED, Latin1Strings.encodeUtf8(message));
            default -> new V2Exception(Stage.INTERRUPTED, "read " + address + ": read: " + reason);
        };
    }
}
