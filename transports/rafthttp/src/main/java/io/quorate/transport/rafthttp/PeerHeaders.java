package io.quorate.transport.rafthttp;

import static java.net.HttpURLConnection.HTTP_GONE;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;
import static java.net.HttpURLConnection.HTTP_OK;
import static java.net.HttpURLConnection.HTTP_PRECON_FAILED;
import static java.net.HttpURLConnection.HTTP_UNAVAILABLE;

import io.quorate.api.common.MemberUrl;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.RejectionReason;
import io.quorate.transport.common.PeerRejectedException;
import io.quorate.transport.common.PeerUrls;

import java.io.IOException;
import java.net.ConnectException;
import java.net.ProtocolException;
import java.util.List;

/**
 * The headers that identify a member in etcd's peer protocol, and the responses that reject a peer.
 */
final class PeerHeaders {
    private static final String CLUSTER_ID_HEADER = "X-Etcd-Cluster-ID";
    private static final String FROM_HEADER = "X-Server-From";
    private static final String TO_HEADER = "X-Raft-To";
    private static final String VERSION_HEADER = "X-Server-Version";
    private static final String MIN_CLUSTER_VERSION_HEADER = "X-Min-Cluster-Version";
    private static final String PEER_URLS_HEADER = "X-PeerURLs";

    private PeerHeaders() {}

    /** Returns the head of a request from this member to a peer. */
    static HttpMessageHead requestHead(
            TransportContext context, String method, String path, long to, MemberUrl url) {
        List<String> urls = PeerUrls.advertisedUrls(context.env().self());
        return withClusterHeaders(context, HttpMessageHead.request(method, path, url))
                .withHeader(FROM_HEADER, Long.toHexString(context.localMemberId()))
                .withHeader(TO_HEADER, Long.toHexString(to))
                .withHeader(
                        MIN_CLUSTER_VERSION_HEADER, majorVersion(context.env().version()) + ".0.0")
                .withHeader(PEER_URLS_HEADER, String.join(",", urls));
    }

    /** Returns the head of a response from this member. */
    static HttpMessageHead responseHead(TransportContext context, int status) {
        return withClusterHeaders(context, HttpMessageHead.response(status));
    }

    private static HttpMessageHead withClusterHeaders(
            TransportContext context, HttpMessageHead head) {
        return head.withHeader(CLUSTER_ID_HEADER, clusterIdHex(context))
                .withHeader(VERSION_HEADER, context.env().version());
    }

    /** Returns the sender of a request, according to its headers. */
    static Peer parseSender(HttpMessageHead request) throws ProtocolException {
        try {
            long id = Long.parseUnsignedLong(request.header(FROM_HEADER), 16);
            Peer sender = new Peer(id, List.of(request.header(PEER_URLS_HEADER).split(",")));
            if (id != 0 && !PeerUrls.validUrls(sender).isEmpty()) return sender;
        } catch (IllegalArgumentException e) {
            // Rejected below, like a missing header.
        }
        throw new ProtocolException(
                "missing or invalid " + FROM_HEADER + " or " + PEER_URLS_HEADER + " header");
    }

    /** Rejects a request or response from another cluster or another major version. */
    static void requireSameClusterAndMajorVersion(TransportContext context, HttpMessageHead head)
            throws PeerRejectedException {
        String version = head.header(VERSION_HEADER);
        if (!majorVersion(version).equals(majorVersion(context.env().version()))) {
            throw incompatibleVersion(context, head);
        }
        if (!head.header(CLUSTER_ID_HEADER).equals(clusterIdHex(context))) {
            throw new PeerRejectedException(
                    RejectionReason.CLUSTER_ID_MISMATCH,
                    "the peer belongs to cluster %s, but member %x to cluster %s; check the peer URLs and --initial-cluster-token of both, whether one has the data directory of another cluster, and whether both were restored from the same snapshot with the same --bump-revision"
                            .formatted(
                                    head.header(CLUSTER_ID_HEADER),
                                    context.localMemberId(),
                                    clusterIdHex(context)));
        }
    }

