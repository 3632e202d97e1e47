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
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What {@code discovery.etcd.io} does (DS-10 to DS-12): hands out tokens, and shows and takes what
 * members write there, in the form of etcd's v2 API, whose clients they are. Thread-safe.
 */
final class DiscoveryService {
    private static final Pattern TOKEN_PATH =
            Pattern.compile("/([0-9a-f]{32})(?:/(_config/size|[0-9a-f]{1,16}))?/?");

    private static final int TOKEN_BYTES = 16;
    private static final int DEFAULT_CLUSTER_SIZE = 3;
    private static final int MAX_CLUSTER_SIZE = 1_000;
    private static final int MAX_VALUE_LENGTH = 4_096;

    /** Members beyond the size may come and be refused; many more are a mistake. */
    private static final int MAX_MEMBERS = 2 * MAX_CLUSTER_SIZE;

    /** As long as the public registry lets a client wait. */
    private static final Duration LONG_POLL_TIMEOUT = Duration.ofMinutes(1);

    private final TokenStore store;
    private final TokenLimits limits;
    private final TokenRateLimiter rateLimiter;
    private final SecureRandom random = new SecureRandom();

    /**
     * @param method in upper case
     * @param path below the registry's own, with a slash at its beginning
     * @param parameters values of the query or of the form by their names; empty when not given
     * @param address of the client
     * @param baseUrl URL of the registry as the client knows it, without a slash at its end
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
     * @param json whether the body is JSON; else it is plain text
     * @param index for the field {@code X-Etcd-Index}; 0 for none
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

    /** Empty for a path that is none of the registry's. */
    Optional<Response> handle(Request request) {
        if (request.path.equals("/new")) return Optional.of(create(request));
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

    /** Makes a token for a cluster of a size (DS-10). */
    private Response create(Request request) {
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
                    "%s has had %d new tokens within an hour; come back later\n"
                            .formatted(request.address, limits.tokensPerHour()));
        }
        byte[] bytes = new byte[TOKEN_BYTES];
        random.nextBytes(bytes);
        String token = HexFormat.of().formatHex(bytes);
        store.create(token, size, limits.ttl());
        return Response.text(200, request.baseUrl + "/" + token);
    }

    /** Healthy is a registry that can read its store. */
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
        if (name.isEmpty()) return directory(token, state);
        return entry(name, state)
                .map(found -> node(200, "get", token, found, state.revision()))
                .orElseGet(() -> notFound(token + "/" + name, state));
    }

    private static Optional<Entry> entry(String name, TokenState state) {
        if (name.equals("_config/size")) return state.size();
        return state.members().stream().filter(member -> member.id().equals(name)).findFirst();
    }

    /** The first change from an index on, one at a time, as watchers of the v2 API get them. */
    private Response awaitChange(Request request, String token, String name, TokenState state) {
        long waitIndex = state.revision() + 1;
        String index = request.parameter("waitIndex");
        if (index.matches("\\d{1,18}") && !index.matches("0+")) waitIndex = Long.parseLong(index);
        Optional<Entry> change = firstChange(name, state, waitIndex);
        if (change.isEmpty()) {
            store.awaitChange(token, waitIndex, LONG_POLL_TIMEOUT);
            change = firstChange(name, store.read(token), waitIndex);
        }
        // Clients ask again when there is nothing in the answer.
        return change.map(found -> node(200, "create", token, found, state.revision()))
                .orElseGet(() -> new Response(200, true, "", state.revision()));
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
        TokenState state = store.read(token);
        if (state.size().isEmpty()) return notFound(token, state);
        if (state.members().size() >= MAX_MEMBERS) return Response.text(403, "too many members\n");
        boolean create = request.parameter("prevExist").equals("false");
        if (!store.put(token, name, value, create)) {
            return error(412, 105, "Key already exists", token + "/" + name, state);
        }
        TokenState written = store.read(token);
        return entry(name, written)
                .map(found -> node(201, "create", token, found, written.revision()))
                .orElseGet(() -> notFound(token + "/" + name, written));
    }

    private Response delete(String token, String name) {
        if (name.isEmpty() || name.startsWith("_")) return methodNotAllowed();
        TokenState state = store.read(token);
        Optional<Entry> found = entry(name, state);
        if (found.isEmpty()) return notFound(token + "/" + name, state);
        store.delete(token, name);
        return node(200, "delete", token, found.get(), state.revision());
    }

    // ---- etcd's JSON

    private static Response node(int status, String action, String token, Entry entry, long index) {
        JsonWriter json = JsonWriter.plain().beginObject().name("action").value(action);
        write(json.name("node"), token, entry);
        return new Response(
                status, true, json.endObject() + "\n", Math.max(index, entry.modRevision()));
    }

    private static Response directory(String token, TokenState state) {
        Entry size = state.size().orElseThrow();
        JsonWriter json = JsonWriter.plain().beginObject().name("action").value("get");
        json.name("node").beginObject().name("key").value(key(token)).name("dir").value(true);
        List<Entry> members = state.members();
        if (!members.isEmpty()) {
            json.name("nodes").beginArray();
            for (Entry member : members) write(json, token, member);
            json.endArray();
        }
        json.name("modifiedIndex").value(size.modRevision());
        json.name("createdIndex").value(size.createRevision()).endObject();
        return new Response(200, true, json.endObject() + "\n", state.revision());
    }

    private static void write(JsonWriter json, String token, Entry entry) {
        json.beginObject().name("key").value(key(token + "/" + entry.id()));
        json.name("value").value(entry.value());
        json.name("modifiedIndex").value(entry.modRevision());
        json.name("createdIndex").value(entry.createRevision()).endObject();
    }

    private static Response notFound(String path, TokenState state) {
        return error(404, 100, "Key not found", path, state);
    }

    private static Response error(
            int status, int code, String text, String path, TokenState state) {
        JsonWriter json = JsonWriter.plain().beginObject().name("errorCode").value(code);
        json.name("message").value(text).name("cause").value(key(path));
        json.name("index").value(state.revision());
        return new Response(status, true, json.endObject() + "\n", state.revision());
    }

    private static Response methodNotAllowed() {
        return Response.text(405, "Method Not Allowed\n");
    }

    private static String key(String path) {
        return "/_etcd/registry/" + path;
    }
}
