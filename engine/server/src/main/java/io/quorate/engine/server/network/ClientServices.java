package io.quorate.engine.server.network;

import static io.quorate.engine.settings.MemberSettings.ENABLE_GRPC_GATEWAY;
import static io.quorate.engine.settings.MemberSettings.MAX_REQUEST_BYTES;
import static io.quorate.engine.settings.MemberSettings.SOCKET_REUSE_PORT;
import static io.quorate.engine.settings.PluginSettings.DISCOVERY_SERVICE_MAX_AGE;
import static io.quorate.engine.settings.PluginSettings.DISCOVERY_SERVICE_PATH;
import static io.quorate.engine.settings.PluginSettings.DISCOVERY_SERVICE_RATE;
import static io.quorate.engine.settings.PluginSettings.DISCOVERY_SERVICE_URL;
import static io.quorate.engine.settings.PluginSettings.LISTEN_EXTENSION_URLS;
import static io.quorate.engine.settings.PluginSettings.SERVICE_TIMEOUT;
import static io.quorate.engine.settings.SecuritySettings.BCRYPT_COST;
import static io.quorate.engine.settings.SecuritySettings.CORS;
import static io.quorate.engine.settings.SecuritySettings.HOST_WHITELIST;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.helidon.webserver.http.HttpRouting;
import io.quorate.api.gateway.GrpcGateway;
import io.quorate.api.http.ConnectionAttributes;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.server.filter.BrowserFilter;
import io.quorate.api.http.server.filter.OriginPolicy;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.proto.RangeRequest;
import io.quorate.engine.node.NodeApi;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.service.discovery.DiscoveryHttpService;
import io.quorate.engine.service.discovery.TokenLimits;
import io.quorate.engine.service.extension.ExtensionHost;
import io.quorate.engine.service.extension.ServiceHostEnv;
import io.quorate.engine.service.http.HttpRoutes;
import io.quorate.engine.service.pipeline.Credentials;
import io.quorate.engine.service.pipeline.Pipeline;
import io.quorate.engine.service.pipeline.ShutdownPhase;
import io.quorate.engine.service.support.SupportCollector;
import io.quorate.engine.service.tracing.Tracer;
import io.quorate.engine.service.v3.V3Services;

import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * The APIs that the client listeners serve: the gRPC services, the JSON gateway, the HTTP
 * extensions, the discovery registry and the plain HTTP endpoints. Thread-safe.
 */
public final class ClientServices {
    /** etcd's allowance for gRPC overhead on top of the maximum request size. */
    private static final int GRPC_OVERHEAD_BYTES = 512 * 1024;

    private final ServerConfig config;
    private final NodeApi node;
    private final HttpRoutes routes;
    private final MetricRegistry metrics;
    private final Pipeline pipeline;
    private final List<ServerServiceDefinition> services;
    private final OriginPolicy originPolicy;
    private final Set<String> hostNames;
    private final HttpHandler httpHandler;
    private final Optional<DiscoveryHttpService> registry;

    public ClientServices(
            ServerConfig config,
            NodeApi node,
            HttpRoutes routes,
            HttpExtensions extensions,
            MetricRegistry metrics,
            Pipeline pipeline,
            Optional<Tracer> tracer,
            SupportCollector support) {
        this.config = config;
        this.node = node;
        this.routes = routes;
        this.metrics = metrics;
        this.pipeline = pipeline;
        this.services =
                V3Services.create(
                        node, pipeline, config.settings(), tracer, Optional.of(support), metrics);
        this.hostNames = extensions.hostNames();
        this.originPolicy = new OriginPolicy(config.get(CORS), hostNames);
        HttpHandler gatewayHandler =
                config.get(ENABLE_GRPC_GATEWAY) ? createGateway() : HttpHandler.NONE;
        HttpHandler filteredGateway =
                new BrowserFilter(
                                config.get(HOST_WHITELIST),
                                config.get(CORS),
                                extensions.hostNames())
                        .protect(gatewayHandler);
        this.httpHandler =
                filteredGateway.orElse(extensions.open(createExtensionHost(extensions, support)));
        this.registry = createDiscoveryService();
    }

    /** Returns the gRPC services, behind the origin check. */
    List<ServerServiceDefinition> grpcServices() {
        return services.stream()
                .map(service -> ServerInterceptors.intercept(service, originPolicy))
                .toList();
    }

