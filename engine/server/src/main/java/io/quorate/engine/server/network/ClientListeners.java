package io.quorate.engine.server.network;

import static io.quorate.engine.settings.MemberSettings.GRPC_KEEPALIVE_INTERVAL;
import static io.quorate.engine.settings.MemberSettings.GRPC_KEEPALIVE_MIN_TIME;
import static io.quorate.engine.settings.MemberSettings.GRPC_KEEPALIVE_TIMEOUT;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_HTTP_URLS;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_URLS;
import static io.quorate.engine.settings.MemberSettings.MAX_CONCURRENT_STREAMS;
import static io.quorate.engine.settings.MemberSettings.SOCKET_REUSE_PORT;
import static io.quorate.engine.settings.ObservabilitySettings.LISTEN_METRICS_URLS;
import static io.quorate.engine.settings.PluginSettings.LISTEN_EXTENSION_URLS;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.grpc.ServerServiceDefinition;
import io.helidon.webserver.http.HttpRouting;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.grpc.server.GrpcServerSettings;
import io.quorate.api.http.grpc.server.InProcessChannel;
import io.quorate.api.http.grpc.server.InProcessServer;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.http.server.FileDescriptors;
import io.quorate.api.http.server.HttpListener;
import io.quorate.api.http.server.ListenSocket;
import io.quorate.api.http.server.accept.GatedConnectionSelector;
import io.quorate.api.http.server.http2.GrpcEndpoint;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.tls.TlsContexts;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.lifecycle.ServerLifecycle;
import io.quorate.engine.service.pipeline.ShutdownPhase;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The client and metrics listeners of a member. gRPC and HTTP share a port unless {@code
 * --listen-client-http-urls} is set.
 *
 * <p>The listeners are bound during start-up. Client requests wait until the member has joined its
 * cluster; the metrics listeners respond immediately. Thread-safe; {@link #start} and {@link
 * #close} block the other methods.
 */
public final class ClientListeners implements AutoCloseable {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    /** Leaves time to close storage before Kubernetes kills the process, by default after 30 s. */
    private static final Duration MAX_GRACE_PERIOD = Duration.ofSeconds(20);

    /** How long the calls that end after the grace period may take to clean up and respond. */
    private static final Duration FINAL_RESPONSE_TIME = Duration.ofSeconds(2);

    /**
     * What a client may send on a stream before its request has a reservation. This is about the
     * least that HTTP/2 allows; a large message gets more with the reservation.
     */
    private static final int STREAM_WINDOW_BYTES = 64 << 10;

    /** The response bytes that a stream queues before its sender blocks. */
    private static final int STREAM_QUEUE_BYTES = 64 << 10;

    /** New calls wait while a connection's unsent responses exceed this fraction of the pool. */
    private static final int OUTBOUND_BUFFER_DIVISOR = 8;

    private final ServerConfig config;
    private final ServerMemory memory;
    private final ServerTls tls;
    private final ClientServices services;
    private final ExtensionListeners extensionListeners;
    private final ServerLifecycle lifecycle;
    private final InProcessServer inProcess;

    // Guarded by this. Filled by start() and released by close().
    private final List<HttpListener> clientListeners = new ArrayList<>();
    private final List<HttpListener> httpOnlyListeners = new ArrayList<>();
    private final List<HttpListener> metricsListeners = new ArrayList<>();
    private final List<GrpcEndpoint> endpoints = new ArrayList<>();

    public ClientListeners(
            ServerConfig config,
            ServerTls tls,
            ClientServices services,
            ExtensionListeners extensionListeners,
            MetricRegistry metrics,
            ServerLifecycle lifecycle,
            MemoryBudget budget) {
        this.memory =
                new ServerMemory(
                        budget,
                        new EtcdRequestClassifier(),
                        services.tokenAuthenticator(),
                        System::nanoTime);
        metrics.gauge(
                "quorate_memory_borrowed_bytes",
                "The part of the state share that connections have borrowed.",
                memory::borrowedBytes);
        this.config = config;
        this.tls = tls;
        this.services = services;
        this.extensionListeners = extensionListeners;
        this.lifecycle = lifecycle;
        var endpoint = new GrpcEndpoint(services.grpcServices(), connectionSettings());
        endpoints.add(endpoint);
        this.inProcess = new InProcessServer(endpoint.server(), services::mayRunOnCaller);
        // The application outlives a failed member, so its calls must end.
        var _ =
                lifecycle
                        .terminated()
                        .whenComplete((_, _) -> {
                            endpoint.close();
                            inProcess.abort();
                        });
    }

    /** Returns the channel for clients in this process. Does not block. */
    public InProcessChannel channel() {
        return new InProcessChannel(
                () -> Optional.of(inProcess).filter(_ -> lifecycle.notServingReason().isEmpty()),
                () -> lifecycle.stopReason().isPresent(),
                lifecycle::stopReason);
    }

    /**
     * Serves the client sockets, and binds the metrics listeners. Does nothing if the server is
     * shutting down.
     *
     * @throws ConfigException if an address cannot be bound; earlier ones remain bound
     */
    public synchronized void start(ClientSockets sockets) {
        if (lifecycle.isClosing()) return;
        for (MemberUrl url : config.get(LISTEN_METRICS_URLS)) {
            startMetricsListener(url);
        }
        for (ListenSocket socket : sockets.client()) {
            clientListeners.add(startClientListener(socket));
        }
        for (ListenSocket socket : sockets.httpOnly()) {
            httpOnlyListeners.add(startHttpOnlyListener(socket));
        }
        extensionListeners.start(
                () -> services.serviceHostEnv(tls, connectionsPerListener(), lifecycle.ready()));
    }

    /**
     * Logs that client requests are being served. External tools connect as soon as they see the
     * first of these log lines.
     */
    public synchronized void logReady() {
        LOG.log(INFO, "ready to serve client requests");
        String protocols = httpOnlyListeners.isEmpty() ? "grpc+http" : "grpc";
        for (MemberUrl url : urlsOf(clientListeners)) logServingTraffic(url, protocols);
        for (MemberUrl url : urlsOf(httpOnlyListeners)) logServingTraffic(url, "http");
    }

    /** Returns the gRPC URLs, with ephemeral ports resolved. Empty before {@link #start}. */
    public synchronized List<MemberUrl> boundUrls() {
        return urlsOf(clientListeners);
    }

    private static List<MemberUrl> urlsOf(List<HttpListener> listeners) {
        return listeners.stream().flatMap(listener -> listener.boundUrls().stream()).toList();
    }

    /** Starts a gRPC listener, which also serves HTTP unless there are separate HTTP listeners. */
    private HttpListener startClientListener(ListenSocket socket) {
        HttpRouting.Builder routing = HttpRouting.builder();
        boolean serveHttp = config.get(LISTEN_CLIENT_HTTP_URLS).isEmpty();
        if (serveHttp) services.addClientRoutes(routing);
        return listen(
                socket,
                tls.client(),
                routing,
                serveHttp ? Optional.of(services.httpHandler()) : Optional.empty(),
                services.grpcServices(),
                lifecycle.ready());
    }

    /** Starts a listener that serves only HTTP. */
    private HttpListener startHttpOnlyListener(ListenSocket socket) {
        HttpRouting.Builder routing = HttpRouting.builder();
        services.addClientRoutes(routing);
        return listen(
                socket,
                tls.client(),
                routing,
                Optional.of(services.httpHandler()),
                List.of(),
                lifecycle.ready());
    }

    /**
     * Starts a listener.
     *
     * @param handler serves HTTP requests in addition to {@code routing}; empty to disable HTTP
     * @param grpcServices the gRPC services
     * @param servingGate connections wait until this completes
     */
    private HttpListener listen(
            ListenSocket socket,
            Optional<TlsContexts> tlsContexts,
            HttpRouting.Builder routing,
            Optional<HttpHandler> handler,
            List<ServerServiceDefinition> grpcServices,
            CompletableFuture<Void> servingGate) {
        return HttpListener.start(
                socket,
                routing,
                handler,
                tlsContexts,
                memory,
                listener -> {
                    listener.maxTcpConnections(connectionsPerListener());
                    endpoints.add(
                            GrpcEndpoint.install(
                                    listener, grpcServices, handler, connectionSettings()));
                    GatedConnectionSelector.install(
                            listener, servingGate, services::whileRefusingClients);
                });
    }

    private int connectionsPerListener() {
        return FileDescriptors.connectionsPerListener(
                config.get(LISTEN_CLIENT_URLS).size()
                        + config.get(LISTEN_CLIENT_HTTP_URLS).size()
                        + config.get(LISTEN_METRICS_URLS).size()
                        + config.get(LISTEN_EXTENSION_URLS).size());
    }

    private static void logServingTraffic(MemberUrl url, String traffic) {
        boolean secure = url.isSecure();
        LOG.log(
                secure ? INFO : WARNING,
                secure
                        ? "serving client traffic securely"
                        : "serving client traffic insecurely; this is strongly discouraged!",
                LogFields.of("traffic", traffic, "address", url.hostPort()));
    }

    private GrpcServerSettings connectionSettings() {
        long maxStreams = config.get(MAX_CONCURRENT_STREAMS);
        return GrpcServerSettings.DEFAULTS
                .withMemory(memory)
                .withBuffers(
                        STREAM_WINDOW_BYTES,
                        GrpcServerSettings.DEFAULTS.inboundBufferBytes(),
                        STREAM_QUEUE_BYTES,
                        memory.connections().capacityBytes() / OUTBOUND_BUFFER_DIVISOR)
                .withMaxMessageBytes(services.maxMessageBytes())
                .withMaxConcurrentStreams(
                        maxStreams == 0 ? GrpcServerSettings.UNLIMITED_STREAMS : maxStreams)
                .withKeepAlive(
                        config.get(GRPC_KEEPALIVE_MIN_TIME),
                        config.get(GRPC_KEEPALIVE_INTERVAL),
                        config.get(GRPC_KEEPALIVE_TIMEOUT));
    }

    private void startMetricsListener(MemberUrl url) {
        HttpRouting.Builder routing = HttpRouting.builder();
        services.addMetricsRoutes(routing);
        HttpListener listener =
                listen(
                        ListenSocket.bind(url, config.get(SOCKET_REUSE_PORT)),
                        tls.client().map(TlsContexts::withClientAddressCheck),
                        routing,
                        Optional.of(HttpHandler.NONE),
                        List.of(),
                        CompletableFuture.completedFuture(null));
        metricsListeners.add(listener);
        LOG.log(INFO, "serving metrics", LogFields.of("address", listener.boundUrl().text()));
    }

    /**
     * Refuses new connections, sends GOAWAY, ends the watches, and gives other calls a grace period
     * to complete. Then ends the calls that still wait, and closes the connections. The metrics
     * listeners close last.
     */
    @Override
    public synchronized void close() {
        List<HttpListener> listeners = new ArrayList<>(clientListeners);
        listeners.addAll(httpOnlyListeners);
        // Each step makes clients reconnect or retry, so the order matters.
        listeners.forEach(HttpListener::stopAccepting);
        extensionListeners.stopAccepting();
        Duration gracePeriod = gracePeriod();
        for (GrpcEndpoint endpoint : endpoints) {
            var _ = endpoint.stop(gracePeriod.plus(FINAL_RESPONSE_TIME));
        }
        services.enter(ShutdownPhase.DRAINING);
        awaitDrained(listeners, HttpListener.DRAIN_IDLE_TIME, gracePeriod);
        extensionListeners.awaitDrained();
        services.enter(ShutdownPhase.GRACE_PERIOD_OVER);
        if (lifecycle.hasServed() && !awaitDrained(listeners, Duration.ZERO, FINAL_RESPONSE_TIME)) {
            LOG.log(
                    WARNING,
                    "aborting requests that did not complete within the grace period",
                    LogFields.of("grace-period", gracePeriod));
        }
        endpoints.forEach(GrpcEndpoint::close);
        inProcess.abort();
        listeners.forEach(HttpListener::close);
        extensionListeners.close();
        metricsListeners.forEach(HttpListener::close);
        clientListeners.clear();
    }

    private boolean awaitDrained(List<HttpListener> listeners, Duration idle, Duration timeout) {
        long startNanos = System.nanoTime();
        return HttpListener.awaitDrained(listeners, idle, timeout)
                && inProcess.awaitDrained(timeout.minusNanos(System.nanoTime() - startNanos));
    }

    /** Returns the request timeout, as in etcd, or zero if waiting calls cannot succeed. */
    private Duration gracePeriod() {
        if (!lifecycle.hasServed() || lifecycle.isRemoved() || lifecycle.terminated().isDone()) {
            return Duration.ZERO;
        }
        Duration timeout = services.requestTimeout();
        return timeout.compareTo(MAX_GRACE_PERIOD) < 0 ? timeout : MAX_GRACE_PERIOD;
    }
}
