package io.quorate.engine.server;

import static java.lang.System.Logger.Level.ERROR;
import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.helidon.webserver.http.HttpRouting;
import io.quorate.api.gateway.Gateway;
import io.quorate.api.grpc.ConnectionSettings;
import io.quorate.api.grpc.GrpcPeer;
import io.quorate.api.grpc.HttpCalls;
import io.quorate.api.grpc.HttpRequest;
import io.quorate.api.grpc.Traffic;
import io.quorate.api.listener.Cors;
import io.quorate.api.listener.FileDescriptors;
import io.quorate.api.listener.GrpcMount;
import io.quorate.api.listener.GuardedCalls;
import io.quorate.api.listener.KnownHosts;
import io.quorate.api.listener.Listener;
import io.quorate.api.listener.OriginPolicy;
import io.quorate.api.listener.WaitingConnections;
import io.quorate.api.text.LogFields;
import io.quorate.api.text.MemberUrl;
import io.quorate.api.tls.CommonName;
import io.quorate.discovery.service.RegistryPages;
import io.quorate.engine.calls.AuditTrail;
import io.quorate.engine.calls.Oversight;
import io.quorate.engine.front.Host;
import io.quorate.engine.grpc.ServiceSettings;
import io.quorate.engine.grpc.Services;
import io.quorate.engine.metrics.MetricRegistry;
import io.quorate.engine.node.Node;
import io.quorate.engine.pages.Rest;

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
 * What a member serves its clients, and where: gRPC and plain HTTP on one address or on two
 * (FL-10), metrics on further ones. Bound from the start on: calls wait until the member has joined
 * its cluster, metrics and health do not. Any thread; one that binds or closes keeps the others
 * waiting.
 */
