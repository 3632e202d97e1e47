package io.quorate.discovery.token;

import io.quorate.api.text.JsonReader;

import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A directory of the v2 API as a registry: {@code _config/size} and a key for each member (DS-01,
 * DS-02).
 */
final class HttpRegistry implements Registry {
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    private static final int KEY_NOT_FOUND = 100;
    private static final int NODE_EXISTS = 105;

    private final HttpClient client;
    private final String directory;
    private final Duration longestWait;

    /**
     * @param longestWait for a change, after which the service is asked anew
     */
    HttpRegistry(HttpClient client, URI directory, Duration longestWait) {
        this.longestWait = longestWait;
        this.client = client;
        String text = directory.toString();
        this.directory = text.endsWith("/") ? text.substring(0, text.length() - 1) : text;
    }

    /**
     * What the service has said.
     *
     * @param error etcd's code; 0 for none
     * @param node that was asked for; empty with an error
     * @param index of the last change that it knows
     */
    private record Answer(int error, Map<?, ?> node, long index) {
        Answer {
            if (node == null) throw new IllegalArgumentException("an answer without a node");
        }
    }

    /**
     * A key.
     *
     * @param created the index of the change that made it
     */
    private record Node(String name, String value, long created) {}

    @Override
    public Page read() throws Unavailable, InterruptedException {
        Answer size = ask(request("/_config/size").GET());
        if (size.error == KEY_NOT_FOUND) return new Page(Optional.empty(), List.of(), size.index);
        Answer all = ask(request("").GET());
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
        Answer answer =
                ask(
                        request("/" + member.id() + "?prevExist=false")
                                .header("Content-Type", "application/x-www-form-urlencoded")
                                .PUT(HttpRequest.BodyPublishers.ofString(form)));
        if (answer.error != NODE_EXISTS) return;
        // An earlier attempt of this member has come through, or its addresses are taken.
        Answer there = ask(request("/" + member.id()).GET());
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
            send(request(query).GET(), longestWait);
        } catch (HttpTimeoutException e) {
            // Nothing has changed, or nobody is there: the next question will tell.
        } catch (IOException e) {
            throw unavailable(e);
        }
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create(directory + path));
    }

    /**
     * Waits so long for the whole answer. A request's own timeout would end with the head, which
     * the v2 API sends as soon as a wait begins.
     */
    private HttpResponse<String> send(HttpRequest.Builder request, Duration patience)
            throws IOException, InterruptedException {
        var answer =
                client.sendAsync(request.build(), BodyHandlers.ofString(StandardCharsets.UTF_8));
        try {
            return answer.get(patience.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            throw new HttpTimeoutException("request timed out");
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
        } finally {
            answer.cancel(true);
        }
    }

    private Answer ask(HttpRequest.Builder request) throws Unavailable, InterruptedException {
        HttpResponse<String> response;
        try {
            response = send(request, PATIENCE);
        } catch (IOException e) {
            throw unavailable(e);
        }
        if (response.statusCode() >= 500) {
            throw new Unavailable("the service answers with " + response.statusCode(), null);
        }
        return answer(response);
    }

    private Unavailable unavailable(IOException e) {
        if (e instanceof ConnectException) {
            return new Unavailable(
                    "cannot connect to "
                            + URI.create(directory).getAuthority()
                            + ", or to the proxy before it",
                    e);
        }
        String why = e.getMessage() == null ? e.getClass().getSimpleName() : e.getMessage();
        return new Unavailable(why, e);
    }

    private Answer answer(HttpResponse<String> response) {
        try {
            Map<?, ?> fields = (Map<?, ?>) JsonReader.parse(response.body());
            long index =
                    response.headers()
                            .firstValue("X-Etcd-Index")
                            .map(Long::parseLong)
                            .orElseGet(() -> number(fields.get("index")));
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
                            .formatted(directory, response.statusCode()));
        }
    }

    /** Those of a directory, without the hidden ones. */
    private static List<Node> nodes(Map<?, ?> directory) {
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
        client.shutdownNow();
        client.close();
    }
}
