package io.quorate.discovery.token;

import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.JsonReader;
import io.quorate.api.http.client.HttpClient;
import io.quorate.api.http.client.HttpUrl;
import io.quorate.api.http.client.Request;
import io.quorate.api.http.client.Response;

import org.jspecify.annotations.Nullable;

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
 * A registry stored in a directory of the v2 keys API (etcd's v2 discovery protocol): {@code
 * _config/size}, and one key per member.
 */
final class V2DiscoveryRegistry implements DiscoveryRegistry {
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

    private static final String FORM_CONTENT_TYPE = "application/x-www-form-urlencoded";
    private static final Set<Integer> REDIRECT_STATUSES = Set.of(301, 302, 307, 308);
    private static final int MAX_REDIRECTS = 10;

    private static final int KEY_NOT_FOUND = 100;
    private static final int NODE_EXISTS = 105;

    private final HttpClient client;
    private final String directoryUrl;
    private final HttpUrl parsedDirectoryUrl;
    private final Duration longPollTimeout;

    /**
     * Creates a registry.
     *
     * @param longPollTimeout the timeout of one long poll, after which the directory is read again
     */
    V2DiscoveryRegistry(HttpClient client, String url, Duration longPollTimeout) {
        this.longPollTimeout = longPollTimeout;
        this.client = client;
        this.directoryUrl = url.endsWith("/") ? url.substring(0, url.length() - 1) : url;
        this.parsedDirectoryUrl = HttpUrl.parse(url);
    }

    /**
     * A response of the keys API.
     *
     * @param errorCode etcd's error code; 0 on success
     * @param node the requested node; empty on error
     * @param index the service's current index
     */
    record KeysResponse(int errorCode, Map<?, ?> node, long index) {
        KeysResponse {
            if (node.get("nodes") instanceof List<?> children
                    && !children.stream().allMatch(Map.class::isInstance)) {
                throw new IllegalArgumentException("a node is not a JSON object");
            }
        }
    }

    /**
     * A key.
     *
     * @param name the last segment of its path
     * @param value its value
     * @param createdIndex the index at which it was created
     */
    record Node(String name, String value, long createdIndex) {}

    @Override
    public State read() throws UnavailableException, InterruptedException {
        KeysResponse sizeResponse = sendAndParse("/_config/size", "");
        if (sizeResponse.errorCode == KEY_NOT_FOUND) {
            return new State(Optional.empty(), List.of(), sizeResponse.index);
        }
        KeysResponse directoryResponse = sendAndParse("", "");
        if (directoryResponse.errorCode == KEY_NOT_FOUND) {
            throw DiscoverySession.joinFailure(
                    "token not found", "create a new one: " + commandToSetSize());
        }
        List<Entry> members =
                childNodes(directoryResponse.node).stream()
                        .sorted(Comparator.comparingLong(Node::createdIndex))
                        .map(node -> new Entry(node.name, node.value))
                        .toList();
        return new State(
                Optional.of(parseNode(sizeResponse.node).value.strip()),
                members,
                directoryResponse.index);
    }

    @Override
    public void register(Entry member) throws UnavailableException, InterruptedException {
        String form = "value=" + URLEncoder.encode(member.value(), StandardCharsets.UTF_8);
        KeysResponse response = sendAndParse("/" + member.id() + "?prevExist=false", form);
        if (response.errorCode != NODE_EXISTS) return;
        // Either an earlier attempt of this member succeeded, or another member has the same peer
        // URLs.
        KeysResponse existingResponse = sendAndParse("/" + member.id(), "");
        if (existingResponse.errorCode == 0
                && parseNode(existingResponse.node).value.equals(member.value())) return;
        throw DiscoverySession.joinFailure(
                "found duplicate id",
                "another member has registered with the same --initial-advertise-peer-urls, "
                        + member.value());
    }

    @Override
    public void awaitChange(long revision) throws UnavailableException, InterruptedException {
        String query = "?recursive=true&wait=true&waitIndex=" + (revision + 1);
        try {
            send(query, "", longPollTimeout);
        } catch (SocketTimeoutException e) {
            // Either nothing changed or the service is down. The next read distinguishes the two.
        } catch (IOException e) {
            throw toUnavailableException(e);
        }
    }

