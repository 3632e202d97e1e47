package io.quorate.engine.service.v2.cluster;

import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.JsonReader;
import io.quorate.api.common.JsonWriter;
import io.quorate.engine.node.Cluster;
import io.quorate.engine.node.membership.MemberIds;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.service.v2.auth.V2Authorizer;
import io.quorate.engine.service.v2.protocol.HttpStatusException;
import io.quorate.engine.service.v2.protocol.JsonResponses;
import io.quorate.engine.service.v2.protocol.V2Backend;
import io.quorate.engine.service.v2.protocol.V2RequestContext;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.RequestValidator;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Member;

import jakarta.inject.Inject;
import jakarta.ws.rs.DELETE;
import jakarta.ws.rs.GET;
import jakarta.ws.rs.POST;
import jakarta.ws.rs.PUT;
import jakarta.ws.rs.Path;
import jakarta.ws.rs.PathParam;
import jakarta.ws.rs.container.ContainerRequestContext;
import jakarta.ws.rs.core.Context;
import jakarta.ws.rs.core.Response;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** The {@code /v2/members} endpoints. */
@Path("/v2/members")
public final class MembersResource {
    private static final String JSON_MEDIA_TYPE = "application/json";

    private final V2Backend backend;
    private final JsonResponses responses;
    private final V2Authorizer authorizer;

    @Inject
    MembersResource(V2Backend backend, JsonResponses responses, V2Authorizer authorizer) {
        this.backend = backend;
        this.responses = responses;
        this.authorizer = authorizer;
    }

    /** Lists the members. */
    @GET
    public Response list(@Context ContainerRequestContext request) {
        authorizer.authorizeClusterRead(request);
        JsonWriter json = JsonWriter.goCompatible().beginObject().name("members").beginArray();
        backend.cluster().membership().members().forEach(member -> writeMember(member, json));
        return responses.jsonLine(200, json.endArray().endObject());
    }

    /** Returns the leader. Waits for a running election. */
    @GET
    @Path("leader")
    public Response leader(@Context ContainerRequestContext request) {
        authorizer.authorizeClusterRead(request);
        Cluster cluster = backend.cluster();
        if (cluster.leader() == 0 && cluster.expectsLeader()) {
            backend.awaitElection();
        }
        Member leader =
                findMember(cluster.leader())
                        .orElseThrow(() -> new HttpStatusException(503, "During election"));
        JsonWriter json = JsonWriter.goCompatible();
        writeMember(leader, json);
        return responses.jsonLine(200, json);
    }

    /** Always responds with 404, because etcd has no endpoint for a single member. */
    @GET
    @Path("{other}")
    public Response getMember() {
        throw new HttpStatusException(404, "Not found");
    }

    private Optional<Member> findMember(long id) {
        return backend.cluster().membership().members().stream()
                .filter(member -> member.id() == id)
                .findAny();
    }

    private static void writeMember(Member member, JsonWriter json) {
        json.beginObject().name("id").value(Long.toHexString(member.id()));
        json.name("name").value(member.name());
        json.name("peerURLs").beginArray();
        member.peerUrls().forEach(json::value);
        json.endArray().name("clientURLs").beginArray();
        member.clientUrls().forEach(json::value);
        json.endArray().endObject();
    }

    /** Adds a member, which must then be started. */
    @POST
    public Response add(@Context ContainerRequestContext request) {
        authorizer.authorizeAdmin(request);
        List<String> urls = readPeerUrls(request);
        long id = MemberIds.joiningMemberId(urls, backend.epochSeconds());
        Member newMember = new Member(id, "", urls, List.of(), false);
        reconfigure(new Command.MemberAdd(newMember), id);
        JsonWriter json = JsonWriter.goCompatible();
        writeMember(newMember, json);
        return responses.jsonLine(201, json);
    }

    /** Changes the peer URLs of a member. */
    @PUT
    @Path("{id}")
    public Response update(
            @Context ContainerRequestContext request, @PathParam("id") String hexId) {
        authorizer.authorizeAdmin(request);
        long id = parseMemberId(hexId);
        reconfigure(new Command.MemberUpdate(id, readPeerUrls(request)), id);
        return responses.empty(204);
    }

    /** Removes a member permanently. */
    @DELETE
    @Path("{id}")
    public Response remove(
            @Context ContainerRequestContext request, @PathParam("id") String hexId) {
        authorizer.authorizeAdmin(request);
        long id = parseMemberId(hexId);
        reconfigure(new Command.MemberRemove(id), id);
        return responses.empty(204);
    }

    private static long parseMemberId(String hexId) {
        try {
            return Long.parseUnsignedLong(hexId, 16);
        } catch (NumberFormatException e) {
            throw new HttpStatusException(404, "No such member: " + hexId);
        }
    }

    private void reconfigure(Command change, long id) {
        try {
            RequestContext.await(backend.cluster().reconfigure(change));
        } catch (EtcdException e) {
            String hexId = Long.toHexString(id);
            throw switch (e.error()) {
                case PEER_URL_EXISTS -> new HttpStatusException(409, "membership: peerURL exists");
                case MEMBER_EXISTS -> new HttpStatusException(409, "membership: ID exists");
                case MEMBER_NOT_FOUND ->
                        backend.cluster().membership().isRemoved(id)
                                ? new HttpStatusException(
                                        410, "Member permanently removed: " + hexId)
                                : new HttpStatusException(404, "No such member: " + hexId);
                case BAD_MEMBER_URLS, UNPAIRED_SURROGATE ->
                        new HttpStatusException(400, e.error().message());
                default -> e;
            };
        }
    }

    private List<String> readPeerUrls(ContainerRequestContext request) {
        String contentType = V2RequestContext.of(request).head().header("content-type");
        String mediaType = contentType.split(";", 2)[0].strip().toLowerCase(Locale.ROOT);
        if (!mediaType.equals(JSON_MEDIA_TYPE)) {
            throw new HttpStatusException(
                    415, "Bad Content-Type " + mediaType + ", accept " + JSON_MEDIA_TYPE);
        }
        List<String> urls = responses.readBody(request, MembersResource::parsePeerUrls);
        try {
            return RequestValidator.parsePeerUrls(urls);
        } catch (InvalidValueException e) {
            throw new HttpStatusException(400, String.valueOf(e.getMessage()));
        }
    }

    public static List<String> parsePeerUrls(String text) {
        JsonReader json = new JsonReader(text);
        List<String> urls = new ArrayList<>();
        for (boolean more = json.beginObject(); more; more = json.moreFields()) {
            if (json.name().equals("peerURLs")) {
                for (boolean moreUrls = json.beginArray();
                        moreUrls;
                        moreUrls = json.moreElements()) {
                    urls.add(json.string());
                }
            } else {
                json.skip();
            }
        }
        return urls;
    }
}