final class ClientListeners implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.server");

    /** What gRPC adds to a request, as etcd counts it (GS-04). */
    private static final int GRPC_OVERHEAD_BYTES = 512 * 1024;

    /** How long calls in flight may take to end. */
    private static final Duration GRACE = Duration.ofSeconds(2);

    private final ServerConfig config;
    private final Secrets secrets;
    private final Node node;
    private final Rest rest;
    private final MetricRegistry metrics;
    private final BooleanSupplier closing;
    private final Oversight oversight;
    private final List<ServerServiceDefinition> services;
    private final OriginPolicy origins;

    /** The same services as JSON, and the front ends. */
    private final HttpCalls calls;

    private final Optional<RegistryPages> registry;

    /** Completes when the member can serve calls; exceptionally when it never will. */
    private final CompletableFuture<Void> joined;

    // Guarded by this: filled by bind, emptied by close.
    private final List<Listener> clients = new ArrayList<>();
    private final List<Listener> httpClients = new ArrayList<>();
    private final List<Listener> metricsListeners = new ArrayList<>();
    private final List<GrpcMount> mounts = new ArrayList<>();

    /**
     * @param rest the pages of plain HTTP
     * @param oversight looks at the calls; closed with these
     * @param joined completes when calls are served; exceptionally when they never will be
     * @param closing whether the server is about to {@link #close}
     */
    ClientListeners(
            ServerConfig config,
            Secrets secrets,
            Node node,
            Rest rest,
            ChosenFrontEnds frontEnds,
            MetricRegistry metrics,
            Oversight oversight,
            CompletableFuture<Void> joined,
            BooleanSupplier closing) {
        this.config = config;
        this.secrets = secrets;
        this.node = node;
        this.rest = rest;
        this.metrics = metrics;
        this.joined = joined;
        this.closing = closing;
        this.oversight = oversight;
        this.services = Services.all(node, serviceSettings(), oversight, metrics);
        this.origins = new OriginPolicy(config.web().corsOrigins(), frontEnds.hostNames());
        HttpCalls json = config.web().gateway() ? gateway() : HttpCalls.NONE;
        HttpCalls guarded =
                new GuardedCalls(
                        json,
                        new KnownHosts(config.web().hostWhitelist()),
                        new Cors(config.web().corsOrigins(), frontEnds.hostNames()));
        this.calls = guarded.or(frontEnds.open(host(frontEnds)));
        this.registry = config.web().registry().map(this::registry);
    }

    private ServiceSettings serviceSettings() {
        ServerConfig.Limits limits = config.limits();
        return new ServiceSettings(
                limits.requestBytesMax(),
                limits.txnOpsMax(),
                config.upkeep().effectiveQuotaBytes(),
                limits.slowCall(),
                limits.watchProgressInterval(),
                limits.extensiveMetrics(),
                config.auth().bcryptCost(),
                certificateUser());
    }

    /** Whom a client's certificate names, where that counts. */
    private Function<X509Certificate, Optional<String>> certificateUser() {
        return config.security().client().clientCertAuth()
                ? CommonName::of
                : certificate -> Optional.empty();
    }

    private RegistryPages registry(ServerConfig.Registry registry) {
        return new RegistryPages(
                new RegistryKeys(node), registry.limits(), registry.path(), registry.url());
    }

    private HttpCalls gateway() {
        return new Gateway(services, messageBytesMax(config.limits()), this::isMisleading);
    }

    private Host host(ChosenFrontEnds frontEnds) {
        return new Host(
                node,
                metrics,
                oversight,
                () -> new Gateway(services, messageBytesMax(config.limits()), request -> false),
                config.auth().bcryptCost(),
                certificateUser(),
                frontEnds::installation);
    }

    /**
     * Whether a caller could take itself for the user of its certificate: calls by JSON are made
     * for tokens alone (GW-14).
     */
    private boolean isMisleading(HttpRequest request) {
        if (!config.security().client().clientCertAuth() || !node.state().auth().enabled()) {
            return false;
        }
        List<Certificate> chain = request.attributes().get(GrpcPeer.CERTIFICATES);
        return chain != null
                && chain.getFirst() instanceof X509Certificate own
                && CommonName.of(own).isPresent();
    }

    /**
     * Binds all addresses; does nothing when the server closes already.
     *
     * @throws ConfigException for an address that cannot be bound; others may be by then
     */
    synchronized void bind() {
        if (closing.getAsBoolean()) return;
        ServerConfig.Addresses addresses = config.addresses();
        for (MemberUrl url : addresses.listenMetrics()) metricsListeners.add(metrics(url));
        for (MemberUrl url : addresses.listenClient()) clients.add(client(url));
        for (MemberUrl url : addresses.listenClientHttp()) httpClients.add(pages(url));
    }

    /** Logs what is served from now on. Tools wait for the first line, and call at once. */
    synchronized void logReady() {
        LOG.log(INFO, "ready to serve client requests");
        String shared = httpClients.isEmpty() ? "grpc+http" : "grpc";
        for (Listener client : clients) logTraffic(client, shared);
        for (Listener client : httpClients) logTraffic(client, "http");
    }

    /** The addresses for gRPC; ports that the system chose are filled in. Empty before bind. */
    synchronized List<MemberUrl> bound() {
        List<MemberUrl> urls = new ArrayList<>();
        for (Listener client : clients) urls.add(client.bound());
        return List.copyOf(urls);
    }

    /** gRPC, and plain HTTP where that has no addresses of its own (FL-10). */
    private Listener client(MemberUrl url) {
        HttpRouting.Builder routing = HttpRouting.builder();
        boolean pages = config.addresses().listenClientHttp().isEmpty();
        if (pages) addPages(routing);
        return listen(
                url, routing, pages ? Optional.of(calls) : Optional.empty(), services, joined);
    }

    /** Plain HTTP alone. */
    private Listener pages(MemberUrl url) {
        HttpRouting.Builder routing = HttpRouting.builder();
        addPages(routing);
        return listen(url, routing, Optional.of(calls), List.of(), joined);
    }

    /** The registry first: at the root it has its own {@code /health}. */
    private void addPages(HttpRouting.Builder routing) {
        registry.ifPresent(routing::register);
        rest.addTo(routing);
    }

    /**
     * @param calls plain HTTP beside the routing; empty for none at all
     * @param grpc what is served by gRPC
     * @param served completes when that is served
     */
    private Listener listen(
            MemberUrl url,
            HttpRouting.Builder routing,
            Optional<HttpCalls> calls,
            List<ServerServiceDefinition> grpc,
            CompletableFuture<Void> served) {
        Traffic traffic = grpc.isEmpty() ? Traffic.NONE : new ClientTraffic(metrics);
        List<ServerServiceDefinition> guarded =
                grpc.stream()
                        .map(service -> ServerInterceptors.intercept(service, origins))
                        .toList();
        return Listener.start(
                url,
                routing,
                calls,
                secrets.client(),
                config.machine().reusePort(),
                listener -> {
                    listener.maxTcpConnections(connectionsPerListener());
                    mounts.add(GrpcMount.install(listener, guarded, calls, connection(), traffic));
                    WaitingConnections.inFrontOf(listener, served);
                });
    }

    private int connectionsPerListener() {
        ServerConfig.Addresses addresses = config.addresses();
        return FileDescriptors.connectionsPerListener(
                addresses.listenClient().size()
                        + addresses.listenClientHttp().size()
                        + addresses.listenMetrics().size());
    }

    private static void logTraffic(Listener client, String traffic) {
        boolean secure = client.bound().secure();
        LOG.log(
                secure ? INFO : WARNING,
                secure
                        ? "serving client traffic securely"
                        : "serving client traffic insecurely; this is strongly discouraged!",
                LogFields.of("traffic", traffic, "address", client.bound().hostPort()));
    }

    private ConnectionSettings connection() {
        ServerConfig.Limits limits = config.limits();
        long streams = limits.concurrentStreamsMax();
        return ConnectionSettings.DEFAULTS
                .withMaxMessageBytes(messageBytesMax(limits))
                .withMaxConcurrentStreams(
                        streams == 0 ? ConnectionSettings.UNLIMITED_STREAMS : streams)
                .withKeepAlive(
                        limits.keepaliveMinTime(),
                        limits.keepaliveInterval(),
                        limits.keepaliveTimeout());
    }

    private static int messageBytesMax(ServerConfig.Limits limits) {
        return (int)
                Math.min(Integer.MAX_VALUE, (long) limits.requestBytesMax() + GRPC_OVERHEAD_BYTES);
    }

    private Listener metrics(MemberUrl url) {
        HttpRouting.Builder routing = HttpRouting.builder();
        rest.addMetricsTo(routing);
        Listener listener =
                listen(
                        url,
                        routing,
                        Optional.of(HttpCalls.NONE),
                        List.of(),
                        CompletableFuture.completedFuture(null));
        LOG.log(INFO, "serving metrics", LogFields.of("address", listener.bound().text()));
        return listener;
    }

    /** Watches end, other calls may within a grace; then nothing is served any more. */
    @Override
    public synchronized void close() {
        // Watches would go on for ever: they end first, so that the grace is for the others.
        node.state().watches().close();
        List<CompletableFuture<Void>> stops = new ArrayList<>();
        for (GrpcMount mount : mounts) stops.add(mount.stop(GRACE));
        try {
            CompletableFuture.allOf(stops.toArray(CompletableFuture[]::new))
                    .get(GRACE.toMillis() + 500, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            LOG.log(
                    WARNING,
                    "cutting calls that did not end in time",
                    LogFields.of("grace", GRACE));
        } catch (ExecutionException e) {
            LOG.log(ERROR, "a client connection did not end well", e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        for (Listener client : clients) client.close();
        for (Listener client : httpClients) client.close();
        for (Listener listener : metricsListeners) listener.close();
        for (GrpcMount mount : mounts) mount.close();
        clients.clear();
        oversight.audit().ifPresent(AuditTrail::close);
    }
}
