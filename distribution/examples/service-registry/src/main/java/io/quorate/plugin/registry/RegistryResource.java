package io.quorate.plugin.registry;

import io.quorate.plugin.registry.v1.Instance;
import io.quorate.spi.service.Store;
import io.quorate.spi.service.StoreException;

import jakarta.inject.Inject;
import jakarta.ws.rs.DELETE;
import jakarta.ws.rs.DefaultValue;
import jakarta.ws.rs.FormParam;
import jakarta.ws.rs.GET;
import jakarta.ws.rs.PUT;
import jakarta.ws.rs.Path;
import jakarta.ws.rs.PathParam;
import jakarta.ws.rs.Produces;
import jakarta.ws.rs.core.MediaType;

import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;

import java.io.StringWriter;

/** The REST API of the registry, for one request. */
@Path("v1/services/{service}")
public final class RegistryResource {
    private static final JsonFactory JSON = new JsonFactory();

    private final Registry registry;
    private final Store store;

    @Inject
    public RegistryResource(Registry registry, Store store) {
        this.registry = registry;
        this.store = store;
    }

    /** Returns the instances of a service, in the JSON form of the gRPC response. */
    @GET
    @Produces(MediaType.APPLICATION_JSON)
    public String resolve(@PathParam("service") String service) {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = JSON.createGenerator(ObjectWriteContext.empty(), text)) {
            json.writeStartObject().writeArrayPropertyStart("instances");
            for (Instance instance : registry.resolve(store, service)) {
                json.writeStartObject()
                        .writeStringProperty("id", instance.getId())
                        .writeStringProperty("address", instance.getAddress())
                        .writeEndObject();
            }
            json.writeEndArray().writeEndObject();
        }
        return text + "\n";
    }

    /** Adds an instance, or extends its registration. */
    @PUT
    @Path("{id}")
    public void register(
            @PathParam("service") String service,
            @PathParam("id") String id,
            @FormParam("address") @DefaultValue("") String address,
            @FormParam("ttl") long ttlSeconds) {
        registry.register(store, service, id, address, ttlSeconds);
    }

    /** Removes an instance. */
    @DELETE
    @Path("{id}")
    public void deregister(@PathParam("service") String service, @PathParam("id") String id) {
        if (!registry.deregister(store, service, id)) {
            throw new StoreException(
                    StoreException.Code.NOT_FOUND, "the instance is not registered");
        }
    }
}