    /**
     * Rejects a request that is addressed to another member. etcd's POST requests name no receiver.
     */
    static void requireAddressedToThisMember(TransportContext context, HttpMessageHead request)
            throws PeerRejectedException {
        String to = request.header(TO_HEADER);
        if (to.isEmpty() || to.equals(Long.toHexString(context.localMemberId()))) return;
        throw new PeerRejectedException(
                RejectionReason.MEMBER_ID_MISMATCH,
                "the peer expects member %s at this address, but found member %x; check the peer URLs in the member list"
                        .formatted(to, context.localMemberId()));
    }

    /** Returns the sender ID of a request for logging, or 0 if it has none. */
    static long senderId(HttpMessageHead request) {
        String id = request.header(FROM_HEADER);
        return id.matches("\\p{XDigit}{1,16}") ? Long.parseUnsignedLong(id, 16) : 0;
    }

    /**
     * Returns the response body for a rejection. The text must not change, because etcd compares it
     * with its own error messages.
     */
    static String rejectionBody(RejectionReason reason) {
        return switch (reason) {
            case CLUSTER_ID_MISMATCH -> "cluster ID mismatch";
            case MEMBER_ID_MISMATCH -> "to field mismatch";
            case REMOVED -> "removed member";
            case INCOMPATIBLE_VERSION -> "incompatible version";
            case OTHER_TRANSPORT -> "the member does not accept this protocol from the sender now";
        };
    }

    /**
     * Checks the response to a stream request. Returns normally if the peer serves the stream, or
     * if it does not know this member yet.
     *
     * @throws PeerRejectedException if either side rejects the other
     */
    static void checkStreamResponse(
            TransportContext context,
            HttpMessageHead response,
            HttpBodyInputStream body,
            MemberUrl url)
            throws IOException {
        // A process that waits to become a member has no cluster ID yet.
        if (response.status() == HTTP_UNAVAILABLE) throw new ConnectException(body.readText());
        if (response.header(CLUSTER_ID_HEADER).isEmpty()) {
            throw new PeerRejectedException(
                    RejectionReason.OTHER_TRANSPORT,
                    "the server at %s responded with \"%s\" and does not speak etcd's peer protocol; check the peer URL and its scheme, and start all members with the same --transport or install the rafthttp plugin on each"
                            .formatted(url, response.startLine()));
        }
        requireSameClusterAndMajorVersion(context, response);
        switch (response.status()) {
            case HTTP_OK, HTTP_NOT_FOUND -> {}
            case HTTP_GONE ->
                    throw new PeerRejectedException(
                            RejectionReason.REMOVED,
                            "the peer reports that member %x was removed from the cluster"
                                    .formatted(context.localMemberId()));
            case HTTP_PRECON_FAILED -> {
                if (!body.readText().equals(rejectionBody(RejectionReason.MEMBER_ID_MISMATCH))) {
                    throw incompatibleVersion(context, response);
                }
                throw new PeerRejectedException(
                        RejectionReason.MEMBER_ID_MISMATCH,
                        "another member listens at %s; check the peer URLs in the member list"
                                .formatted(url));
            }
            default -> throw unexpectedStatus(response, body.readText());
        }
    }

    static IOException unexpectedStatus(HttpMessageHead response, String text) {
        return new IOException("the peer returned status " + response.status() + ": " + text);
    }

    private static PeerRejectedException incompatibleVersion(
            TransportContext context, HttpMessageHead head) {
        return new PeerRejectedException(
                RejectionReason.INCOMPATIBLE_VERSION,
                "the peer runs release \"%s\", which is incompatible with release %s of member %x; run the same major version on all members"
                        .formatted(
                                head.header(VERSION_HEADER),
                                context.env().version(),
                                context.localMemberId()));
    }

    private static String clusterIdHex(TransportContext context) {
        return Long.toHexString(context.env().clusterId());
    }

    private static String majorVersion(String version) {
        return version.split("\\.", 2)[0];
    }
}
