package io.quorate.etcdctl.v2;

import io.grpc.Deadline;
import io.quorate.api.client.connection.ClientTlsConfig;
import io.quorate.api.common.GoFormat;
import io.quorate.api.common.JsonReader;
import io.quorate.api.common.Latin1Strings;
import io.quorate.cli.terminal.Terminal;
import io.quorate.etcdctl.v2.HttpExchange.V2Response;
import io.quorate.etcdctl.v2.V2Exception.Stage;

import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Sends v2 requests to a cluster, failing over from one endpoint to the next. Not thread-safe.
 *
 * <p>A non-idempotent request is sent to another endpoint only if the previous one certainly did
 * not receive it.
 */
final class V2Client {
    private static final int SERVER_ERROR = 500;
    private static final int UNAVAILABLE = 503;
    private static final Duration NO_TIMEOUT = Duration.ofDays(10_000);

    private final Options options;
    private List<String> endpoints;

    /** Added to the timeouts. Zero after the first request. */
    private Duration allowance;

    V2Client(Options options, List<String> endpoints) {
        this.options = options;
        this.allowance = options.firstRequestAllowance();
        this.endpoints = shuffled(endpoints);
    }

    /**
     * Connection options for all endpoints.
     *
     * @param authorization the value of the {@code Authorization} header, or empty to omit it
     * @param headerTimeout the time to wait for response headers; zero for no limit
     * @param firstRequestAllowance extends the timeouts of the first request, except for connecting
     * @param debugTerminal the terminal on which to log each request, if any
     */
    record Options(
            String authorization,
            ClientTlsConfig tls,
            Duration headerTimeout,
            Duration firstRequestAllowance,
            Optional<Terminal> debugTerminal) {

        void log(String line) {
            debugTerminal.ifPresent(terminal -> terminal.printlnErr(line));
        }
    }

    private static List<String> shuffled(List<String> endpoints) {
        List<String> shuffled = new ArrayList<>(endpoints);
        Collections.shuffle(shuffled);
        return shuffled;
    }

    /** Returns the endpoints joined by a separator. */
    String joinEndpoints(String separator) {
        return String.join(separator, endpoints);
    }

    /**
     * Replaces the endpoints with the client URLs that the members advertise.
     *
     * @return false if they advertise none
     */
    boolean syncEndpoints(Duration timeout) throws V2Exception {
        List<String> advertisedUrls = new ArrayList<>();
        for (V2Member member : V2Member.list(this, timeout)) {
            advertisedUrls.addAll(member.clientUrls());
        }
        if (advertisedUrls.isEmpty()) return false;
        if (!advertisedUrls.stream()
                .sorted()
                .toList()
                .equals(endpoints.stream().sorted().toList())) {
            endpoints = shuffled(advertisedUrls);
        }
        return true;
    }

    /** Sends a watch request and waits indefinitely for the response. */
    V2Response sendWithoutTimeout(V2Request request) throws V2Exception {
        return send(request, NO_TIMEOUT);
    }

    /**
     * Sends a request.
     *
     * @param timeout the total time for all attempts
     */
    V2Response send(V2Request request, Duration timeout) throws V2Exception {
        try {
            return sendWithFailover(request, deadlineAfter(timeout));
        } finally {
            allowance = Duration.ZERO;
        }
    }

    private Deadline deadlineAfter(Duration timeout) {
        return Deadline.after(timeout.plus(allowance).toNanos(), TimeUnit.NANOSECONDS);
    }

    private V2Response sendWithFailover(V2Request request, Deadline deadline) throws V2Exception {
        List<V2Exception> failures = new ArrayList<>();
        for (String endpoint : List.copyOf(endpoints)) {
            try {
                V2Response response = send(endpoint, request, deadline);
                // Try this endpoint first for the next request.
                Collections.rotate(endpoints, -endpoints.indexOf(endpoint));
                return response;
            } catch (V2Exception e) {
                if (deadline.isExpired() || request.atMostOnce() && e.stage() != Stage.NOT_SENT) {
                    throw e;
                }
                failures.add(e);
            }
        }
        throw request.atMostOnce() ? failures.getFirst() : V2Exception.allEndpointsFailed(failures);
    }

    /** Returns one member's {@code /health} response, whatever its status code. */
    V2Response getHealth(String clientUrl) throws V2Exception {
        Duration headerTimeout =
                options.headerTimeout().isZero() ? NO_TIMEOUT : options.headerTimeout();
        return exchange(
                clientUrl,
                V2Request.get("/health"),
                Deadline.after(headerTimeout.toNanos(), TimeUnit.NANOSECONDS));
    }

    private V2Response send(String endpoint, V2Request request, Deadline deadline)
            throws V2Exception {
        V2Response response = exchange(endpoint, request, deadline);
        if (response.status() < SERVER_ERROR) return response;
        throw new V2Exception(Stage.RECEIVED, serverErrorMessage(endpoint, response.status()));
    }

    private V2Response exchange(String endpoint, V2Request request, Deadline deadline)
            throws V2Exception {
        String url = endpoint + request.escapedPath();
        String dataOption = request.body().isEmpty() ? "" : " -d " + GoFormat.quote(request.body());
        options.log("cURL Command: curl -X " + request.method() + " " + url + dataOption);
        Deadline headerDeadline =
                request.isWatch() || options.headerTimeout().isZero()
                        ? deadline
                        : deadlineAfter(options.headerTimeout()).minimum(deadline);
        try {
            return HttpExchange.send(
                    endpoint,
                    request,
                    options.authorization(),
                    options.tls(),
                    options.headerTimeout().isZero() ? NO_TIMEOUT : options.headerTimeout(),
                    headerDeadline,
                    deadline);
        } catch (SocketTimeoutException e) {
            if (deadline.isExpired()) {
                throw new V2Exception(Stage.INTERRUPTED, "context deadline exceeded");
            }
            throw new V2Exception(
                    Stage.RECEIVED, "client: endpoint " + endpoint + " exceeded header timeout");
        }
    }

    private static String serverErrorMessage(String endpoint, int status) {
        String messagePrefix = "client: etcd member " + endpoint;
        return status == SERVER_ERROR || status == UNAVAILABLE
                ? messagePrefix + " has no leader"
                : messagePrefix + " returns server error [" + status + "]";
    }

    /** Parses a JSON response body. */
    interface BodyParser<T> {
        T parseBody(JsonReader json);
    }

    /** Reads an array of strings. Any other value yields an empty list. */
    static List<String> readStrings(JsonReader json) {
        List<String> values = new ArrayList<>();
        if (json.kind() != JsonReader.Kind.ARRAY) {
            json.skip();
            return values;
        }
        for (boolean hasNext = json.beginArray(); hasNext; hasNext = json.moreElements()) {
            values.add(json.string());
        }
        return values;
    }

    /**
     * Parses a response body, and fails with the Go client's message if it is not the expected
     * JSON.
     */
    static <T> T parseBody(V2Response response, BodyParser<T> parser) throws V2Exception {
        try {
            JsonReader json = new JsonReader(Latin1Strings.decodeUtf8(response.body()));
            T value = parser.parseBody(json);
            json.end();
            return value;
        } catch (IllegalArgumentException e) {
            throw new V2Exception(
                    Stage.RECEIVED,
                    "client: response is invalid json. The endpoint is probably not valid etcd"
                            + " cluster endpoint");
        }
    }
}
