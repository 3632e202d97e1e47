package io.quorate.engine.service.v2.protocol;

import io.quorate.api.common.JsonWriter;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.http.BufferedBody;
import io.quorate.api.jersey.RawRequest;

import jakarta.ws.rs.container.ContainerRequestContext;
import jakarta.ws.rs.core.MediaType;
import jakarta.ws.rs.core.Response;

import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Builds the responses, and reads the JSON request bodies, of all endpoints other than {@code
 * /v2/keys}.
 */
public final class JsonResponses {
    /** A list of short strings grows most when it is parsed. */
    private static final int PARSED_SIZE_FACTOR = 16;

    public static final BufferedBody.Limit BODY_LIMIT =
            new BufferedBody.Limit(1 << 20, PARSED_SIZE_FACTOR);

    /** The limit on the stored JSON of a user or role. It is parsed as a whole. */
    public static final int MAX_ACCOUNT_CHARS = 64 << 10;

    /** A large response holds one parsed user and one parsed role at a time. */
    private static final long LARGE_RESPONSE_BYTES =
            2L * PARSED_SIZE_FACTOR * MAX_ACCOUNT_CHARS + LargeBody.BUFFER_BYTES;

    /** Few large responses are sent at a time, so that each has room for larger accounts. */
    private static final int MAX_LARGE_RESPONSES = 3;

    private final V2Backend backend;

    public JsonResponses(V2Backend backend) {
        this.backend = backend;
    }

    public Response empty(int status) {
        return builder(status).build();
    }

    /** Returns a JSON response with a trailing newline, as etcd writes most responses. */
    public Response jsonLine(int status, JsonWriter json) {
        return jsonLine(status, json.toString());
    }

    public Response jsonLine(int status, String json) {
        return json(status, json + "\n");
    }

    /**
     * Returns a successful response of any size, with a trailing newline.
     *
     * @param content writes the JSON; may be called twice, the second time on another thread
     */
    public Response jsonLine(ContainerRequestContext request, Consumer<JsonWriter> content) {
        Optional<String> small;
        // This attempt has no reservation, but may parse a large account.
        synchronized (this) {
            small = LargeBody.encodeIfSmall(content);
        }
        if (small.isPresent()) return jsonLine(200, small.get());
        if (RawRequest.of(request).head().method().equals("HEAD")) return json(200, "");
        MemoryPool pool = backend.memory().responses();
        LargeBody body =
                LargeBody.reserve(pool, largeResponseBytes(pool))
                        .withContent(out -> writeChunks(content, out), () -> {});
        return builder(200).type(MediaType.APPLICATION_JSON_TYPE).entity(body).build();
    }

    private static long largeResponseBytes(MemoryPool pool) {
        return Math.max(LARGE_RESPONSE_BYTES, pool.capacityBytes() / MAX_LARGE_RESPONSES);
    }

    /**
     * Returns the length of the largest stored account that may be parsed, which is what the
     * reservation of a large response covers. It is at least {@link #MAX_ACCOUNT_CHARS}.
     */
    public static long maxReadableAccountChars(MemoryPool responses) {
        return (largeResponseBytes(responses) - LargeBody.BUFFER_BYTES) / (2 * PARSED_SIZE_FACTOR);
    }

    private static void writeChunks(Consumer<JsonWriter> content, Consumer<byte[]> out) {
        JsonWriter json =
                JsonWriter.goCompatible(
                        chunk -> out.accept(chunk.getBytes(StandardCharsets.UTF_8)));
        content.accept(json);
        out.accept((json + "\n").getBytes(StandardCharsets.UTF_8));
    }

    Response json(int status, String json) {
        return builder(status)
                .type(MediaType.APPLICATION_JSON_TYPE)
                .entity(json.getBytes(StandardCharsets.UTF_8))
                .build();
    }

    /** Returns an error response with a {@code message} field. */
    public Response error(int status, String message) {
        JsonWriter json = JsonWriter.goCompatible().beginObject().name("message").value(message);
        return json(status, json.endObject().toString());
    }

    private Response.ResponseBuilder builder(int status) {
        return Response.status(status).header(V2Backend.CLUSTER_ID_HEADER, backend.clusterId());
    }

    /**
     * Reads and parses the request body, up to 1 MiB.
     *
     * @param parser throws {@link IllegalArgumentException} if the body is invalid
     * @throws HttpStatusException if the body is invalid or too large
     */
    public <T> T readBody(ContainerRequestContext request, Function<String, T> parser) {
        RawRequest raw = RawRequest.of(request);
        if (raw.isBodyTooLarge()) {
            throw new HttpStatusException(413, "Request body exceeds the limit of 1 MiB.");
        }
        try {
            return parser.apply(new String(raw.body(), StandardCharsets.UTF_8));
        } catch (IllegalArgumentException e) {
            throw new HttpStatusException(400, "Invalid JSON in request body.");
        }
    }
}
