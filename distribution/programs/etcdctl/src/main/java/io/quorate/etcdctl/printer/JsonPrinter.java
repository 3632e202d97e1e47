package io.quorate.etcdctl.printer;

import com.google.protobuf.Message;

import io.quorate.api.common.JsonWriter;
import io.quorate.api.common.Latin1Strings;
import io.quorate.api.json.EtcdctlJson;
import io.quorate.api.proto.LeaseGrantResponse;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.LeaseLeasesResponse;
import io.quorate.api.proto.LeaseStatus;
import io.quorate.api.proto.LeaseTimeToLiveResponse;
import io.quorate.api.proto.Member;
import io.quorate.api.proto.MemberAddResponse;
import io.quorate.api.proto.MemberListResponse;
import io.quorate.api.proto.MemberPromoteResponse;
import io.quorate.api.proto.MemberRemoveResponse;
import io.quorate.api.proto.MemberUpdateResponse;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.WatchResponse;
import io.quorate.cli.terminal.Terminal;

import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Implements {@code -w json}: one line of JSON per response. Lease and watch responses have the
 * shapes of the Go client's wrapper types, and member responses have their own shape with {@code
 * --hex}.
 */
final class JsonPrinter extends Printer {
    private final boolean hex;

    JsonPrinter(Terminal terminal, boolean hex) {
        super(terminal);
        this.hex = hex;
    }

    @Override
    void printDefault(Message response) {
        printObject(json -> EtcdctlJson.writeFields(response, json));
    }

    /** Prints the JSON while it is written, because it may be larger than the heap. */
    private void printObject(Consumer<JsonWriter> fields) {
        JsonWriter json =
                JsonWriter.goCompatible(part -> terminal.print(Latin1Strings.encodeUtf8(part)));
        fields.accept(json.beginObject());
        terminal.println(Latin1Strings.encodeUtf8(json.endObject().toString()));
    }

    @Override
    public void watch(WatchResponse response) {
        printObject(json -> {
            json.name("Header");
            EtcdctlJson.write(response.getHeader(), json);
            writeSlice(
                    response.getEventsList(), json.name("Events"), e -> EtcdctlJson.write(e, json));
            json.name("CompactRevision").value(response.getCompactRevision());
            json.name("Canceled").value(response.getCanceled());
            json.name("Created").value(response.getCreated());
            json.name("CancelReason").value(response.getCancelReason());
        });
    }

    // ---- leases: header fields are inlined in the response object

    @Override
    public void grant(LeaseGrantResponse response) {
        printObject(json -> {
            EtcdctlJson.writeFields(response.getHeader(), json);
            json.name("ID").value(response.getID());
            json.name("TTL").value(response.getTTL());
            json.name("Error").value(response.getError());
        });
    }

    @Override
    public void keepAlive(LeaseKeepAliveResponse response) {
        printObject(json -> {
            EtcdctlJson.writeFields(response.getHeader(), json);
            json.name("ID").value(response.getID());
            json.name("TTL").value(response.getTTL());
        });
    }

    @Override
    public void timeToLive(LeaseTimeToLiveResponse response, boolean includeKeys) {
        printObject(json -> {
            EtcdctlJson.writeFields(response.getHeader(), json);
            json.name("id").value(response.getID());
            json.name("ttl").value(response.getTTL());
            json.name("granted-ttl").value(response.getGrantedTTL());
            writeSlice(
                    response.getKeysList(),
                    json.name("keys"),
                    key -> json.value(key.toByteArray()));
        });
    }

    @Override
    public void leases(LeaseLeasesResponse response) {
        printObject(json -> {
            EtcdctlJson.writeFields(response.getHeader(), json);
            json.name("leases").beginArray();
            for (LeaseStatus lease : response.getLeasesList()) {
                json.beginObject().name("id").value(lease.getID()).endObject();
            }
            json.endArray();
        });
    }

    // ---- members

    @Override
    public void memberList(MemberListResponse response) {
        if (hex) printHexMembers(response.getHeader(), json -> {}, response.getMembersList());
        else printDefault(response);
    }

