package io.quorate.engine.service.http;

import io.helidon.http.Header;
import io.helidon.http.HeaderName;
import io.helidon.http.HeaderNames;
import io.helidon.http.HeaderValues;
import io.quorate.engine.node.Node;

/** The header by which members tell clusters apart (PE-01). */
final class ClusterIdHeader {
    static final HeaderName NAME = HeaderNames.create("X-Etcd-Cluster-ID");

    private ClusterIdHeader() {}

    /** With the id of this member's cluster. */
    static Header of(Node node) {
        return HeaderValues.create(NAME, Long.toHexString(node.clusterId()));
    }
}
