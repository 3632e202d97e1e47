package io.quorate.engine.service.http;

import io.helidon.http.HeaderNames;
import io.helidon.http.Status;
import io.helidon.webserver.http.FilterChain;
import io.helidon.webserver.http.HttpRouting;
import io.helidon.webserver.http.HttpService;
import io.helidon.webserver.http.RoutingRequest;
import io.helidon.webserver.http.RoutingResponse;
import io.quorate.api.http.server.filter.BrowserFilter;
import io.quorate.api.http.server.filter.PlainResponses;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.NodeApi;
import io.quorate.engine.service.peer.PeerEndpoints;
import io.quorate.engine.service.peer.VersionEndpoint;
import io.quorate.engine.service.pipeline.Pipeline;

import java.util.List;
import java.util.Set;

/** Registers a member's plain HTTP endpoints on Helidon listeners. */
public final class HttpRoutes {
    private final HttpService versionEndpoint;
    private final HttpService healthEndpoints;
    private final HttpService metricsEndpoint;
    private final HttpService peerEndpoints;
    private final HttpService debugVarsEndpoint;
    private final BrowserFilter browserFilter;

    /**
     * Creates the routes.
     *
     * @param node must outlive the routes
     * @param pipeline authorizes the promotions that other members forward
     * @param metrics the registry served at {@code /metrics}; process metrics are added to it
     * @param corsOrigins the allowed CORS origins; empty if {@code --cors} is not set
     * @param hostAllowlist the names allowed in the Host header on client listeners, without ports,
     *     or {@code *}
     * @param commandLine shown without authentication at {@code /debug/vars}, so secrets must be
     *     redacted
     * @param backend the name of the storage backend, which is reported to other members
     */
    public HttpRoutes(
            NodeApi node,
            Pipeline pipeline,
            MetricRegistry metrics,
            Set<String> corsOrigins,
            Set<String> hostAllowlist,
            List<String> commandLine,
            String backend,
            HealthChecks health) {
        ProcessMetrics.register(metrics);
        this.versionEndpoint = new VersionEndpoint(node.cluster());
        this.healthEndpoints = new HealthEndpoints(health, metrics);
        this.peerEndpoints = new PeerEndpoints(node, pipeline, backend);
        this.metricsEndpoint = new MetricsEndpoint(metrics);
        this.debugVarsEndpoint = new DebugVarsEndpoint(node.maintenance(), commandLine);
        this.browserFilter = new BrowserFilter(hostAllowlist, corsOrigins, hostAllowlist);
    }

    /**
     * Adds the routes of a client listener and a catch-all 404. Must be called after any other
     * routes are added.
     */
    public void addClientRoutes(HttpRouting.Builder routing) {
        routing.addFilter(browserFilter)
                .register(versionEndpoint)
                .register(healthEndpoints)
                .register(metricsEndpoint)
                .register(debugVarsEndpoint);
        routing.any(PlainResponses::notFound);
    }

    /** Adds the routes of a {@code --listen-metrics-urls} listener. */
    public void addMetricsRoutes(HttpRouting.Builder routing) {
        routing.register(healthEndpoints).register(metricsEndpoint);
        routing.any(PlainResponses::notFound);
    }

    /** Rejects browser requests on peer listeners, regardless of {@code --cors}. */
    private static void rejectBrowserRequests(
            FilterChain chain, RoutingRequest request, RoutingResponse response) {
        if (request.headers().contains(HeaderNames.ORIGIN)) {
            PlainResponses.sendError(
                    request,
                    response,
                    Status.FORBIDDEN_403,
                    "peer URLs do not serve browsers; use a client URL");
        } else {
            chain.proceed();
        }
    }

    /** Adds the routes that a peer listener serves in addition to Raft traffic. */
    public void addPeerRoutes(HttpRouting.Builder routing) {
        routing.addFilter(HttpRoutes::rejectBrowserRequests).register(peerEndpoints);
        routing.any(PlainResponses::notFound);
    }
}
