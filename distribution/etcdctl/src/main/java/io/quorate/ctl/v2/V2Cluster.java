package io.quorate.ctl.v2;

import io.grpc.Deadline;
import io.quorate.api.client.Tls;
import io.quorate.api.text.Bytes;
import io.quorate.api.text.GoText;
import io.quorate.api.text.JsonReader;
import io.quorate.cli.Terminal;
import io.quorate.ctl.v2.HttpExchange.Answer;
import io.quorate.ctl.v2.V2Failure.Stage;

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
final class V2Cluster {
    private static final int SERVER_ERROR = 500;
    private static final int UNAVAILABLE = 503;
    private static final Duration FOREVER = Duration.ofDays(10_000);

    private final Access access;
    private List<String> endpoints;

    V2Cluster(Access access, List<String> endpoints) {
        this.access = access;
        this.endpoints = shuffled(endpoints);
    }

    /**
     * How to speak to all members.
     *
     * @param authorization value of that HTTP header; empty for nobody
     * @param patience how long the beginning of an answer may take
     * @param debug where to tell of each request
     */
    record Access(String authorization, Tls tls, Duration patience, Optional<Terminal> debug) {

        void tell(String line) {
            debug.ifPresent(terminal -> terminal.error(line));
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
    boolean sync(Duration timeout) throws V2Failure {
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
    Answer await(V2Call call) throws V2Failure {
        return send(call, FOREVER);
    }

    /**
     * Sends a request.
     *
     * @param timeout for all members together
     */
    Answer send(V2Call call, Duration timeout) throws V2Failure {
        Deadline end = Deadline.after(timeout.toNanos(), TimeUnit.NANOSECONDS);
        List<V2Failure> failures = new ArrayList<>();
        for (String endpoint : List.copyOf(endpoints)) {
            try {
                Answer answer = send(endpoint, call, end);
                // The next request begins with the member that has answered.
                Collections.rotate(endpoints, -endpoints.indexOf(endpoint));
                return answer;
            } catch (V2Failure e) {
                if (end.isExpired() || call.once() && e.stage() != Stage.NOT_SENT) throw e;
                failures.add(e);
            }
        }
        throw call.once() ? failures.getFirst() : V2Failure.ofAll(failures);
    }

    /** What one member says of its health; also when it says that it is not healthy. */
    Answer health(String member) throws V2Failure {
        Duration patience = access.patience().isZero() ? FOREVER : access.patience();
        return ask(
                member,
                V2Call.get("/health"),
                Deadline.after(patience.toNanos(), TimeUnit.NANOSECONDS));
    }

    private Answer send(String endpoint, V2Call call, Deadline end) throws V2Failure {
        Answer answer = ask(endpoint, call, end);
        if (answer.status() < SERVER_ERROR) return answer;
        throw new V2Failure(Stage.TAKEN, serverError(endpoint, answer.status()));
    }

    private Answer ask(String endpoint, V2Call call, Deadline end) throws V2Failure {
        String url = endpoint + call.path();
        String data = call.body().isEmpty() ? "" : " -d " + GoText.quote(call.body());
        access.tell("cURL Command: curl -X " + call.method() + " " + url + data);
        Deadline begun =
                call.waits() || access.patience().isZero()
                        ? end
                        : Deadline.after(access.patience().toNanos(), TimeUnit.NANOSECONDS)
                                .minimum(end);
        try {
            return HttpExchange.send(
                    endpoint, call, access.authorization(), access.tls(), begun, end);
        } catch (SocketTimeoutException e) {
            if (end.isExpired()) throw new V2Failure(Stage.CUT_OFF, "context deadline exceeded");
            throw new V2Failure(
                    Stage.TAKEN, "client: endpoint " + endpoint + " exceeded header timeout");
        }
    }

    private static String serverError(String endpoint, int status) {
        String member = "client: etcd member " + endpoint;
        return status == SERVER_ERROR || status == UNAVAILABLE
                ? member + " has no leader"
                : member + " returns server error [" + status + "]";
    }

    /** Reads an answer of any shape. */
    interface Reading<T> {
        T read(JsonReader json);
    }

    /** The texts of an array. */
    static List<String> texts(JsonReader json) {
        List<String> texts = new ArrayList<>();
        if (json.kind() != JsonReader.Kind.ARRAY) {
            json.skip();
            return texts;
        }
        for (boolean more = json.beginArray(); more; more = json.moreElements()) {
            texts.add(json.text());
        }
        return texts;
    }

    /** What the body says, if it is JSON of that shape. */
    static <T> T read(Answer answer, Reading<T> reading) throws V2Failure {
        try {
            JsonReader json = new JsonReader(Bytes.toText(answer.body()));
            T value = reading.read(json);
            json.end();
            return value;
        } catch (IllegalArgumentException e) {
            throw new V2Failure(
                    Stage.TAKEN,
                    "client: response is invalid json. The endpoint is probably not valid etcd"
                            + " cluster endpoint");
        }
    }
}