    /**
     * Returns whether a call of the application may run on its own thread. The application can
     * interrupt that thread, so only a serializable read of one key does. It never runs the Raft
     * loop, and the storage SPI requires reads to survive interrupts.
     */
    boolean mayRunOnCaller(Object request, Metadata headers) {
        return request instanceof RangeRequest range
                && range.getSerializable()
                && range.getRangeEnd().isEmpty()
                && !pipeline.mayDelay(Credentials.of(headers, Attributes.EMPTY));
    }

    /** Returns the handler for the JSON gateway and the HTTP extensions. */
    HttpHandler httpHandler() {
        return httpHandler;
    }

    /** Returns what tells the listeners which connections are authenticated. */
    TokenAuthenticator tokenAuthenticator() {
        return new TokenAuthenticator(node.auth());
    }

    /** See {@link io.quorate.engine.node.Kv#whileRefusingClients}. */
    Runnable whileRefusingClients(Runnable listener) {
        return node.kv().whileRefusingClients(listener);
    }

    /** Adds the routes of a client listener. */
    void addClientRoutes(HttpRouting.Builder routing) {
        // The registry comes first, because at the root path it serves its own /health.
        registry.ifPresent(routing::register);
        routes.addClientRoutes(routing);
    }

    /** Adds the routes of a metrics listener. */
    void addMetricsRoutes(HttpRouting.Builder routing) {
        routes.addMetricsRoutes(routing);
    }

    /** Returns what the extension listeners share with the client listeners. */
    ServiceHostEnv serviceHostEnv(
            ServerTls tls, int maxConnections, CompletableFuture<Void> ready) {
        return new ServiceHostEnv(
                config.get(LISTEN_EXTENSION_URLS),
                tls.client()
                        .map(contexts ->
                                contexts.listenerContext(
                                        "rejected connection on extension endpoint")),
                chain -> tls.client().orElseThrow().isRevoked(chain),
                config.get(SOCKET_REUSE_PORT),
                maxConnections,
                maxMessageBytes(),
                config.get(SERVICE_TIMEOUT),
                new ServiceHostEnv.Origins(config.get(CORS), config.get(HOST_WHITELIST), hostNames),
                services,
                pipeline,
                node.memory(),
                ready);
    }

    /** Ends the long-lived calls that are due in this phase of a shutdown. */
    void enter(ShutdownPhase phase) {
        pipeline.enter(phase);
    }

    /** Returns how long a proposal or a linearizable read may take. */
    Duration requestTimeout() {
        return node.cluster().requestTimeout();
    }

    /** Returns the maximum size of a gRPC message. */
    int maxMessageBytes() {
        return (int)
                Math.min(
                        Integer.MAX_VALUE,
                        (long) config.get(MAX_REQUEST_BYTES) + GRPC_OVERHEAD_BYTES);
    }

    private Optional<DiscoveryHttpService> createDiscoveryService() {
        if (config.get(DISCOVERY_SERVICE_PATH).isEmpty()) return Optional.empty();
        return Optional.of(
                new DiscoveryHttpService(
                        new KvTokenStore(node.kv(), node.leases(), node.watches(), pipeline),
                        new TokenLimits(
                                config.get(DISCOVERY_SERVICE_MAX_AGE),
                                config.get(DISCOVERY_SERVICE_RATE)),
                        config.get(DISCOVERY_SERVICE_PATH),
                        config.get(DISCOVERY_SERVICE_URL),
                        node.memory().responses()));
    }

    private HttpHandler createGateway() {
        return new GrpcGateway(
                services,
                maxMessageBytes(),
                node.memory().requests(),
                this::hasUnusedCertificateUser);
    }

    private ExtensionHost createExtensionHost(HttpExtensions extensions, SupportCollector support) {
        return new ExtensionHost(
                node,
                metrics,
                pipeline,
                () ->
                        new GrpcGateway(
                                services,
                                maxMessageBytes(),
                                node.memory().requests(),
                                request -> false),
                config.get(BCRYPT_COST),
                extensions::serverInfo,
                support);
    }

    /**
     * Returns whether a gateway client presents a certificate that would identify a user over gRPC.
     * The gateway authenticates only by token, so such a client would not get the identity that it
     * expects.
     */
    private boolean hasUnusedCertificateUser(HttpRequest request) {
        if (!node.auth().state().enabled()) {
            return false;
        }
        List<Certificate> chain = request.attributes().get(ConnectionAttributes.CERTIFICATES);
        return chain != null
                && chain.getFirst() instanceof X509Certificate leaf
                && pipeline.certificateUser(leaf).isPresent();
    }
}
