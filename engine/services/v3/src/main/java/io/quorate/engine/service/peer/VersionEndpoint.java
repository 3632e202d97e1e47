package io.quorate.engine.service.peer;

import io.helidon.webserver.http.HttpRules;
import io.helidon.webserver.http.HttpService;
import io.helidon.webserver.http.ServerRequest;
import io.helidon.webserver.http.ServerResponse;
import io.quorate.api.http.server.filter.PlainResponses;
import io.quorate.engine.node.Cluster;
import io.quorate.engine.node.config.ServerVersion;

/** Serves {@code GET /version}, to peers and to clients. Thread-safe. */
public final class VersionEndpoint implements HttpService {
    static final String PATH = "/version";

    private final Cluster cluster;

    /** Creates the endpoint of a member. */
    public VersionEndpoint(Cluster cluster) {
        this.cluster = cluster;
    }

    @Override
    public void routing(HttpRules rules) {
        rules.any(PATH, PlainResponses.allowOnlyGet(this::handleVersion));
    }

    private void handleVersion(ServerRequest request, ServerResponse response) {
        String clusterVersion = cluster.membership().clusterVersion().orElse("");
        response.header(PlainResponses.APPLICATION_JSON);
        PlainResponses.send(
                request,
                response,
                "{\"etcdserver\":\"%s\",\"etcdcluster\":\"%s\",\"storage\":\"%s\"}"
                        .formatted(
                                ServerVersion.ETCD,
                                clusterVersion.isEmpty() ? "not_decided" : clusterVersion,
                                clusterVersion.isEmpty() ? "unknown" : clusterVersion));
    }
}
