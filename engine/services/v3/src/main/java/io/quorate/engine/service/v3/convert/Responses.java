package io.quorate.engine.service.v3.convert;

import io.quorate.api.proto.ResponseHeader;
import io.quorate.engine.node.Cluster;

/** Creates the headers of responses. Thread-safe. */
public final class Responses {
    private final Cluster cluster;

    public Responses(Cluster cluster) {
        this.cluster = cluster;
    }

    /**
     * Returns a response header with the cluster ID, member ID, Raft term and the given revision.
     */
    public ResponseHeader header(long revision) {
        return ResponseHeader.newBuilder()
                .setClusterId(cluster.clusterId())
                .setMemberId(cluster.memberId())
                .setRaftTerm(cluster.term())
                .setRevision(revision)
                .build();
    }
}
