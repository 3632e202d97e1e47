package io.quorate.engine.service.http;

import io.helidon.webserver.http.HttpRules;
import io.helidon.webserver.http.HttpService;
import io.helidon.webserver.http.ServerRequest;
import io.helidon.webserver.http.ServerResponse;
import io.quorate.api.http.server.filter.PlainResponses;
import io.quorate.engine.node.Cluster;
import io.quorate.engine.node.config.ServerVersion;

/** Serves {@code GET /version}. */
final class VersionEndpoint implements HttpService {
    private final Cluster cluster;

    VersionEndpoint(Cluster cluster) {
        this.cluster = cluster;
    }

    @Override
    public void routing(HttpRules rules) {
        rules.any("/version", PlainResponses.allowOnlyGet(this::handleVersion));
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
