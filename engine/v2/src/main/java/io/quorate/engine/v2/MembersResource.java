package io.quorate.engine.v2;

import io.quorate.api.text.BadValue;
import io.quorate.api.text.JsonReader;
import io.quorate.api.text.JsonWriter;
import io.quorate.engine.node.MemberIds;
import io.quorate.engine.state.Command;
import io.quorate.engine.state.EtcdException;
import io.quorate.engine.state.Member;
import io.quorate.engine.state.RequestChecks;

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

/** The members of the cluster. */
@Path("/v2/members")
public final class MembersResource {
    private static final String JSON = "application/json";

    private final Replica replica;
    private final Answers answers;
    private final Access access;

    @Inject
    MembersResource(Replica replica, Answers answers, Access access) {
        this.replica = replica;
        this.answers = answers;
        this.access = access;
    }

    /** Lists them. */
    @GET
    public Response list(@Context ContainerRequestContext request) {
        access.toCluster(request);
        JsonWriter json = JsonWriter.likeGo().beginObject().name("members").beginArray();
        replica.node().state().members().forEach(member -> write(member, json));
        return answers.line(200, json.endArray().endObject());
    }

    /** Tells the leader. */
    @GET
    @Path("leader")
    public Response leader(@Context ContainerRequestContext request) {
        access.toCluster(request);
        Member leader =
                member(replica.node().leader())
                        .orElseThrow(() -> new MessageFailure(503, "During election"));
        JsonWriter json = JsonWriter.likeGo();
        write(leader, json);
        return answers.line(200, json);
    }

    /** A member is found in the list only, as in etcd. */
    @GET
    @Path("{other}")
    public Response other() {
        throw new MessageFailure(404, "Not found");
    }

    private Optional<Member> member(long id) {
        return replica.node().state().members().stream()
                .filter(member -> member.id() == id)
                .findAny();
    }

    private static void write(Member member, JsonWriter json) {
        json.beginObject().name("id").value(Long.toHexString(member.id()));
        json.name("name").value(member.name());
        json.name("peerURLs").beginArray();
        member.peerUrls().forEach(json::value);
        json.endArray().name("clientURLs").beginArray();
        member.clientUrls().forEach(json::value);
        json.endArray().endObject();
    }

    /** Adds a member, which is to be started afterwards. */
    @POST
    public Response add(@Context ContainerRequestContext request) {
        access.toAll(request);
        List<String> urls = peerUrls(request);
        long id = MemberIds.joiningMember(urls, replica.seconds());
        Member added = new Member(id, "", urls, List.of(), false);
        reconfigure(new Command.MemberAdd(added), id);
        JsonWriter json = JsonWriter.likeGo();
        write(added, json);
        return answers.line(201, json);
    }

    /** Gives a member other peer URLs. */
    @PUT
    @Path("{id}")
    public Response update(@Context ContainerRequestContext request, @PathParam("id") String hex) {
        access.toAll(request);
        long id = id(hex);
        reconfigure(new Command.MemberUpdate(id, peerUrls(request)), id);
        return answers.empty(204);
    }

    /** Takes a member out for good. */
    @DELETE
    @Path("{id}")
    public Response remove(@Context ContainerRequestContext request, @PathParam("id") String hex) {
        access.toAll(request);
        long id = id(hex);
        reconfigure(new Command.MemberRemove(id), id);
        return answers.empty(204);
    }

    private static long id(String hex) {
        try {
            return Long.parseUnsignedLong(hex, 16);
        } catch (NumberFormatException e) {
            throw new MessageFailure(404, "No such member: " + hex);
        }
    }

    private void reconfigure(Command change, long id) {
        try {
            replica.reconfigure(change);
        } catch (EtcdException refused) {
            String hex = Long.toHexString(id);
            throw switch (refused.error()) {
                case PEER_URL_EXISTS -> new MessageFailure(409, "membership: peerURL exists");
                case MEMBER_EXISTS -> new MessageFailure(409, "membership: ID exists");
                case MEMBER_NOT_FOUND ->
                        replica.node().state().isRemovedMember(id)
                                ? new MessageFailure(410, "Member permanently removed: " + hex)
                                : new MessageFailure(404, "No such member: " + hex);
                case BAD_MEMBER_URLS, UNPAIRED_SURROGATE ->
                        new MessageFailure(400, refused.getMessage());
                default -> refused;
            };
        }
    }

    private List<String> peerUrls(ContainerRequestContext request) {
        String given = Call.of(request).head().header("content-type");
        String type = given.split(";", 2)[0].strip().toLowerCase(Locale.ROOT);
        if (!type.equals(JSON)) {
            throw new MessageFailure(415, "Bad Content-Type " + type + ", accept " + JSON);
        }
        List<String> urls = answers.body(request, MembersResource::urls);
        try {
            return RequestChecks.peerUrls(urls);
        } catch (BadValue e) {
            throw new MessageFailure(400, e.getMessage());
        }
    }

    static List<String> urls(String text) {
        JsonReader json = new JsonReader(text);
        List<String> urls = new ArrayList<>();
        for (boolean more = json.beginObject(); more; more = json.moreFields()) {
            if (json.name().equals("peerURLs")) {
                for (boolean url = json.beginArray(); url; url = json.moreElements()) {
                    urls.add(json.text());
                }
            } else {
                json.skip();
            }
        }
        return urls;
    }
}
