package io.quorate.engine.service.discovery;

import io.quorate.api.common.JsonWriter;
import io.quorate.engine.service.discovery.TokenStore.Entry;
import io.quorate.engine.service.discovery.TokenStore.TokenState;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Implements the protocol of {@code discovery.etcd.io}. It issues tokens, and lets members register
 * and list each other under a token, in the format of etcd's v2 keys API. Thread-safe.
 */
final class DiscoveryService {
    private static final Pattern TOKEN_PATH =
            Pattern.compile("/([0-9a-f]{32})(?:/(_config/size|[0-9a-f]{1,16}))?/?");

    private static final int TOKEN_BYTES = 16;
    private static final int DEFAULT_CLUSTER_SIZE = 3;
    private static final int MAX_CLUSTER_SIZE = 1_000;
    private static final int MAX_VALUE_LENGTH = 4_096;

    /**
     * The maximum number of registrations per token. It exceeds the cluster size, because surplus
     * members register before they find that the cluster is full.
     */
    private static final int MAX_MEMBERS = 2 * MAX_CLUSTER_SIZE;

    /** The maximum total length of a token's registrations, which every request reads. */
    private static final int MAX_TOKEN_CHARS = 256 << 10;

    /** Concurrent registrations do not see each other, so each may exceed a token's limits. */
    private static final int MAX_CONCURRENT_REGISTRATIONS = 16;

    /** The long-poll timeout, which matches that of the public discovery service. */
    private static final Duration LONG_POLL_TIMEOUT = Duration.ofMinutes(1);

    private final TokenStore store;
    private final TokenLimits limits;
    private final TokenRateLimiter rateLimiter;
    private final Semaphore registrations = new Semaphore(MAX_CONCURRENT_REGISTRATIONS, true);
    private final SecureRandom random = new SecureRandom();

    /**
     * A request to the service.
     *
     * @param method the HTTP method in upper case
     * @param path the path relative to the service, with a leading slash
     * @param parameters looks up a query or form parameter; returns an empty string if it is absent
     * @param address the client's address
     * @param baseUrl the service's URL as the client sees it, without a trailing slash
     */
    record Request(
            String method,
            String path,
            UnaryOperator<String> parameters,
            String address,
            String baseUrl) {
        private String parameter(String name) {
            return parameters.apply(name);
        }
    }

    /**
     * A response of the service.
     *
     * @param status the HTTP status
     * @param json whether the body is JSON rather than plain text
     * @param body the body
     * @param index the value of {@code X-Etcd-Index}; 0 to omit the header
     */
    record Response(int status, boolean json, String body, long index) {
        private static Response text(int status, String body) {
            return new Response(status, false, body, 0);
        }
    }

    DiscoveryService(TokenStore store, TokenLimits limits, LongSupplier nanoTime) {
        this.store = store;
        this.limits = limits;
        this.rateLimiter = new TokenRateLimiter(limits.tokensPerHour(), nanoTime);
    }

    /** Handles a request. Returns empty if the path does not belong to this service. */
    Optional<Response> handle(Request request) {
        if (request.path.equals("/new")) return Optional.of(createToken(request));
        if (request.path.equals("/health")) return Optional.of(health());
        Matcher matcher = TOKEN_PATH.matcher(request.path);
        if (!matcher.matches()) return Optional.empty();
        String token = matcher.group(1);
        String name = matcher.group(2) == null ? "" : matcher.group(2);
        return Optional.of(
                switch (request.method) {
                    case "GET" -> get(request, token, name);
                    case "PUT" -> put(request, token, name);
                    case "DELETE" -> delete(token, name);
                    default -> methodNotAllowed();
                });
    }

    /** Creates a token for a cluster of the requested size. */
    private Response createToken(Request request) {
        String requestedSize = request.parameter("size");
        int size = DEFAULT_CLUSTER_SIZE;
        if (!requestedSize.isEmpty()) {
            if (!requestedSize.matches("0*[1-9]\\d{0,3}")
                    || Integer.parseInt(requestedSize) > MAX_CLUSTER_SIZE) {
                return Response.text(
                        400, "size must be a number from 1 to %d\n".formatted(MAX_CLUSTER_SIZE));
            }
            size = Integer.parseInt(requestedSize);
        }
        if (!rateLimiter.tryAcquire(request.address)) {
            return Response.text(
                    429,
                    "rate limit exceeded: %s has created %d tokens within an hour; retry later\n"
                            .formatted(request.address, limits.tokensPerHour()));
        }
        byte[] bytes = new byte[TOKEN_BYTES];
        random.nextBytes(bytes);
        String token = HexFormat.of().formatHex(bytes);
        store.create(token, size, limits.ttl());
        return Response.text(200, request.baseUrl + "/" + token);
    }

    /** Reports healthy if the store can be read. */
    private Response health() {
        store.read("0".repeat(2 * TOKEN_BYTES));
        return Response.text(200, "OK");
    }

    private Response get(Request request, String token, String name) {
        TokenState state = store.read(token);
        if (state.size().isEmpty()) return notFound(token, state);
        if (request.parameter("wait").equals("true")) {
            return awaitChange(request, token, name, state);
        }
        if (name.isEmpty()) return directoryResponse(token, state);
        return findEntry(name, state)
                .map(entry -> nodeResponse(200, "get", token, entry, state.revision()))
                .orElseGet(() -> notFound(token + "/" + name, state));
    }

