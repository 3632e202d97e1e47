package io.quorate.engine.service.v2;

import io.quorate.api.common.LogFields;
import io.quorate.engine.service.v2.keys.KeyResponse;
import io.quorate.engine.service.v2.protocol.HttpStatusException;
import io.quorate.engine.service.v2.protocol.JsonResponses;
import io.quorate.engine.service.v2.protocol.KeyException;
import io.quorate.engine.service.v2.protocol.V2Backend;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

import jakarta.ws.rs.NotAllowedException;
import jakarta.ws.rs.WebApplicationException;
import jakarta.ws.rs.core.Response;
import jakarta.ws.rs.ext.ExceptionMapper;

import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Maps exceptions from the resources to etcd's error responses. */
final class V2ExceptionMapper implements ExceptionMapper<Throwable> {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.service.v2");

    private final V2Backend backend;
    private final JsonResponses responses;

    V2ExceptionMapper(V2Backend backend, JsonResponses responses) {
        this.backend = backend;
        this.responses = responses;
    }

    @Override
    public Response toResponse(Throwable thrown) {
        return switch (thrown) {
            case KeyException failure -> KeyResponse.of(failure).toJaxRs(backend).build();
            case HttpStatusException failure ->
                    responses.error(failure.status, failure.getMessage());
            case EtcdException e when e.error() == EtcdError.OVERLOADED ->
                    responses.error(429, e.error().message());
            case NotAllowedException e -> methodNotAllowed(e.getResponse().getAllowedMethods());
            case WebApplicationException e -> plainTextResponse(404, "404 page not found").build();
            default -> {
                LOG.log(
                        Level.WARNING,
                        "failed to serve v2 API request",
                        LogFields.of("error", String.valueOf(thrown.getMessage())));
                yield responses.error(500, "Internal Server Error");
            }
        };
    }

    private static Response methodNotAllowed(Set<String> allowedMethods) {
        // Jersey serves HEAD wherever it serves GET, but does not list it.
        String methods =
                Stream.of("HEAD", "GET", "PUT", "POST", "DELETE")
                        .filter(method -> allowedMethods.contains(method.replace("HEAD", "GET")))
                        .collect(Collectors.joining(","));
        return plainTextResponse(405, "Method Not Allowed").header("Allow", methods).build();
    }

    private static Response.ResponseBuilder plainTextResponse(int status, String text) {
        return Response.status(status)
                .type("text/plain; charset=utf-8")
                .header("X-Content-Type-Options", "nosniff")
                .entity((text + "\n").getBytes(StandardCharsets.UTF_8));
    }
}
