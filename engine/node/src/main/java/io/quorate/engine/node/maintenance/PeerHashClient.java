package io.quorate.engine.node.maintenance;

import static java.lang.System.Logger.Level.WARNING;

import com.google.protobuf.ByteString;

import io.quorate.api.common.JsonReader;
import io.quorate.api.common.LogFields;
import io.quorate.api.http.client.Request;
import io.quorate.engine.node.peer.PeerHttpClient;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.mvcc.KvHash;
import io.quorate.engine.v2store.V2StoreHash;
import io.quorate.spi.storage.LogIdentity;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Fetches hashes from the peer URLs of the other members. Members and their URLs are tried
 * sequentially, so each unresponsive URL costs one timeout.
 */
public final class PeerHashClient implements PeerHashes {
    /** The request header with the cluster identity of the sender, in Base64 (ADR 41). */
    public static final String IDENTITY_HEADER = "X-Quorate-Cluster-Identity";

    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    private final LogIdentity identity;
    private final Supplier<ByteString> clusterIdentity;
    private final Supplier<List<Member>> members;
    private final PeerHttpClient client;

    /**
     * Creates a client.
     *
     * @param clusterIdentity supplies the encoded identity, by which a peer that has lost its data
     *     directory recognizes that its hashes are not comparable
     * @param members supplies the current members
     */
    public PeerHashClient(
            LogIdentity identity,
            Supplier<ByteString> clusterIdentity,
            Supplier<List<Member>> members,
            PeerHttpClient client) {
        this.identity = identity;
        this.clusterIdentity = clusterIdentity;
        this.members = members;
        this.client = client;
    }

    @Override
    public List<PeerHash> fetch(long revision) {
        List<PeerHash> responses = new ArrayList<>();
        for (Member member : peers()) {
            try {
                String json = "{\"revision\":" + revision + "}";
                KvHash hash =
                        fetch(member, "/members/hashkv", json, body -> parseKvHash(body, revision));
                responses.add(new Available(member.id(), hash));
            } catch (IOException e) {
                responses.add(new Unavailable(member.id(), String.valueOf(e.getMessage())));
            }
        }
        return responses;
    }

    /** Fetches the v2 store hashes; implements {@link V2StoreChecker.PeerV2Hashes}. */
    public Map<Long, V2StoreHash> fetchV2Hashes(long index) {
        Map<Long, V2StoreHash> responses = new TreeMap<>();
        for (Member member : peers()) {
            try {
                String path = "/members/hashv2?index=" + index;
                responses.put(member.id(), fetch(member, path, "", PeerHashClient::parseV2Hash));
            } catch (IOException e) {
                // Skip this member; it is compared in a later check.
            }
        }
        return responses;
    }

    private List<Member> peers() {
        return members.get().stream().filter(member -> member.id() != identity.memberId()).toList();
    }

    /** Parses a response body. */
    private interface ResponseParser<T> {
        T parse(String body) throws IOException;
    }

    /** Sends a GET request with the given JSON body, or without a body if it is empty. */
    private <T> T fetch(Member member, String path, String json, ResponseParser<T> parser)
            throws IOException {
        Request request =
                client.request("GET", path)
                        .withHeader("X-Etcd-Cluster-ID", Long.toHexString(identity.clusterId()))
                        .withHeader(
                                IDENTITY_HEADER,
                                Base64.getEncoder()
                                        .encodeToString(clusterIdentity.get().toByteArray()));
        if (!json.isEmpty()) {
            request = request.withBody("application/json", json.getBytes(StandardCharsets.UTF_8));
        }
        String lastError = "the member has no peer URL";
        for (String url : member.peerUrls()) {
            try {
                byte[] response = client.send(url, request);
                return parser.parse(new String(response, StandardCharsets.UTF_8));
            } catch (PeerHttpClient.HttpStatusException e) {
                // etcd has no endpoint for the v2 store hash, so do not log a warning.
                if (e.body().equals("404 page not found")) throw e;
                lastError = e.body();
            } catch (IOException e) {
                lastError = String.valueOf(e.getMessage());
            }
            LOG.log(
                    WARNING,
                    "failed hash kv request",
                    LogFields.of(
                            "local-member-id",
                            Long.toHexString(identity.memberId()),
                            "requested-page",
                            path,
                            "remote-peer-endpoint",
                            url,
                            "error",
                            lastError));
        }
        throw new IOException(lastError);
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
