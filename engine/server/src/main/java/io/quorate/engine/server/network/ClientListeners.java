package io.quorate.engine.server.network;

import static java.lang.System.Logger.Level.ERROR;
import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.helidon.webserver.http.HttpRouting;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.gateway.GrpcGateway;
import io.quorate.api.http.ConnectionAttributes;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.grpc.server.GrpcServerSettings;
import io.quorate.api.http.grpc.server.TrafficListener;
import io.quorate.api.http.server.FileDescriptors;
import io.quorate.api.http.server.HttpListener;
import io.quorate.api.http.server.accept.GatedConnectionSelector;
import io.quorate.api.http.server.filter.CorsFilter;
import io.quorate.api.http.server.filter.FilteredHttpHandler;
import io.quorate.api.http.server.filter.HostAllowlistFilter;
import io.quorate.api.http.server.filter.OriginPolicy;
import io.quorate.api.http.server.http2.GrpcEndpoint;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.tls.x509.CommonName;
import io.quorate.engine.node.Node;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.service.discovery.DiscoveryHttpService;
import io.quorate.engine.service.extension.ExtensionHost;
import io.quorate.engine.service.http.HttpRoutes;
import io.quorate.engine.service.policy.AuditTrail;
import io.quorate.engine.service.policy.RequestPolicies;
import io.quorate.engine.service.v3.V3Services;
import io.quorate.engine.service.v3.config.ServiceSettings;

