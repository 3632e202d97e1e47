package io.quorate.engine.service.v2.protocol;

import io.quorate.api.common.JsonWriter;

import jakarta.ws.rs.container.ContainerRequestContext;
import jakarta.ws.rs.core.MediaType;
import jakarta.ws.rs.core.Response;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.function.Function;

/**
 * Builds the responses, and reads the JSON request bodies, of all endpoints other than {@code
 * /v2/keys}.
 */
public final class JsonResponses {
    private static final int MAX_BODY_BYTES = 1 << 20;

    private final LocalMember member;

    public JsonResponses(LocalMember member) {
        this.member = member;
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
        return Response.status(status).header(LocalMember.CLUSTER_ID_HEADER, member.clusterId());
    }

    /**
     * Reads and parses the request body, up to 1 MiB.
     *
     * @param parser throws {@link IllegalArgumentException} if the body is invalid
     * @throws HttpStatusException if the body is invalid, too large or unreadable
     */
    public <T> T readBody(ContainerRequestContext request, Function<String, T> parser) {
        try {
            byte[] body = request.getEntityStream().readNBytes(MAX_BODY_BYTES + 1);
            if (body.length > MAX_BODY_BYTES) {
                throw new HttpStatusException(413, "Request body exceeds the limit of 1 MiB.");
            }
            return parser.apply(new String(body, StandardCharsets.UTF_8));
        } catch (IllegalArgumentException | IOException e) {
            throw new HttpStatusException(400, "Invalid JSON in request body.");
        }
    }
}
