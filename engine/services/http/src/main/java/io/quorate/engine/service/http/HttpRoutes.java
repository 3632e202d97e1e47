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

/** The plain HTTP side of a member, mounted on a Helidon listener. */
public final class HttpRoutes {
    /** {@code --cors} is not set. */
    public static final Set<String> NO_ORIGINS = Set.of();

    /** {@code --host-whitelist} by default: every name. */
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

    /** As below, for a member that may be called by any host name. */
    public HttpRoutes(Node node, MetricRegistry metrics, Set<String> corsOrigins) {
        this(node, metrics, corsOrigins, ANY_HOST, List.of("etcd"));
    }

    /**
     * @param node outlives the pages
     * @param metrics what /metrics shows; the rows of the process itself are added to it
     * @param corsOrigins origins that browsers may call from, or {@link #NO_ORIGINS} (HT-19)
     * @param hosts names that requests to client listeners may have in their Host header, without
     *     ports, or {@link #ANY_HOST} (HT-20)
     * @param commandLine what /debug/vars shows to anybody, so without secrets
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

    /** All pages of a client listener, and 404 for the rest. To be called after other routes. */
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

    /** The pages of a listener of {@code --listen-metrics-urls} (HT-22). */
    public void addMetricsRoutes(HttpRouting.Builder routing) {
        routing.addFilter(new ConnectionCloseFilter()).register(health).register(metricsEndpoint);
        routing.any(PlainResponses::notFound);
    }

    /** No web page has business on a peer listener, whatever {@code --cors} says. */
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

    /** What a peer listener answers beside raft's own traffic. */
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
