package io.quorate.transport.rafthttp;

import static java.net.HttpURLConnection.HTTP_GONE;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;
import static java.net.HttpURLConnection.HTTP_OK;
import static java.net.HttpURLConnection.HTTP_PRECON_FAILED;

import io.quorate.api.text.MemberUrl;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.Refusal;
import io.quorate.transport.link.PeerUrls;
import io.quorate.transport.link.Refused;

import java.io.IOException;
import java.net.ProtocolException;
import java.util.List;

/**
 * The headers by which members say what they are (PE-11), and the answers by which they refuse each
 * other (PE-12, PE-13).
 */
final class Greeting {
    private static final String CLUSTER = "X-Etcd-Cluster-ID";
    private static final String FROM = "X-Server-From";
    private static final String TO = "X-Raft-To";
    private static final String VERSION = "X-Server-Version";
    private static final String OLDEST = "X-Min-Cluster-Version";
    private static final String URLS = "X-PeerURLs";

    private Greeting() {}

    /** A request of this member to a peer. */
    static Head request(Local local, String method, String path, long to, MemberUrl url) {
        List<String> urls = PeerUrls.advertised(local.env().self());
        return signed(local, Head.request(method, path, url))
                .with(FROM, Long.toHexString(local.id()))
                .with(TO, Long.toHexString(to))
                .with(OLDEST, major(local.env().version()) + ".0.0")
                .with(URLS, String.join(",", urls));
    }

    /** An answer of this member. */
    static Head answer(Local local, int status) {
        return signed(local, Head.answer(status));
    }

    private static Head signed(Local local, Head head) {
        return head.with(CLUSTER, cluster(local)).with(VERSION, local.env().version());
    }

    /** The member that makes a request, as it describes itself. */
    static Peer sender(Head request) throws ProtocolException {
        try {
            long id = Long.parseUnsignedLong(request.field(FROM), 16);
            Peer sender = new Peer(id, List.of(request.field(URLS).split(",")));
            if (id != 0 && !PeerUrls.valid(sender).isEmpty()) return sender;
        } catch (IllegalArgumentException e) {
            // It is refused like one that names nothing.
        }
        throw new ProtocolException("a member names itself by " + FROM + " and " + URLS);
    }

    /** Refuses a request or an answer from another cluster or another major release. */
    static void requireSameCluster(Local local, Head head) throws Refused {
        String version = head.field(VERSION);
        if (!major(version).equals(major(local.env().version()))) throw otherVersion(local, head);
        if (!head.field(CLUSTER).equals(cluster(local))) {
            throw new Refused(
                    Refusal.CLUSTER_ID_MISMATCH,
                    "the peer belongs to cluster %s, but member %x to cluster %s; check the peer URLs and --initial-cluster-token of both, and whether one has the data directory of another cluster"
                            .formatted(head.field(CLUSTER), local.id(), cluster(local)));
        }
    }

    /** Refuses a request that is meant for another member. The posts of etcd name none. */
    static void requireThisMember(Local local, Head request) throws Refused {
        String to = request.field(TO);
        if (to.isEmpty() || to.equals(Long.toHexString(local.id()))) return;
        throw new Refused(
                Refusal.MEMBER_ID_MISMATCH,
                "the peer looks for member %s, but at this address is member %x; check the peer URLs in the member list"
                        .formatted(to, local.id()));
    }

    /** The id that a request names, for the log; 0 for none. */
    static long senderId(Head request) {
        String id = request.field(FROM);
        return id.matches("\\p{XDigit}{1,16}") ? Long.parseUnsignedLong(id, 16) : 0;
    }

    /** The body of a refusal; etcd compares it letter by letter. */
    static String words(Refusal reason) {
        return switch (reason) {
            case CLUSTER_ID_MISMATCH -> "cluster ID mismatch";
            case MEMBER_ID_MISMATCH -> "to field mismatch";
            case REMOVED -> "removed member";
            case INCOMPATIBLE_VERSION, OTHER_TRANSPORT -> "incompatible version";
        };
    }

    /**
     * Judges the answer to a request for a stream. It returns if the peer gives the stream, or
     * would if it had heard of this member (PE-14).
     *
     * @throws Refused when one of the two does not want to talk to the other
     */
    static void requireWelcome(Local local, Head answer, Body body, MemberUrl url)
            throws IOException {
        if (answer.field(CLUSTER).isEmpty()) {
            throw new Refused(
                    Refusal.OTHER_TRANSPORT,
                    "the server at %s answers \"%s\" and does not speak etcd's peer protocol; start all members of a cluster with the same --transport, and check the peer URL and its scheme"
                            .formatted(url, answer.line()));
        }
        requireSameCluster(local, answer);
        switch (answer.status()) {
            case HTTP_OK, HTTP_NOT_FOUND -> {}
            case HTTP_GONE ->
                    throw new Refused(
                            Refusal.REMOVED,
                            "the peer says that member %x was removed from the cluster"
                                    .formatted(local.id()));
            case HTTP_PRECON_FAILED -> {
                if (!body.text().equals(words(Refusal.MEMBER_ID_MISMATCH))) {
                    throw otherVersion(local, answer);
                }
                throw new Refused(
                        Refusal.MEMBER_ID_MISMATCH,
                        "another member listens at %s; check the peer URLs in the member list"
                                .formatted(url));
            }
            default -> throw unexpected(answer, body.text());
        }
    }

    static IOException unexpected(Head answer, String text) {
        return new IOException("the peer answers " + answer.status() + ": " + text);
    }

    private static Refused otherVersion(Local local, Head head) {
        return new Refused(
                Refusal.INCOMPATIBLE_VERSION,
                "the peer runs release \"%s\", which does not go together with release %s of member %x; run releases of one major version"
                        .formatted(head.field(VERSION), local.env().version(), local.id()));
    }

    private static String cluster(Local local) {
        return Long.toHexString(local.env().clusterId());
    }

    private static String major(String version) {
        return version.split("\\.", 2)[0];
    }
}
