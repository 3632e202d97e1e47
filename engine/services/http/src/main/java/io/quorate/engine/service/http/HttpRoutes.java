package io.quorate.engine.service.http;

import io.helidon.http.HeaderNames;
import io.helidon.http.Status;
import io.helidon.webserver.http.FilterChain;
import io.helidon.webserver.http.HttpRouting;
import io.helidon.webserver.http.HttpService;
import io.helidon.webserver.http.RoutingRequest;
import io.helidon.webserver.http.RoutingResponse;
import io.quorate.api.http.server.filter.ConnectionCloseFilter;
import io.quorate.api.http.server.filter.CorsFilter;
import io.quorate.api.http.server.filter.HostAllowlistFilter;
import io.quorate.api.http.server.filter.PlainResponses;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.Node;

import java.time.Clock;
import java.util.List;
import java.util.Set;

/** Registers a member's plain HTTP endpoints on Helidon listeners. */
public final class HttpRoutes {
    /** The CORS origins when {@code --cors} is not set. */
    public static final Set<String> NO_ORIGINS = Set.of();

    /** The default of {@code --host-whitelist}, which allows every host name. */
    public static final Set<String> ANY_HOST = Set.of("*");

    private final HttpService version;
    private final HttpService health;
    private final HttpService metricsEndpoint;
    private final HttpService members;
    private final HttpService leases;
    private final HttpService peerProbes;
    private final HttpService debug;
    private final HostAllowlistFilter hosts;
    private final CorsFilter cors;

    /** Creates the routes for a member that accepts any host name. */
    public HttpRoutes(Node node, MetricRegistry metrics, Set<String> corsOrigins) {
        this(node, metrics, corsOrigins, ANY_HOST, List.of("etcd"));
    }

    /**
     * Creates the routes.
     *
     * @param node must outlive the routes
     * @param metrics the registry served at {@code /metrics}; process metrics are added to it
     * @param corsOrigins the allowed CORS origins, or {@link #NO_ORIGINS}
     * @param hosts the names allowed in the Host header on client listeners, without ports, or
     *     {@link #ANY_HOST}
     * @param commandLine shown without authentication at {@code /debug/vars}, so secrets must be
     *     redacted
     */
    public HttpRoutes(
            Node node,
            MetricRegistry metrics,
            Set<String> corsOrigins,
            Set<String> hosts,
            List<String> commandLine) {
        ProcessMetrics.register(metrics);
        this.version = new VersionEndpoint(node);
        this.health = new HealthEndpoints(node, metrics);
        this.members = new MembersEndpoints(node);
        this.leases = new LeaseEndpoints(node);
        this.peerProbes = new PeerProbeEndpoints(node, Clock.systemDefaultZone());
        this.metricsEndpoint = new MetricsEndpoint(metrics);
        this.debug = new DebugVarsEndpoint(node, commandLine);
        this.hosts = new HostAllowlistFilter(hosts);
        this.cors = new CorsFilter(corsOrigins, hosts);
    }

    /**
     * Adds the routes of a client listener and a catch-all 404. Must be called after any other
     * routes are added.
     */
    public void addClientRoutes(HttpRouting.Builder routing) {
        routing.addFilter(new ConnectionCloseFilter())
                .addFilter(hosts)
                .addFilter(cors)
                .register(version)
                .register(health)
                .register(metricsEndpoint)
                .register(debug);
        routing.any(PlainResponses::notFound);
    }

    /** Adds the routes of a {@code --listen-metrics-urls} listener. */
    public void addMetricsRoutes(HttpRouting.Builder routing) {
        routing.addFilter(new ConnectionCloseFilter()).register(health).register(metricsEndpoint);
        routing.any(PlainResponses::notFound);
    }

    /** Rejects browser requests on peer listeners, regardless of {@code --cors}. */
    private static void rejectOrigins(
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
        routing.addFilter(new ConnectionCloseFilter())
                .addFilter(HttpRoutes::rejectOrigins)
                .register(version)
                .register(members)
                .register(leases)
                .register(peerProbes);
        routing.any(PlainResponses::notFound);
    }
}
