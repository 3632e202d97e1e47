package io.quorate.discovery.token;

import io.quorate.api.http.HttpClient;
import io.quorate.api.http.HttpUrl;
import io.quorate.api.http.Request;
import io.quorate.api.http.Response;
import io.quorate.api.text.BadValue;
import io.quorate.api.text.JsonReader;

import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A directory of the v2 API as a registry: {@code _config/size} and a key for each member (DS-01,
 * DS-02).
 */
final class HttpRegistry implements Registry {
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    private static final String FORM = "application/x-www-form-urlencoded";
    private static final Set<Integer> REDIRECTS = Set.of(301, 302, 307, 308);
    private static final int REDIRECTS_MAX = 10;

    private static final int KEY_NOT_FOUND = 100;
    private static final int NODE_EXISTS = 105;

    private final HttpClient client;
    private final String directory;
    private final HttpUrl location;
    private final Duration longestWait;

    /**
     * @param longestWait for a change, after which the service is asked anew
     */
    HttpRegistry(HttpClient client, String url, Duration longestWait) {
        this.longestWait = longestWait;
        this.client = client;
        this.directory = url.endsWith("/") ? url.substring(0, url.length() - 1) : url;
        this.location = HttpUrl.parse(url);
    }

    /**
     * What the service has said.
     *
     * @param error etcd's code; 0 for none
     * @param node that was asked for; empty with an error
     * @param index of the last change that it knows
     */
    record Answer(int error, Map<?, ?> node, long index) {
        Answer {
            if (node == null) throw new IllegalArgumentException("an answer without a node");
            if (node.get("nodes") instanceof List<?> all
                    && !all.stream().allMatch(Map.class::isInstance)) {
                throw new IllegalArgumentException("a node is not a JSON object");
            }
        }
    }

    /**
     * A key.
     *
     * @param created the index of the change that made it
     */
    record Node(String name, String value, long created) {}

    @Override
    public Page read() throws Unavailable, InterruptedException {
        Answer size = ask("/_config/size", "");
        if (size.error == KEY_NOT_FOUND) return new Page(Optional.empty(), List.of(), size.index);
        Answer all = ask("", "");
        if (all.error == KEY_NOT_FOUND) {
            throw Meeting.refused("token not found", "make another one: " + sizeCommand());
        }
        List<Entry> members =
                nodes(all.node).stream()
                        .sorted(Comparator.comparingLong(Node::created))
                        .map(node -> new Entry(node.name, node.value))
                        .toList();
        return new Page(Optional.of(node(size.node).value.strip()), members, all.index);
    }

    @Override
    public void register(Entry member) throws Unavailable, InterruptedException {
        String form = "value=" + URLEncoder.encode(member.value(), StandardCharsets.UTF_8);
        Answer answer = ask("/" + member.id() + "?prevExist=false", form);
        if (answer.error != NODE_EXISTS) return;
        // An earlier attempt of this member has come through, or its addresses are taken.
        Answer there = ask("/" + member.id(), "");
        if (there.error == 0 && node(there.node).value.equals(member.value())) return;
        throw Meeting.refused(
                "found duplicate id",
                "another member has registered with the same --initial-advertise-peer-urls, "
                        + member.value());
    }

    @Override
    public void awaitChange(long revision) throws Unavailable, InterruptedException {
        String query = "?recursive=true&wait=true&waitIndex=" + (revision + 1);
        try {
            send(query, "", longestWait);
        } catch (SocketTimeoutException e) {
            // Nothing has changed, or nobody is there: the next question will tell.
        } catch (IOException e) {
            throw unavailable(e);
        }
    }

