package io.quorate.engine.node.upkeep;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.http.Request;
import io.quorate.api.text.JsonReader;
import io.quorate.api.text.LogFields;
import io.quorate.engine.node.members.PeerRequests;
import io.quorate.engine.state.KvHash;
import io.quorate.engine.state.Member;
import io.quorate.engine.tree.TreeHash;
import io.quorate.spi.storage.Identity;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Hashes that other members tell on a page of their peer addresses (PE-03). Asks one after the
 * other, and a member at one URL after the other; a member that does not answer costs a timeout.
 */
public final class AskedHashes implements PeerHashes {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    private final Identity identity;
    private final Supplier<List<Member>> members;
    private final PeerRequests requests;

    /**
     * @param members as this member knows them
     */
    public AskedHashes(Identity identity, Supplier<List<Member>> members, PeerRequests requests) {
        this.identity = identity;
        this.members = members;
        this.requests = requests;
    }

    @Override
    public List<PeerHash> at(long revision) {
        List<PeerHash> answers = new ArrayList<>();
        for (Member member : others()) {
            try {
                String json = "{\"revision\":" + revision + "}";
                KvHash hash = ask(member, "/members/hashkv", json, text -> hash(text, revision));
                answers.add(new Answered(member.id(), hash));
            } catch (IOException e) {
                answers.add(new Unanswered(member.id(), e.getMessage()));
            }
        }
        return answers;
    }

    /** The hashes of trees of the v2 API, as {@link TreeCheck.Others}. */
    public Map<Long, TreeHash> trees(long index) {
        Map<Long, TreeHash> answers = new TreeMap<>();
        for (Member member : others()) {
            try {
                String page = "/members/hashv2?index=" + index;
                answers.put(member.id(), ask(member, page, "", AskedHashes::treeHash));
            } catch (IOException e) {
                // It is compared another time.
            }
        }
        return answers;
    }

    private List<Member> others() {
        return members.get().stream().filter(one -> one.id() != identity.memberId()).toList();
    }

    /** How an answer is read. */
    private interface Reader<T> {
        T read(String text) throws IOException;
    }

    /** Asks with this JSON as the body, or without one if it is empty. */
    private <T> T ask(Member member, String page, String json, Reader<T> reader)
            throws IOException {
        Request request =
                requests.request("GET", page)
                        .withHeader("X-Etcd-Cluster-ID", Long.toHexString(identity.clusterId()));
        if (!json.isEmpty()) {
            request = request.withBody("application/json", json.getBytes(StandardCharsets.UTF_8));
        }
        String last = "it has no peer URL";
        for (String url : member.peerUrls()) {
            try {
                byte[] answer = requests.send(url, request);
                return reader.read(new String(answer, StandardCharsets.UTF_8));
            } catch (PeerRequests.Refused e) {
                // A member of etcd has no page for the hash of its tree, which is no fault.
                if (e.text().equals("404 page not found")) throw e;
                last = e.text();
            } catch (IOException e) {
                last = String.valueOf(e.getMessage());
            }
            LOG.log(
                    WARNING,
                    "failed hash kv request",
                    LogFields.of(
                            "local-member-id",
                            Long.toHexString(identity.memberId()),
                            "requested-page",
                            page,
                            "remote-peer-endpoint",
                            url,
                            "error",
                            last));
        }
        throw new IOException(last);
    }

    static TreeHash treeHash(String text) throws IOException {
        long index = 0;
        long hash = 0;
        JsonReader json = new JsonReader(text);
        try {
            for (boolean more = json.beginObject(); more; more = json.moreFields()) {
                switch (json.name()) {
                    case "index" -> index = Long.parseUnsignedLong(json.word());
                    case "hash" -> hash = Long.parseUnsignedLong(json.word());
                    default -> json.skip(); // of a later release
                }
            }
            json.end();
        } catch (IllegalArgumentException e) {
            throw new IOException("not a hash: " + text, e);
        }
        return new TreeHash(index, hash);
    }

    /** Numbers that are 0 may be left out, and etcd 3.5 does not repeat the revision asked for. */
    static KvHash hash(String text, long asked) throws IOException {
        long hash = 0;
        long compactRevision = 0;
        long hashRevision = asked;
        long revision = 0;
        JsonReader json = new JsonReader(text);
        try {
            for (boolean more = json.beginObject(); more; more = json.moreFields()) {
                switch (json.name()) {
                    case "header" -> revision = revision(json);
                    case "hash" -> hash = Long.parseLong(json.word());
                    case "compact_revision" -> compactRevision = Long.parseLong(json.word());
                    case "hash_revision" -> hashRevision = Long.parseLong(json.word());
                    default -> json.skip(); // of a later release
                }
            }
            json.end();
        } catch (IllegalArgumentException e) {
            throw new IOException("not a hash: " + text, e);
        }
        if (revision == 0) {
            throw new IOException("not a hash: " + text);
        }
        return new KvHash((int) hash, compactRevision, hashRevision, revision);
    }

    private static long revision(JsonReader json) {
        long revision = 0;
        for (boolean more = json.beginObject(); more; more = json.moreFields()) {
            if (json.name().equals("revision")) revision = Long.parseLong(json.word());
            else json.skip();
        }
        return revision;
    }
}
