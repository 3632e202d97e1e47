package io.quorate.engine.service.peer;

import io.helidon.http.Header;
import io.helidon.http.HeaderName;
import io.helidon.http.HeaderNames;
import io.helidon.http.HeaderValues;
import io.quorate.engine.node.Cluster;

/** The headers of requests and responses between members. */
public final class PeerHeaders {
    /** The cluster protocol version in a response with the member list. etcd does not send it. */
    public static final String PROTOCOL_VERSION = "X-Quorate-Protocol-Version";

    /** The cluster ID in hexadecimal, with which members detect requests from another cluster. */
    static final HeaderName CLUSTER_ID = HeaderNames.create("X-Etcd-Cluster-ID");

    /** The cluster identity of the sender, in Base64 (ADR 41). */
    static final HeaderName IDENTITY = HeaderNames.create("X-Quorate-Cluster-Identity");

    private PeerHeaders() {}

    /** Returns the header with this member's cluster ID. */
    static Header clusterId(Cluster cluster) {
        return HeaderValues.create(CLUSTER_ID, Long.toHexString(cluster.clusterId()));
    }
}
