package io.quorate.ctl.v2;

import io.grpc.Deadline;
import io.quorate.api.client.Tls;
import io.quorate.api.http.HttpClient;
import io.quorate.api.http.HttpUrl;
import io.quorate.api.http.Request;
import io.quorate.api.http.Response;
import io.quorate.api.http.TlsLayer;
import io.quorate.api.text.BadValue;
import io.quorate.api.text.Bytes;
import io.quorate.api.text.MemberUrl;
import io.quorate.ctl.v2.V2Failure.Stage;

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
    private static final int RESPONSE_BYTES_MAX = 1 << 30;

    private HttpExchange() {}

    /**
     * What came back.
     *
     * @param headers by their names in small letters
     * @param body a byte string
     */
    record Answer(int status, Map<String, String> headers, String body) {}

    /**
     * Sends a request and reads the whole answer, by the calling thread.
     *
     * @param authorization the value of that header; empty for nobody
     * @param end until when the answer must have begun
     * @param bodyEnd until when it must have come
     * @throws SocketTimeoutException when one of them has passed
     * @throws V2Failure for any other failure, in Go's words
     */
    static Answer send(
            String endpoint,
            V2Call call,
            String authorization,
            Tls tls,
            Deadline end,
            Deadline bodyEnd)
            throws SocketTimeoutException, V2Failure {
        HttpUrl url;
        try {
            url = HttpUrl.parse(endpoint);
        } catch (BadValue e) {
            throw new V2Failure(Stage.TAKEN, Bytes.ofText(e.getMessage()));
        }
        TlsLayer layer = TlsLayer.of(tls::context, tls.serverName());
        try (var client = new HttpClient(layer, remaining(end), 1)) {
            Request request =
                    Request.of(call.method(), url.resolve(call.path()), remaining(bodyEnd))
                            .withHeaderTimeout(remaining(end))
                            .withResponseBytesMax(RESPONSE_BYTES_MAX)
                            .withHeader("User-Agent", "etcdctl");
            if (!authorization.isEmpty()) {
                request = request.withHeader("Authorization", authorization);
            }
            if (!call.type().isEmpty()) {
                request = request.withBody(call.type(), Bytes.toArray(call.body()));
            }
            Response response = client.send(url.origin(), request);
            return new Answer(response.status(), response.headers(), Bytes.of(response.body()));
        } catch (SocketTimeoutException e) {
            throw e;
        } catch (IOException e) {
            throw failure(url.origin(), e);
        }
    }

    private static Duration remaining(Deadline end) throws SocketTimeoutException {
        if (end.isExpired()) throw new SocketTimeoutException();
        return Duration.ofNanos(end.timeRemaining(TimeUnit.NANOSECONDS));
    }

    private static V2Failure failure(MemberUrl server, IOException e) {
        String address = (server.local() ? "unix " : "tcp ") + Bytes.ofText(server.hostPort());
        String message = e.getMessage() == null ? "failed" : e.getMessage();
        String reason = message.toLowerCase(Locale.ROOT);
        return switch (e) {
            case UnknownHostException _ ->
                    new V2Failure(
                            Stage.NOT_SENT,
                            "dial tcp: lookup " + Bytes.ofText(server.host()) + ": no such host");
            case ConnectException _ ->
                    new V2Failure(Stage.NOT_SENT, "dial " + address + ": connect: " + reason);
            case EOFException _ -> new V2Failure(Stage.TAKEN, "EOF");
            case SSLException _, ProtocolException _ ->
                    new V2Failure(Stage.TAKEN, Bytes.ofText(message));
            default -> new V2Failure(Stage.CUT_OFF, "read " + address + ": read: " + reason);
        };
    }
}
