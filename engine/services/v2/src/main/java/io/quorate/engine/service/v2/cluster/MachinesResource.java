package io.quorate.engine.service.v2.cluster;

import io.quorate.engine.service.v2.auth.V2Authorizer;
import io.quorate.engine.service.v2.protocol.V2Backend;

import jakarta.inject.Inject;
import jakarta.ws.rs.GET;
import jakarta.ws.rs.Path;
import jakarta.ws.rs.container.ContainerRequestContext;
import jakarta.ws.rs.core.Context;
import jakarta.ws.rs.core.Response;

import java.util.stream.Collectors;

/** The {@code /v2/machines} endpoint, from which clients discover the members. */
@Path("/v2/machines")
public final class MachinesResource {
    private final V2Backend backend;
    private final V2Authorizer authorizer;

    @Inject
    MachinesResource(V2Backend backend, V2Authorizer authorizer) {
        this.backend = backend;
        this.authorizer = authorizer;
    }

    /** Returns the client URLs of all members as one line of plain text. */
    @GET
    public Response list(@Context ContainerRequestContext request) {
        authorizer.authorizeClusterRead(request);
        String urls =
                backend.cluster().membership().members().stream()
                        .flatMap(member -> member.clientUrls().stream())
                        .sorted()
                        .collect(Collectors.joining(", "));
        return Response.ok(urls, "text/plain; charset=utf-8").build();
    }
}
