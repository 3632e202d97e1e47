package io.quorate.engine.v2;

import io.quorate.engine.tree.TreeCommand;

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

/** The keys, as files in directories. Most requests to them take the {@link KeyShortcut}. */
@Path("/v2/keys{path: (/.*)?}")
public final class KeysResource {
    private final Replica replica;
    private final Keys keys;

    @Inject
    KeysResource(Replica replica, Keys keys) {
        this.replica = replica;
        this.keys = keys;
    }

    /** Reads a key or a directory, or waits for its next change. */
    @GET
    public Response get(@Context ContainerRequestContext request) {
        Call call = Call.of(request);
        KeyRequest asked = KeyRequest.of(call, replica.time());
        if (!asked.isWatch()) return keys.read(call, asked).response(replica).build();
        WatchBody changes = keys.watch(call, asked);
        return new KeyAnswer(200, changes.begun(), "").response(replica).entity(changes).build();
    }

    /** Sets, makes, updates or swaps a key. */
    @PUT
    public Response put(@Context ContainerRequestContext request) {
        return change(Call.of(request), KeyRequest::put);
    }

    /** Makes a key in a directory, under a name that sorts behind those before. */
    @POST
    public Response post(@Context ContainerRequestContext request) {
        return change(Call.of(request), KeyRequest::post);
    }

    /** Removes a key or a directory. */
    @DELETE
    public Response delete(@Context ContainerRequestContext request) {
        return change(Call.of(request), KeyRequest::delete);
    }

    private Response change(Call call, Function<KeyRequest, TreeCommand> command) {
        KeyRequest asked = KeyRequest.of(call, replica.time());
        return keys.change(call, asked, command.apply(asked)).response(replica).build();
    }
}