import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * The client and metrics listeners of a member. gRPC and HTTP share a port unless {@code
 * --listen-client-http-urls} is set.
 *
 * <p>The listeners are bound during start-up. Client requests wait until the member has joined its
 * cluster; the metrics listeners respond immediately. Thread-safe; {@link #bind} and {@link #close}
 * block the other methods.
 */
public final class ClientListeners implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.server");

    /** etcd's allowance for gRPC overhead on top of the maximum request size. */
    private static final int GRPC_OVERHEAD_BYTES = 512 * 1024;

    /** How long in-flight calls may take to complete at shutdown. */
    private static final Duration GRACE_PERIOD = Duration.ofSeconds(2);

    private final ServerConfig config;
    private final ServerTls tls;
    private final Node node;
    private final HttpRoutes routes;
    private final MetricRegistry metrics;
    private final BooleanSupplier closing;
    private final RequestPolicies policies;
    private final List<ServerServiceDefinition> services;
    private final OriginPolicy origins;

    /** The JSON gateway and the HTTP extensions. */
    private final HttpHandler httpHandler;

    private final Optional<DiscoveryHttpService> registry;

    /** Completes when the member can serve requests, or exceptionally if it never will. */
    private final CompletableFuture<Void> joined;

    // Guarded by this. Filled by bind() and released by close().
    private final List<HttpListener> clients = new ArrayList<>();
    private final List<HttpListener> httpClients = new ArrayList<>();
    private final List<HttpListener> metricsListeners = new ArrayList<>();
    private final List<GrpcEndpoint> mounts = new ArrayList<>();

    /**
     * Creates the services without binding any port.
     *
     * @param routes the plain HTTP endpoints
     * @param policies the audit trail and rate limits; closed by {@link #close}
     * @param joined completes when the member can serve requests, or exceptionally if it never will
     * @param closing whether the server has started to shut down
     */
    public ClientListeners(
            ServerConfig config,
            ServerTls tls,
            Node node,
            HttpRoutes routes,
            HttpExtensions extensions,
            MetricRegistry metrics,
            RequestPolicies policies,
            CompletableFuture<Void> joined,
            BooleanSupplier closing) {
        this.config = config;
        this.tls = tls;
        this.node = node;
        this.routes = routes;
        this.metrics = metrics;
        this.joined = joined;
        this.closing = closing;
        this.policies = policies;
        this.services = V3Services.create(node, serviceSettings(), policies, metrics);
        this.origins = new OriginPolicy(config.http().corsOrigins(), extensions.hostNames());
        HttpHandler json = config.http().gateway() ? gateway() : HttpHandler.NONE;
        HttpHandler guarded =
                new FilteredHttpHandler(
                        json,
                        new HostAllowlistFilter(config.http().hostWhitelist()),
                        new CorsFilter(config.http().corsOrigins(), extensions.hostNames()));
        this.httpHandler = guarded.orElse(extensions.open(host(extensions)));
        this.registry = config.http().registry().map(this::registry);
    }

    private ServiceSettings serviceSettings() {
        ServerConfig.Limits limits = config.limits();
        return new ServiceSettings(
                limits.maxRequestBytes(),
                limits.maxTxnOps(),
                config.maintenance().effectiveQuotaBytes(),
                limits.slowRequestThreshold(),
                limits.watchProgressInterval(),
                limits.extensiveMetrics(),
                config.auth().bcryptCost(),
                certificateUser());
    }

    /**
     * Returns the mapping from client certificates to users, which is empty without {@code
     * --client-cert-auth}.
     */
    private Function<X509Certificate, Optional<String>> certificateUser() {
        return config.security().client().clientCertAuth()
                ? CommonName::of
                : certificate -> Optional.empty();
    }

    private DiscoveryHttpService registry(ServerConfig.DiscoveryRegistry registry) {
        return new DiscoveryHttpService(
                new KvTokenStore(node), registry.limits(), registry.path(), registry.url());
    }

    private HttpHandler gateway() {
        return new GrpcGateway(
                services, maxMessageBytes(config.limits()), this::hasUnusedCertificateUser);
    }

    private ExtensionHost host(HttpExtensions extensions) {
        return new ExtensionHost(
                node,
                metrics,
                policies,
                () -> new GrpcGateway(services, maxMessageBytes(config.limits()), request -> false),
                config.auth().bcryptCost(),
                certificateUser(),
                extensions::serverInfo);
    }

    /**
     * Returns whether a gateway client presents a certificate that would identify a user over gRPC.
     * The gateway authenticates only by token, so such a client would not get the identity that it
     * expects.
     */
    private boolean hasUnusedCertificateUser(HttpRequest request) {
        if (!config.security().client().clientCertAuth() || !node.state().auth().enabled()) {
            return false;
        }
        List<Certificate> chain = request.attributes().get(ConnectionAttributes.CERTIFICATES);
        return chain != null
                && chain.getFirst() instanceof X509Certificate leaf
                && CommonName.of(leaf).isPresent();
    }

    /**
     * Binds all listeners. Does nothing if the server is shutting down.
     *
     * @throws ConfigException if an address cannot be bound; earlier ones remain bound
     */
    public synchronized void bind() {
        if (closing.getAsBoolean()) return;
        ServerConfig.Addresses addresses = config.addresses();
        for (MemberUrl url : addresses.listenMetrics()) metricsListeners.add(metricsListener(url));
        for (MemberUrl url : addresses.listenClient()) clients.add(clientListener(url));
        for (MemberUrl url : addresses.listenClientHttp()) httpClients.add(httpOnlyListener(url));
    }

    /**
     * Logs that client requests are being served. External tools wait for the first line and then
     * connect immediately.
     */
    public synchronized void logReady() {
        LOG.log(INFO, "ready to serve client requests");
        String protocols = httpClients.isEmpty() ? "grpc+http" : "grpc";
        for (HttpListener client : clients) logTraffic(client, protocols);
        for (HttpListener client : httpClients) logTraffic(client, "http");
    }

    /** Returns the gRPC URLs, with ephemeral ports resolved. Empty before {@link #bind}. */
    public synchronized List<MemberUrl> boundUrls() {
        List<MemberUrl> urls = new ArrayList<>();
        for (HttpListener client : clients) urls.add(client.boundUrl());
        return List.copyOf(urls);
    }

    /** Starts a gRPC listener, which also serves HTTP unless there are separate HTTP listeners. */
    private HttpListener clientListener(MemberUrl url) {
        HttpRouting.Builder routing = HttpRouting.builder();
        boolean serveHttp = config.addresses().listenClientHttp().isEmpty();
        if (serveHttp) addHttpRoutes(routing);
        return listen(
                url,
                routing,
                serveHttp ? Optional.of(httpHandler) : Optional.empty(),
                services,
                joined);
    }

    /** Starts a listener that serves only HTTP. */
    private HttpListener httpOnlyListener(MemberUrl url) {
        HttpRouting.Builder routing = HttpRouting.builder();
        addHttpRoutes(routing);
        return listen(url, routing, Optional.of(httpHandler), List.of(), joined);
    }

    /**
     * Registers the discovery registry first, because at the root path it serves its own {@code
     * /health}.
     */
    private void addHttpRoutes(HttpRouting.Builder routing) {
        registry.ifPresent(routing::register);
        routes.addClientRoutes(routing);
    }

    /**
     * Starts a listener.
     *
     * @param handler serves HTTP requests in addition to {@code routing}; empty to disable HTTP
     * @param grpc the gRPC services
     * @param served connections wait until this completes
     */
    private HttpListener listen(
            MemberUrl url,
            HttpRouting.Builder routing,
            Optional<HttpHandler> handler,
            List<ServerServiceDefinition> grpc,
            CompletableFuture<Void> served) {
        TrafficListener traffic =
                grpc.isEmpty() ? TrafficListener.NONE : new ClientTrafficMetrics(metrics);
        List<ServerServiceDefinition> guarded =
                grpc.stream()
                        .map(service -> ServerInterceptors.intercept(service, origins))
                        .toList();
        return HttpListener.start(
                url,
                routing,
                handler,
                tls.client(),
                config.hostOptions().reusePort(),
                listener -> {
                    listener.maxTcpConnections(connectionsPerListener());
                    mounts.add(
                            GrpcEndpoint.install(
                                    listener, guarded, handler, connectionSettings(), traffic));
                    GatedConnectionSelector.install(listener, served);
                });
    }

    private int connectionsPerListener() {
        ServerConfig.Addresses addresses = config.addresses();
        return FileDescriptors.connectionsPerListener(
                addresses.listenClient().size()
                        + addresses.listenClientHttp().size()
                        + addresses.listenMetrics().size());
    }

    private static void logTraffic(HttpListener client, String traffic) {
        boolean secure = client.boundUrl().isSecure();
        LOG.log(
                secure ? INFO : WARNING,
                secure
                        ? "serving client traffic securely"
                        : "serving client traffic insecurely; this is strongly discouraged!",
                LogFields.of("traffic", traffic, "address", client.boundUrl().hostPort()));
    }

    private GrpcServerSettings connectionSettings() {
        ServerConfig.Limits limits = config.limits();
        long streams = limits.maxConcurrentStreams();
        return GrpcServerSettings.DEFAULTS
                .withMaxMessageBytes(maxMessageBytes(limits))
                .withMaxConcurrentStreams(
                        streams == 0 ? GrpcServerSettings.UNLIMITED_STREAMS : streams)
                .withKeepAlive(
                        limits.keepaliveMinTime(),
                        limits.keepaliveInterval(),
                        limits.keepaliveTimeout());
    }

    private static int maxMessageBytes(ServerConfig.Limits limits) {
        return (int)
                Math.min(Integer.MAX_VALUE, (long) limits.maxRequestBytes() + GRPC_OVERHEAD_BYTES);
    }

    private HttpListener metricsListener(MemberUrl url) {
        HttpRouting.Builder routing = HttpRouting.builder();
        routes.addMetricsRoutes(routing);
        HttpListener listener =
                listen(
                        url,
                        routing,
                        Optional.of(HttpHandler.NONE),
                        List.of(),
                        CompletableFuture.completedFuture(null));
        LOG.log(INFO, "serving metrics", LogFields.of("address", listener.boundUrl().text()));
        return listener;
    }

    /**
     * Closes all watches, gives other calls a grace period to complete, and then closes the
     * listeners.
     */
    @Override
    public synchronized void close() {
        // Watches never end by themselves, so close them first and keep the grace period for other
        // calls.
        node.state().watches().close();
        List<CompletableFuture<Void>> stops = new ArrayList<>();
        for (GrpcEndpoint mount : mounts) stops.add(mount.stop(GRACE_PERIOD));
        try {
            CompletableFuture.allOf(stops.toArray(CompletableFuture[]::new))
                    .get(GRACE_PERIOD.toMillis() + 500, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            LOG.log(
                    WARNING,
                    "aborting requests that did not complete within the grace period",
                    LogFields.of("grace", GRACE_PERIOD));
        } catch (ExecutionException e) {
            LOG.log(ERROR, "failed to close client connection", e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        for (HttpListener client : clients) client.close();
        for (HttpListener client : httpClients) client.close();
        for (HttpListener listener : metricsListeners) listener.close();
        for (GrpcEndpoint mount : mounts) mount.close();
        clients.clear();
        policies.audit().ifPresent(AuditTrail::close);
    }
}
