package io.quorate.engine.service.v3.convert;

import io.quorate.api.proto.ResponseHeader;
import io.quorate.engine.node.Node;

/** Creates the headers of responses. Thread-safe. */
public final class Responses {
    private final Node node;

    public Responses(Node node) {
        this.node = node;
    }

    /**
     * Returns a response header with the cluster ID, member ID, Raft term and the given revision.
     */
    public ResponseHeader header(long revision) {
        return ResponseHeader.newBuilder()
                .setClusterId(node.clusterId())
                .setMemberId(node.memberId())
                .setRaftTerm(node.term())
                .setRevision(revision)
                .build();
    }
}
