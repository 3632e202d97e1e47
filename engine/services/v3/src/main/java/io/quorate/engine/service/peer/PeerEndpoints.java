package io.quorate.engine.service.peer;

import io.helidon.webserver.http.HttpRules;
import io.helidon.webserver.http.HttpService;
import io.quorate.engine.node.NodeApi;
import io.quorate.engine.service.pipeline.Pipeline;

import java.time.Clock;
import java.util.List;

/** The HTTP endpoints that a peer listener serves in addition to Raft traffic. Thread-safe. */
public final class PeerEndpoints implements HttpService {
    private final List<HttpService> endpoints;

    /**
     * Creates the endpoints.
     *
     * @param pipeline authorizes the promotions that other members forward
     * @param backend the name of the storage backend, which is reported to other members
     */
    public PeerEndpoints(NodeApi node, Pipeline pipeline, String backend) {
        this.endpoints =
                List.of(
                        new VersionEndpoint(node.cluster()),
                        new MembersEndpoints(node.cluster(), node.peerService(), pipeline),
                        new LeaseEndpoints(node.peerService(), node.leases()),
                        new PeerStatusEndpoints(
                                node.kv(),
                                node.cluster(),
                                node.maintenance(),
                                node.peerService(),
                                Clock.systemDefaultZone(),
                                backend));
    }

    @Override
    public void routing(HttpRules rules) {
        endpoints.forEach(endpoint -> endpoint.routing(rules));
    }
}