    /**
     * Sends a request for a path relative to the discovery directory, and follows redirects. The
     * method is PUT if {@code form} is not empty, and GET otherwise.
     */
    private Response send(String path, String form, Duration timeout)
            throws IOException, InterruptedException {
        HttpUrl url = new HttpUrl(parsedDirectoryUrl.origin(), parsedDirectoryUrl.resolve(path));
        for (int redirects = 0; ; redirects++) {
            String target = url.target().startsWith("/") ? url.target() : "/" + url.target();
            Request request = Request.of(form.isEmpty() ? "GET" : "PUT", target, timeout);
            if (!form.isEmpty()) {
                request =
                        request.withBody(FORM_CONTENT_TYPE, form.getBytes(StandardCharsets.UTF_8));
            }
            Response response;
            try {
                response = client.send(url.origin(), request);
            } catch (IOException e) {
                if (Thread.interrupted()) throw new InterruptedException();
                throw e;
            }
            Optional<String> locationHeader = response.header("Location");
            if (!REDIRECT_STATUSES.contains(response.status()) || locationHeader.isEmpty()) {
                return response;
            }
            if (redirects == MAX_REDIRECTS) throw new IOException("too many redirects");
            url = resolveRedirect(url, locationHeader.get());
        }
    }

    /** Resolves a {@code Location} header that is an absolute URL or an absolute path. */
    private static HttpUrl resolveRedirect(HttpUrl requestUrl, String parsedDirectoryUrl)
            throws IOException {
        try {
            HttpUrl redirectUrl =
                    HttpUrl.parse(
                            parsedDirectoryUrl.startsWith("/")
                                    ? requestUrl.origin() + parsedDirectoryUrl
                                    : parsedDirectoryUrl);
            boolean downgradesToPlaintext =
                    requestUrl.origin().isSecure() && !redirectUrl.origin().isSecure();
            if (!downgradesToPlaintext && !redirectUrl.origin().isUnixSocket()) return redirectUrl;
        } catch (InvalidValueException e) {
            // Reported below.
        }
        throw new IOException("cannot follow the redirect to " + parsedDirectoryUrl);
    }

    private KeysResponse sendAndParse(String path, String form)
            throws UnavailableException, InterruptedException {
        Response response;
        try {
            response = send(path, form, REQUEST_TIMEOUT);
        } catch (IOException e) {
            throw toUnavailableException(e);
        }
        if (response.status() >= 500) {
            throw new UnavailableException(
                    "the discovery service returned HTTP status " + response.status(), null);
        }
        return parseResponse(response.status(), response.header("X-Etcd-Index"), response.text());
    }

    private UnavailableException toUnavailableException(IOException e) {
        if (e instanceof ConnectException || e instanceof UnknownHostException) {
            return new UnavailableException(
                    "cannot connect to "
                            + parsedDirectoryUrl.origin().hostPort()
                            + " or to its proxy",
                    e);
        }
        String reason = e.getMessage() == null ? e.getClass().getSimpleName() : e.getMessage();
        return new UnavailableException(reason, e);
    }

    KeysResponse parseResponse(int status, Optional<String> indexHeader, String body) {
        try {
            if (!(JsonReader.parse(body) instanceof Map<?, ?> fields)) {
                throw new IllegalArgumentException("the response is not a JSON object");
            }
            long index =
                    indexHeader.map(Long::parseLong).orElseGet(() -> toLong(fields.get("index")));
            int errorCode = (int) toLong(fields.get("errorCode"));
            if (errorCode == 0) {
                if (!(fields.get("node") instanceof Map<?, ?> node)) {
                    throw new IllegalArgumentException("the response has no node");
                }
                return new KeysResponse(errorCode, node, index);
            }
            if (errorCode == KEY_NOT_FOUND || errorCode == NODE_EXISTS) {
                return new KeysResponse(errorCode, Map.of(), index);
            }
            throw DiscoverySession.joinFailure(
                    fields.get("message") + " (" + fields.get("cause") + ")",
                    "check that " + directoryUrl + " is a discovery URL and is writable");
        } catch (ClassCastException | IllegalArgumentException e) {
            throw DiscoverySession.joinFailure(
                    "bad discovery endpoint",
                    "%s returned HTTP status %d, but no response of etcd's v2 keys API; check --discovery"
                            .formatted(directoryUrl, status));
        }
    }

    /** Returns the children of a directory, except hidden ones. */
    static List<Node> childNodes(Map<?, ?> directoryNode) {
        List<Node> nodes = new ArrayList<>();
        if (directoryNode.get("nodes") instanceof List<?> children) {
            for (Object element : children) {
                Node node = parseNode((Map<?, ?>) element);
                if (!node.name.startsWith("_")) nodes.add(node);
            }
        }
        return nodes;
    }

    private static Node parseNode(Map<?, ?> fields) {
        String key = String.valueOf(fields.get("key"));
        Object value = fields.get("value");
        return new Node(
                key.substring(key.lastIndexOf('/') + 1),
                value == null ? "" : value.toString(),
                toLong(fields.get("createdIndex")));
    }

    private static long toLong(@Nullable Object value) {
        return value instanceof Double number ? number.longValue() : 0;
    }

    @Override
    public String commandToSetSize() {
        return "curl -X PUT " + directoryUrl + "/_config/size -d value=3";
    }

    @Override
    public void close() {
        client.close();
    }
}
