package io.quorate.engine.service.peer;

import io.quorate.api.common.JsonReader;
import io.quorate.api.common.JsonWriter;
import io.quorate.engine.node.peer.PeerProgress;
import io.quorate.engine.state.mvcc.KvHash;
import io.quorate.engine.v2store.V2StoreHash;

import java.io.IOException;
import java.util.Map;

/**
 * Encodes and parses the JSON responses with a member's hashes, progress and version. A parser
 * throws {@link IOException} for a malformed response, and ignores unknown fields.
 */
final class StatusCodec {
    private StatusCodec() {}

    static String toJson(V2StoreHash hash) {
        return "{\"index\":%s,\"hash\":%s}"
                .formatted(Long.toUnsignedString(hash.index()), Long.toUnsignedString(hash.hash()));
    }

    static String toJson(KvHash hash) {
        return "{\"header\":{\"revision\":%d},\"hash\":%d,\"compact_revision\":%d,\"hash_revision\":%d}"
                .formatted(
                        hash.revision(),
                        Integer.toUnsignedLong(hash.hash()),
                        hash.compactRevision(),
                        hash.hashRevision());
    }

    static String toJson(PeerProgress progress) {
        JsonWriter json = JsonWriter.plain().beginObject();
        json.name("term").value(progress.term());
        json.name("committed").value(progress.committedIndex());
        json.name("applied").value(progress.appliedIndex());
        json.name("bytes").value(progress.dbBytes());
        json.name("millis").value(progress.clockMillis());
        json.name("version").value(progress.release());
        json.name("product").value(progress.product());
        json.name("backend").value(progress.backend());
        json.name("replica").value(progress.replica());
        json.name("priority").value(progress.priority());
        return json.endObject().toString();
    }

    static PeerProgress parseProgress(String body) throws IOException {
        Map<?, ?> fields = parseObject(body);
        return new PeerProgress(
                number(fields, "term"),
                number(fields, "committed"),
                number(fields, "applied"),
                number(fields, "bytes"),
                number(fields, "millis"),
                text(fields, "version"),
                text(fields, "product"),
                text(fields, "backend"),
                Boolean.TRUE.equals(fields.get("replica")),
                (int) number(fields, "priority"));
    }

    /** Returns the release in a response of {@link VersionEndpoint}, or an empty string. */
    static String parseVersion(String body) throws IOException {
        return text(parseObject(body), "etcdserver");
    }

    private static Map<?, ?> parseObject(String body) throws IOException {
        try {
            if (JsonReader.parse(body) instanceof Map<?, ?> fields) return fields;
            throw new IOException("the response is not a JSON object");
        } catch (IllegalArgumentException e) {
            throw new IOException("the response is not JSON", e);
        }
    }

    private static long number(Map<?, ?> fields, String name) {
        return fields.get(name) instanceof Number number ? number.longValue() : 0;
    }

    private static String text(Map<?, ?> fields, String name) {
        return fields.get(name) instanceof String text ? text : "";
    }

    static V2StoreHash parseV2Hash(String body) throws IOException {
        long index = 0;
        long hash = 0;
        JsonReader json = new JsonReader(body);
        try {
            for (boolean more = json.beginObject(); more; more = json.moreFields()) {
                switch (json.name()) {
                    case "index" -> index = Long.parseUnsignedLong(json.literal());
                    case "hash" -> hash = Long.parseUnsignedLong(json.literal());
                    default -> json.skip(); // added by a later release
                }
            }
            json.end();
        } catch (IllegalArgumentException e) {
            throw new IOException("invalid hash response: " + body, e);
        }
        return new V2StoreHash(index, hash);
    }

    /**
     * Parses a HashKV response. Zero fields may be omitted, and etcd 3.5 does not echo the
     * requested revision.
     */
    static KvHash parseKvHash(String body, long requestedRevision) throws IOException {
        long hash = 0;
        long compactRevision = 0;
        long hashRevision = requestedRevision;
        long revision = 0;
        JsonReader json = new JsonReader(body);
        try {
            for (boolean more = json.beginObject(); more; more = json.moreFields()) {
                switch (json.name()) {
                    case "header" -> revision = parseHeaderRevision(json);
                    case "hash" -> hash = Long.parseLong(json.literal());
                    case "compact_revision" -> compactRevision = Long.parseLong(json.literal());
                    case "hash_revision" -> hashRevision = Long.parseLong(json.literal());
                    default -> json.skip(); // added by a later release
                }
            }
            json.end();
        } catch (IllegalArgumentException e) {
            throw new IOException("invalid hash response: " + body, e);
        }
        if (revision == 0) {
            throw new IOException("invalid hash response: " + body);
        }
        return new KvHash((int) hash, compactRevision, hashRevision, revision);
    }

    private static long parseHeaderRevision(JsonReader json) {
        long revision = 0;
        for (boolean more = json.beginObject(); more; more = json.moreFields()) {
            if (json.name().equals("revision")) revision = Long.parseLong(json.literal());
            else json.skip();
        }
        return revision;
    }
}