    @Override
    public void memberAdd(MemberAddResponse response) {
        if (hex) {
            printHexMembers(
                    response.getHeader(),
                    json -> writeHexMember(response.getMember(), json.name("member")),
                    response.getMembersList());
        } else {
            printDefault(response);
        }
    }

    @Override
    public void memberRemove(long id, MemberRemoveResponse response) {
        if (hex) printHexMembers(response.getHeader(), json -> {}, response.getMembersList());
        else printDefault(response);
    }

    @Override
    public void memberUpdate(long id, MemberUpdateResponse response) {
        if (hex) printHexMembers(response.getHeader(), json -> {}, response.getMembersList());
        else printDefault(response);
    }

    @Override
    public void memberPromote(long id, MemberPromoteResponse response) {
        if (hex) printHexMembers(response.getHeader(), json -> {}, response.getMembersList());
        else printDefault(response);
    }

    private void printHexMembers(
            ResponseHeader header, Consumer<JsonWriter> extraFields, List<Member> members) {
        printObject(json -> {
            writeHexHeader(header, json.name("header"));
            extraFields.accept(json);
            json.name("members").beginArray();
            for (Member member : members) writeHexMember(member, json);
            json.endArray();
        });
    }

    private static void writeHexHeader(ResponseHeader header, JsonWriter json) {
        json.beginObject();
        json.name("cluster_id").value(Long.toHexString(header.getClusterId()));
        json.name("member_id").value(Long.toHexString(header.getMemberId()));
        if (header.getRevision() != 0) json.name("revision").value(header.getRevision());
        if (header.getRaftTerm() != 0) json.name("raft_term").unsigned(header.getRaftTerm());
        json.endObject();
    }

    private static void writeHexMember(Member member, JsonWriter json) {
        json.beginObject().name("ID").value(Long.toHexString(member.getID()));
        if (!member.getName().isEmpty()) json.name("name").value(member.getName());
        writeStringArray("peerURLs", member.getPeerURLsList(), json);
        writeStringArray("clientURLs", member.getClientURLsList(), json);
        if (member.getIsLearner()) json.name("isLearner").value(true);
        json.endObject();
    }

    private static void writeStringArray(String name, List<String> values, JsonWriter json) {
        if (values.isEmpty()) return;
        json.name(name).beginArray();
        for (String value : values) json.value(value);
        json.endArray();
    }

    // ---- endpoints

    private <T> void printObjects(List<T> elements, BiConsumer<T, JsonWriter> fields) {
        JsonWriter json = JsonWriter.goCompatible();
        writeSlice(
                elements,
                json,
                element -> {
                    fields.accept(element, json.beginObject());
                    json.endObject();
                });
        terminal.println(Latin1Strings.encodeUtf8(json.toString()));
    }

    /** Writes an array, or null if it is empty, as Go encodes a nil slice. */
    private static <T> void writeSlice(List<T> elements, JsonWriter json, Consumer<T> writer) {
        if (elements.isEmpty()) {
            json.nullValue();
        } else {
            json.beginArray();
            elements.forEach(writer);
            json.endArray();
        }
    }

    @Override
    public void health(List<EndpointResults.Health> endpoints) {
        printObjects(
                endpoints,
                (health, json) -> {
                    json.name("endpoint").value(Latin1Strings.decodeUtf8(health.endpoint()));
                    json.name("health").value(health.healthy());
                    json.name("took").value(Latin1Strings.decodeUtf8(health.took()));
                    if (!health.error().isEmpty()) {
                        json.name("error").value(Latin1Strings.decodeUtf8(health.error()));
                    }
                });
    }

    @Override
    public void status(List<EndpointResults.Status> endpoints) {
        printObjects(
                endpoints,
                (status, json) ->
                        writeResult(json, status.endpoint(), "Status", status.response()));
    }

    @Override
    public void hashKv(List<EndpointResults.HashKv> endpoints) {
        printObjects(
                endpoints,
                (hash, json) -> writeResult(json, hash.endpoint(), "HashKV", hash.response()));
    }

    private static void writeResult(
            JsonWriter json, String endpoint, String name, Message response) {
        json.name("Endpoint").value(Latin1Strings.decodeUtf8(endpoint));
        EtcdctlJson.write(response, json.name(name));
    }
}