    /** Sends a request below the directory; a non-empty form makes it a PUT. Follows redirects. */
    private Response send(String path, String form, Duration timeout)
            throws IOException, InterruptedException {
        HttpUrl url = new HttpUrl(location.origin(), location.resolve(path));
        for (int redirects = 0; ; redirects++) {
            String target = url.target().startsWith("/") ? url.target() : "/" + url.target();
            Request request = Request.of(form.isEmpty() ? "GET" : "PUT", target, timeout);
            if (!form.isEmpty()) {
                request = request.withBody(FORM, form.getBytes(StandardCharsets.UTF_8));
            }
            Response response;
            try {
                response = client.send(url.origin(), request);
            } catch (IOException e) {
                if (Thread.interrupted()) throw new InterruptedException();
                throw e;
            }
            Optional<String> next = response.header("Location");
            if (!REDIRECTS.contains(response.status()) || next.isEmpty()) return response;
            if (redirects == REDIRECTS_MAX) throw new IOException("too many redirects");
            url = redirect(url, next.get());
        }
    }

    /** Resolves a {@code Location} header that is an absolute URL or an absolute path. */
    private static HttpUrl redirect(HttpUrl from, String location) throws IOException {
        try {
            HttpUrl to =
                    HttpUrl.parse(location.startsWith("/") ? from.origin() + location : location);
            boolean losesTls = from.origin().secure() && !to.origin().secure();
            if (!losesTls && !to.origin().local()) return to;
        } catch (BadValue e) {
            // Reported below.
        }
        throw new IOException("cannot follow the redirect to " + location);
    }

    private Answer ask(String path, String form) throws Unavailable, InterruptedException {
        Response response;
        try {
            response = send(path, form, PATIENCE);
        } catch (IOException e) {
            throw unavailable(e);
        }
        if (response.status() >= 500) {
            throw new Unavailable("the service answers with " + response.status(), null);
        }
        return answer(response.status(), response.header("X-Etcd-Index"), response.text());
    }

    private Unavailable unavailable(IOException e) {
        if (e instanceof ConnectException || e instanceof UnknownHostException) {
            return new Unavailable(
                    "cannot connect to "
                            + location.origin().hostPort()
                            + ", or to the proxy before it",
                    e);
        }
        String why = e.getMessage() == null ? e.getClass().getSimpleName() : e.getMessage();
        return new Unavailable(why, e);
    }

    Answer answer(int status, Optional<String> indexHeader, String body) {
        try {
            if (!(JsonReader.parse(body) instanceof Map<?, ?> fields)) {
                throw new IllegalArgumentException("the response is not a JSON object");
            }
            long index =
                    indexHeader.map(Long::parseLong).orElseGet(() -> number(fields.get("index")));
            int error = (int) number(fields.get("errorCode"));
            if (error == 0) return new Answer(error, (Map<?, ?>) fields.get("node"), index);
            if (error == KEY_NOT_FOUND || error == NODE_EXISTS) {
                return new Answer(error, Map.of(), index);
            }
            throw Meeting.refused(
                    fields.get("message") + " (" + fields.get("cause") + ")",
                    "look at what " + directory + " is and who may write there");
        } catch (ClassCastException | IllegalArgumentException e) {
            throw Meeting.refused(
                    "bad discovery endpoint",
                    "%s answers with %d and no keys of etcd's v2 API; look at --discovery"
                            .formatted(directory, status));
        }
    }

    /** Those of a directory, without the hidden ones. */
    static List<Node> nodes(Map<?, ?> directory) {
        List<Node> nodes = new ArrayList<>();
        if (directory.get("nodes") instanceof List<?> all) {
            for (Object each : all) {
                Node node = node((Map<?, ?>) each);
                if (!node.name.startsWith("_")) nodes.add(node);
            }
        }
        return nodes;
    }

    private static Node node(Map<?, ?> fields) {
        String key = String.valueOf(fields.get("key"));
        Object value = fields.get("value");
        return new Node(
                key.substring(key.lastIndexOf('/') + 1),
                value == null ? "" : value.toString(),
                number(fields.get("createdIndex")));
    }

    private static long number(Object value) {
        return value instanceof Double number ? number.longValue() : 0;
    }

    @Override
    public String sizeCommand() {
        return "curl -X PUT " + directory + "/_config/size -d value=3";
    }

    @Override
    public void close() {
        client.close();
    }
}
