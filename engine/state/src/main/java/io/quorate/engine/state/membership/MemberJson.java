package io.quorate.engine.state.membership;

import io.quorate.api.common.JsonReader;
import io.quorate.api.common.JsonWriter;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.storage.StorageException;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Converts members to and from etcd's JSON: an object with {@code id} (an unsigned number), {@code
 * peerURLs}, {@code isLearner}, {@code name} and {@code clientURLs}. The last three are omitted if
 * they are false or empty. The output is identical to that of Go's encoder, and unknown input
 * fields are ignored.
 */
public final class MemberJson {
    private final String text;
    private final JsonReader json;
    private boolean isPromotion;

    private MemberJson(String text) {
        this.text = text;
        this.json = new JsonReader(text);
    }

    /** Encodes a member as UTF-8 JSON. */
    public static byte[] write(Member member) {
        JsonWriter json = JsonWriter.goCompatible();
        write(member, json);
        return toUtf8Bytes(json);
    }

    private static void write(Member member, JsonWriter json) {
        json.beginObject().name("id").unsigned(member.id());
        writeStrings("peerURLs", member.peerUrls(), json);
        if (member.learner()) json.name("isLearner").value(true);
        if (!member.name().isEmpty()) json.name("name").value(member.name());
        if (!member.clientUrls().isEmpty()) writeStrings("clientURLs", member.clientUrls(), json);
        json.endObject();
    }

    private static void writeStrings(String name, List<String> values, JsonWriter json) {
        json.name(name).beginArray();
        values.forEach(json::value);
        json.endArray();
    }

    private static byte[] toUtf8Bytes(JsonWriter json) {
        return json.toString().getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Decodes a member.
     *
     * @throws StorageException.CorruptionException if the JSON is not a member
     */
    public static Member read(byte[] json) {
        return new MemberJson(new String(json, StandardCharsets.UTF_8)).parse();
    }

    private Member parse() {
        try {
            return readMember();
        } catch (IllegalArgumentException e) {
            throw new StorageException.CorruptionException(
                    "keyspace members: cannot parse member "
                            + text
                            + "; restore this member from a snapshot or from its peers",
                    e);
        }
    }

    /**
     * Encodes the context of a configuration change that promotes a learner, as etcd does: the
     * member ID and the {@code isPromote} flag.
     */
    public static byte[] writePromotion(long id) {
        JsonWriter json = JsonWriter.goCompatible().beginObject().name("id").unsigned(id);
        json.name("peerURLs").nullValue().name("isPromote").value(true);
        return toUtf8Bytes(json.endObject());
    }

    /**
     * Returns whether the context of a configuration change marks it as a learner promotion.
     *
     * @throws StorageException.CorruptionException if the JSON is not a member
     */
    public static boolean isPromotion(byte[] json) {
        MemberJson reader = new MemberJson(new String(json, StandardCharsets.UTF_8));
        reader.parse();
        return reader.isPromotion;
    }

    /** Encodes members as a JSON array. */
    public static byte[] writeList(List<Member> members) {
        JsonWriter json = JsonWriter.goCompatible().beginArray();
        for (Member member : members) write(member, json);
        return toUtf8Bytes(json.endArray());
    }

    /**
     * Decodes a JSON array of members.
     *
     * @throws StorageException.CorruptionException if the JSON is not such an array
     */
    public static List<Member> readList(byte[] json) {
        MemberJson reader = new MemberJson(new String(json, StandardCharsets.UTF_8));
        List<Member> members = new ArrayList<>();
        try {
            for (boolean more = reader.json.beginArray(); more; more = reader.json.moreElements()) {
                members.add(reader.readMember());
            }
        } catch (IllegalArgumentException e) {
            throw new StorageException.CorruptionException(
                    "not a list of members: " + reader.text, e);
        }
        return members;
    }

    private Member readMember() {
        long id = 0;
        String name = "";
        List<String> peerUrls = List.of();
        List<String> clientUrls = List.of();
        boolean learner = false;
        for (boolean more = json.beginObject(); more; more = json.moreFields()) {
            switch (json.name()) {
                case "id" -> id = Long.parseUnsignedLong(json.literal());
                case "name" -> name = json.string();
                case "peerURLs" -> peerUrls = readStrings();
                case "clientURLs" -> clientUrls = readStrings();
                case "isLearner" -> learner = Boolean.parseBoolean(json.literal());
                case "isPromote" -> isPromotion = Boolean.parseBoolean(json.literal());
                default -> json.skip();
            }
        }
        return new Member(id, name, peerUrls, clientUrls, learner);
    }

    /** Reads an array of strings. A JSON null is read as an empty list. */
    private List<String> readStrings() {
        if (json.kind() == JsonReader.Kind.LITERAL) {
            json.skip();
            return List.of();
        }
        List<String> values = new ArrayList<>();
        for (boolean more = json.beginArray(); more; more = json.moreElements()) {
            values.add(json.string());
        }
        return values;
    }
}
