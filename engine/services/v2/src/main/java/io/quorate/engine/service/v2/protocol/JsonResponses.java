package io.quorate.engine.service.v2.protocol;

import io.quorate.api.common.JsonWriter;

import jakarta.ws.rs.container.ContainerRequestContext;
import jakarta.ws.rs.core.MediaType;
import jakarta.ws.rs.core.Response;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.function.Function;

/** Answers about whatever is no key, and the JSON that comes with such requests. */
public final class JsonResponses {
    private static final int MAX_BODY_BYTES = 1 << 20;

    private final LocalMember member;

    public JsonResponses(LocalMember member) {
        this.member = member;
    }

    public Response empty(int status) {
        return builder(status).build();
    }

    /** JSON with an end of line, as most answers have it. */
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

    /** An error in a sentence. */
    public Response error(int status, String message) {
        JsonWriter json = JsonWriter.goCompatible().beginObject().name("message").value(message);
        return json(status, json.endObject().toString());
    }

    private Response.ResponseBuilder builder(int status) {
        return Response.status(status).header(LocalMember.CLUSTER_ID_HEADER, member.clusterId());
    }

    /**
     * What a client has sent.
     *
     * @param parser throws an IllegalArgumentException for what is not as it must be
     * @throws HttpStatusException for that, and for a body without end
     */
    public <T> T readBody(ContainerRequestContext request, Function<String, T> parser) {
        try {
            byte[] body = request.getEntityStream().readNBytes(MAX_BODY_BYTES);
            return parser.apply(new String(body, StandardCharsets.UTF_8));
        } catch (IllegalArgumentException | IOException e) {
            throw new HttpStatusException(400, "Invalid JSON in request body.");
        }
    }
}