    private static Optional<Entry> findEntry(String name, TokenState state) {
        if (name.equals("_config/size")) return state.size();
        return state.members().stream().filter(member -> member.id().equals(name)).findFirst();
    }

    /**
     * Long-polls for the first change at or after an index. Like a v2 watch, it returns one change
     * per request.
     */
    private Response awaitChange(Request request, String token, String name, TokenState state) {
        long waitIndex = state.revision() + 1;
        String index = request.parameter("waitIndex");
        if (index.matches("\\d{1,18}") && !index.matches("0+")) waitIndex = Long.parseLong(index);
        // Only the revision is used after the wait, so that a long poll retains no members.
        long revision = state.revision();
        Optional<Entry> change = firstChange(name, state, waitIndex);
        if (change.isEmpty()) {
            store.awaitChange(token, waitIndex, LONG_POLL_TIMEOUT);
            change = firstChange(name, store.read(token), waitIndex);
        }
        // Clients retry after an empty response.
        return change.map(entry -> nodeResponse(200, "create", token, entry, revision))
                .orElseGet(() -> new Response(200, true, "", revision));
    }

    private static Optional<Entry> firstChange(String name, TokenState state, long waitIndex) {
        return state.members().stream()
                .filter(member -> name.isEmpty() || member.id().equals(name))
                .filter(member -> member.modRevision() >= waitIndex)
                .min(Comparator.comparingLong(Entry::modRevision));
    }

    private Response put(Request request, String token, String name) {
        if (name.isEmpty() || name.startsWith("_")) return methodNotAllowed();
        String value = request.parameter("value");
        if (value.indexOf('=') < 1 || value.length() > MAX_VALUE_LENGTH) {
            return Response.text(400, "the value must be name=url\n");
        }
        registrations.acquireUninterruptibly();
        try {
            return register(token, name, value, request.parameter("prevExist").equals("false"));
        } finally {
            registrations.release();
        }
    }

    private Response register(String token, String name, String value, boolean mustNotExist) {
        TokenState state = store.read(token);
        if (state.size().isEmpty()) return notFound(token, state);
        int otherChars =
                state.members().stream()
                        .filter(member -> !member.id().equals(name))
                        .mapToInt(member -> member.value().length())
                        .sum();
        if (state.members().size() >= MAX_MEMBERS
                || otherChars + value.length() > MAX_TOKEN_CHARS) {
            return Response.text(403, "too many members\n");
        }
        if (!store.put(token, name, value, mustNotExist)) {
            return errorResponse(412, 105, "Key already exists", token + "/" + name, state);
        }
        TokenState stateAfterPut = store.read(token);
        return findEntry(name, stateAfterPut)
                .map(entry -> nodeResponse(201, "create", token, entry, stateAfterPut.revision()))
                .orElseGet(() -> notFound(token + "/" + name, stateAfterPut));
    }

    private Response delete(String token, String name) {
        if (name.isEmpty() || name.startsWith("_")) return methodNotAllowed();
        TokenState state = store.read(token);
        Optional<Entry> entry = findEntry(name, state);
        if (entry.isEmpty()) return notFound(token + "/" + name, state);
        store.delete(token, name);
        return nodeResponse(200, "delete", token, entry.get(), state.revision());
    }

    // ---- JSON of the v2 keys API

    private static Response nodeResponse(
            int status, String action, String token, Entry entry, long index) {
        JsonWriter json = JsonWriter.plain().beginObject().name("action").value(action);
        writeNode(json.name("node"), token, entry);
        return new Response(
                status, true, json.endObject() + "\n", Math.max(index, entry.modRevision()));
    }

    private static Response directoryResponse(String token, TokenState state) {
        Entry size = state.size().orElseThrow();
        JsonWriter json = JsonWriter.plain().beginObject().name("action").value("get");
        json.name("node")
                .beginObject()
                .name("key")
                .value(registryKey(token))
                .name("dir")
                .value(true);
        List<Entry> members = state.members();
        if (!members.isEmpty()) {
            json.name("nodes").beginArray();
            for (Entry member : members) writeNode(json, token, member);
            json.endArray();
        }
        json.name("modifiedIndex").value(size.modRevision());
        json.name("createdIndex").value(size.createRevision()).endObject();
        return new Response(200, true, json.endObject() + "\n", state.revision());
    }

    private static void writeNode(JsonWriter json, String token, Entry entry) {
        json.beginObject().name("key").value(registryKey(token + "/" + entry.id()));
        json.name("value").value(entry.value());
        json.name("modifiedIndex").value(entry.modRevision());
        json.name("createdIndex").value(entry.createRevision()).endObject();
    }

    private static Response notFound(String path, TokenState state) {
        return errorResponse(404, 100, "Key not found", path, state);
    }

    private static Response errorResponse(
            int status, int code, String message, String path, TokenState state) {
        JsonWriter json = JsonWriter.plain().beginObject().name("errorCode").value(code);
        json.name("message").value(message).name("cause").value(registryKey(path));
        json.name("index").value(state.revision());
        return new Response(status, true, json.endObject() + "\n", state.revision());
    }

    private static Response methodNotAllowed() {
        return Response.text(405, "Method Not Allowed\n");
    }

    private static String registryKey(String path) {
        return "/_etcd/registry/" + path;
    }
}
