package io.quorate.engine.service.v2.keys;

import io.quorate.engine.service.v2.protocol.KeyRequest;
import io.quorate.engine.service.v2.protocol.V2Backend;
import io.quorate.engine.service.v2.protocol.V2RequestContext;
import io.quorate.engine.v2store.V2Command;

import jakarta.inject.Inject;
import jakarta.ws.rs.DELETE;
import jakarta.ws.rs.GET;
import jakarta.ws.rs.POST;
import jakarta.ws.rs.PUT;
import jakarta.ws.rs.Path;
import jakarta.ws.rs.container.ContainerRequestContext;
import jakarta.ws.rs.core.Context;
import jakarta.ws.rs.core.Response;

import java.util.function.Function;

/**
 * The {@code /v2/keys} endpoint, a hierarchy of keys and directories. Most requests take the {@link
 * KeysFastPath} instead.
 */
@Path("/v2/keys{path: (/.*)?}")
public final class KeysResource {
    private final V2Backend backend;
    private final KeyService keyService;

    @Inject
    KeysResource(V2Backend backend, KeyService keyService) {
        this.backend = backend;
        this.keyService = keyService;
    }

    /** Reads a key or a directory, or watches it for changes. */
    @GET
    public Response get(@Context ContainerRequestContext request) {
        V2RequestContext call = V2RequestContext.of(request);
        KeyRequest keyRequest = KeyRequest.of(call, backend);
        if (!keyRequest.isWatch()) {
            return keyService.read(call, keyRequest).toJaxRs(backend).build();
        }
        WatchBody watchBody = keyService.watch(call, keyRequest);
        return new KeyResponse(200, watchBody.startIndex(), watchBody).toJaxRs(backend).build();
    }

    /** Sets, creates, updates or compare-and-swaps a key. */
    @PUT
    public Response put(@Context ContainerRequestContext request) {
        return write(V2RequestContext.of(request), KeyRequest::toPutCommand);
    }

    /** Creates an in-order key in a directory, with a name that sorts after all earlier ones. */
    @POST
    public Response post(@Context ContainerRequestContext request) {
        return write(V2RequestContext.of(request), KeyRequest::toPostCommand);
    }

    /** Deletes a key or a directory. */
    @DELETE
    public Response delete(@Context ContainerRequestContext request) {
        return write(V2RequestContext.of(request), KeyRequest::toDeleteCommand);
    }

    private Response write(V2RequestContext call, Function<KeyRequest, V2Command> toCommand) {
        KeyRequest keyRequest = KeyRequest.of(call, backend);
        return keyService
                .write(call, keyRequest, toCommand.apply(keyRequest))
                .toJaxRs(backend)
                .build();
    }
}
