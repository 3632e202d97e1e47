package io.quorate.etcdctl.v2;

import io.grpc.Deadline;
import io.quorate.api.client.connection.ClientTlsConfig;
import io.quorate.api.common.ByteStrings;
import io.quorate.api.common.GoFormat;
import io.quorate.api.common.JsonReader;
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
 * The members that may be asked, one after the other until one answers. Used by one thread.
 *
 * <p>A request that might do harm if it were done twice goes to another member only if the first
 * has surely not seen it.
 */
final class V2Client {
    private static final int SERVER_ERROR = 500;
    private static final int UNAVAILABLE = 503;
    private static final Duration NO_TIMEOUT = Duration.ofDays(10_000);

    private final Options options;
    private List<String> endpoints;

    V2Client(Options options, List<String> endpoints) {
        this.options = options;
        this.endpoints = shuffled(endpoints);
    }

    /**
     * How to speak to all members.
     *
     * @param authorization value of that HTTP header; empty for nobody
     * @param headerTimeout how long the beginning of an answer may take
     * @param debug where to tell of each request
     */
    record Options(
            String authorization,
            ClientTlsConfig tls,
            Duration headerTimeout,
            Optional<Terminal> debug) {

        void log(String line) {
            debug.ifPresent(terminal -> terminal.printlnErr(line));
        }
    }

    private static List<String> shuffled(List<String> endpoints) {
        List<String> shuffled = new ArrayList<>(endpoints);
        Collections.shuffle(shuffled);
        return shuffled;
    }

    /** The members' addresses with a separator between them. */
    String endpoints(String separator) {
        return String.join(separator, endpoints);
    }

    /**
     * Asks the members for their addresses, and uses these from now on (C2-02).
     *
     * @return false when they have published none
     */
    boolean sync(Duration timeout) throws V2Exception {
        List<String> published = new ArrayList<>();
        for (V2Member member : V2Member.list(this, timeout)) {
            published.addAll(member.clientUrls());
        }
        if (published.isEmpty()) return false;
        if (!published.stream().sorted().toList().equals(endpoints.stream().sorted().toList())) {
            endpoints = shuffled(published);
        }
        return true;
    }

    /** Sends a request that waits for an event, however long that takes. */
    V2Response sendWithoutTimeout(V2Request request) throws V2Exception {
        return send(request, NO_TIMEOUT);
    }

    /**
     * Sends a request.
     *
     * @param timeout for all members together
     */
    V2Response send(V2Request request, Duration timeout) throws V2Exception {
        Deadline deadline = Deadline.after(timeout.toNanos(), TimeUnit.NANOSECONDS);
        List<V2Exception> failures = new ArrayList<>();
        for (String endpoint : List.copyOf(endpoints)) {
            try {
                V2Response response = send(endpoint, request, deadline);
                // The next request begins with the member that has answered.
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

    /** What one member says of its health; also when it says that it is not healthy. */
    V2Response health(String member) throws V2Exception {
        Duration headerTimeout =
                options.headerTimeout().isZero() ? NO_TIMEOUT : options.headerTimeout();
        return exchange(
                member,
                V2Request.get("/health"),
                Deadline.after(headerTimeout.toNanos(), TimeUnit.NANOSECONDS));
    }

    private V2Response send(String endpoint, V2Request request, Deadline deadline)
            throws V2Exception {
        V2Response response = exchange(endpoint, request, deadline);
        if (response.status() < SERVER_ERROR) return response;
        throw new V2Exception(Stage.RECEIVED, serverError(endpoint, response.status()));
    }

    private V2Response exchange(String endpoint, V2Request request, Deadline deadline)
            throws V2Exception {
        String url = endpoint + request.escapePath();
        String data = request.body().isEmpty() ? "" : " -d " + GoFormat.quote(request.body());
        options.log("cURL Command: curl -X " + request.method() + " " + url + data);
        Deadline headerDeadline =
                request.isWatch() || options.headerTimeout().isZero()
                        ? deadline
                        : Deadline.after(options.headerTimeout().toNanos(), TimeUnit.NANOSECONDS)
                                .minimum(deadline);
        try {
            return HttpExchange.send(
                    endpoint,
                    request,
                    options.authorization(),
                    options.tls(),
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

    private static String serverError(String endpoint, int status) {
        String member = "client: etcd member " + endpoint;
        return status == SERVER_ERROR || status == UNAVAILABLE
                ? member + " has no leader"
                : member + " returns server error [" + status + "]";
    }

    /** Reads an answer of any shape. */
    interface BodyParser<T> {
        T read(JsonReader json);
    }

    /** The texts of an array. */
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

    /** What the body says, if it is JSON of that shape. */
    static <T> T read(V2Response response, BodyParser<T> parser) throws V2Exception {
        try {
            JsonReader json = new JsonReader(ByteStrings.decodeUtf8(response.body()));
            T value = parser.read(json);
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
