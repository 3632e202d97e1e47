package io.quorate.engine.service.http;

import io.helidon.http.Header;
import io.helidon.http.HeaderName;
import io.helidon.http.HeaderNames;
import io.helidon.http.HeaderValues;
import io.quorate.engine.node.Cluster;

/**
 * The {@code X-Etcd-Cluster-ID} header, with which members detect requests from another cluster.
 */
final class ClusterIdHeader {
    static final HeaderName NAME = HeaderNames.create("X-Etcd-Cluster-ID");

    private ClusterIdHeader() {}

    /** Returns the header with this member's cluster ID. */
    static Header of(Cluster cluster) {
        return HeaderValues.create(NAME, Long.toHexString(cluster.clusterId()));
    }
}
