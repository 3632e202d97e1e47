package io.quorate.engine.service.console.status;

import io.quorate.engine.node.Cluster;
import io.quorate.engine.node.NodeApi;
import io.quorate.engine.service.support.HealthWarning;

/**
 * What each open page polls. It needs no token, so it does not keep one alive. It reveals no more
 * than {@code /health} and a rejected request do.
 *
 * @param auth whether authentication is enabled
 * @param lagging whether this member is far behind the entries that it knows to be committed
 */
public record Heartbeat(boolean auth, boolean hasLeader, boolean lagging) {
    public static Heartbeat of(NodeApi node) {
        Cluster cluster = node.cluster();
        return new Heartbeat(
                node.auth().state().enabled(),
                cluster.leader() != 0,
                cluster.committedIndex() - cluster.appliedIndex() > HealthWarning.MAX_LAG_ENTRIES);
    }
}
