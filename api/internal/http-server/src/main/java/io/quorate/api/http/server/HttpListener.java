package io.quorate.api.http.server;

import io.helidon.webserver.Router;
import io.helidon.webserver.WebServer;
import io.helidon.webserver.WebServerConfig;
import io.helidon.webserver.http.HttpRouting;
import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberScope;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.http.server.accept.ConnectionAcceptor;
import io.quorate.api.http.server.accept.ProtocolSelector;
import io.quorate.api.http.server.helidon.StreamConnectionContext;
import io.quorate.api.http.server.http1.Http1Selector;
import io.quorate.api.http.server.http1.ReadHeaderTimeout;
import io.quorate.api.http.server.http2.GrpcEndpoint;
import io.quorate.api.tls.TlsContexts;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

import javax.net.ssl.SSLContext;

/** A bound TCP port or Unix domain socket, and the protocols served on it. */
public final class HttpListener implements AutoCloseable {
    /** The maximum time that a client may take to send a request head. */
    public static final Duration READ_HEADER_TIMEOUT = Duration.ofMinutes(5);

    /**
     * How long an idle connection stays open at shutdown. HTTP/1 can announce a close only in a
     * response, so closing the connection of a busy client at once could fail its next request.
     */
    public static final Duration DRAIN_IDLE_TIME = Duration.ofSeconds(1);

    private static final Duration DRAIN_POLL_INTERVAL = Duration.ofMillis(20);

    private final ListenSocket listenSocket;
    private final ConnectionAcceptor acceptor;
    private final ReadHeaderTimeout headerTimeout;
    private final Router router;
    private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();

    private HttpListener(
            ListenSocket listenSocket,
            WebServerConfig config,
            ProtocolSelector protocols,
            Optional<TlsContexts> tls,
            Router router,
            ReadHeaderTimeout headerTimeout,
            ServerMemory memory) {
        this.listenSocket = listenSocket;
        this.router = router;
        this.headerTimeout = headerTimeout;
        var listenerContext = new StreamHttpServer.DefaultListenerContext(config, executor);
        this.acceptor =
                new ConnectionAcceptor(
                        listenSocket.channel(),
                        config,
                        protocols,
                        socket -> new StreamConnectionContext(socket, listenerContext, router),
                        chain -> tls.orElseThrow().isRevoked(chain),
                        memory);
    }

    /**
     * Verifies that the addresses can be bound, so that startup fails before anything else is
     * opened.
     *
     * @param reusePort whether to set {@code SO_REUSEPORT}
     * @throws ConfigException with etcd's message, if an address cannot be bound
     */
    public static void checkBindable(List<MemberUrl> urls, boolean reusePort) {
        for (MemberUrl url : urls) ListenSocket.bind(url, reusePort).close();
    }

    /** Starts a listener on which the routing serves all plain HTTP requests. */
    public static HttpListener start(
            MemberUrl url,
            HttpRouting.Builder routing,
            Optional<TlsContexts> tls,
            boolean reusePort,
            Consumer<WebServerConfig.Builder> customizer) {
        return start(url, routing, Optional.of(HttpHandler.NONE), tls, reusePort, customizer);
    }

    /**
     * Binds the address and starts serving.
     *
     * @param routing Helidon's routing for plain HTTP requests
     * @param handler handles plain HTTP requests ahead of the routing. If empty, the listener is
     *     gRPC-only and closes HTTP/1 connections, as etcd does
     * @param tls required if the URL's scheme uses TLS
     * @param reusePort whether to set {@code SO_REUSEPORT}
     * @param customizer applies further configuration, such as {@link GrpcEndpoint#install}
     * @throws ConfigException if the address cannot be bound
     */
    public static HttpListener start(
            MemberUrl url,
            HttpRouting.Builder routing,
            Optional<HttpHandler> handler,
            Optional<TlsContexts> tls,
            boolean reusePort,
            Consumer<WebServerConfig.Builder> customizer) {
        ServerMemory memory =
                MemberScope.current().isEmbedded()
                        ? new ServerMemory(MemoryBudget.ofMaxHeap())
                        : ServerMemory.DEFAULT;
        ListenSocket socket = ListenSocket.bind(url, reusePort);
        try {
            return start(socket, routing, handler, tls, memory, customizer);
        } catch (RuntimeException e) {
            socket.close();
            throw e;
        }
    }

    /**
     * Starts serving a bound socket, which the returned listener owns. Its connections are charged
     * to the given memory. Pass the same instance in the settings of its {@link GrpcEndpoint}.
     */
    public static HttpListener start(
            ListenSocket socket,
            HttpRouting.Builder routing,
            Optional<HttpHandler> handler,
            Optional<TlsContexts> tls,
            ServerMemory memory,
            Consumer<WebServerConfig.Builder> customizer) {
        return start(socket, routing, handler, tls, memory, READ_HEADER_TIMEOUT, customizer);
    }

    /**
     * Starts a listener with a custom header timeout.
     *
     * @param readHeaderTimeout the maximum time that a client may take to send a request head
     */
    static HttpListener start(
            ListenSocket socket,
            HttpRouting.Builder routing,
            Optional<HttpHandler> handler,
            Optional<TlsContexts> tls,
            ServerMemory memory,
            Duration readHeaderTimeout,
            Consumer<WebServerConfig.Builder> customizer) {
        ReadHeaderTimeout headerTimeout = new ReadHeaderTimeout(readHeaderTimeout);
        WebServerConfig.Builder builder = webServerBuilder(routing);
        handler.ifPresent(httpHandler ->
                builder.addConnectionSelector(
                        new Http1Selector(httpHandler, headerTimeout, memory)));
        customizer.accept(builder);
        WebServerConfig config = builder.buildPrototype();
        MemberUrl url = socket.urls().getFirst();
        boolean acceptsTls = socket.urls().stream().anyMatch(MemberUrl::isSecure);
        ProtocolSelector protocols =
                new ProtocolSelector(
                        acceptsTls ? Optional.of(sslContext(tls)) : Optional.empty(),
                        !socket.urls().stream().allMatch(MemberUrl::isSecure),
                        url.isUnixSocket() ? url.socketPath().toString() : url.hostPort(),
                        config.connectionSelectors());
        Router router = Router.builder().addRouting(routing).build();
        router.beforeStart();
        HttpListener listener =
                new HttpListener(socket, config, protocols, tls, router, headerTimeout, memory);
        listener.acceptor.start();
        return listener;
    }

    private static SSLContext sslContext(Optional<TlsContexts> tls) {
        return tls.orElseThrow().listenerContext("rejected connection on client endpoint");
    }

    static WebServerConfig.Builder webServerBuilder(HttpRouting.Builder routing) {
        return WebServer.builder()
                .featuresDiscoverServices(false)
                .protocolsDiscoverServices(false)
                // Helidon leaves Nagle's algorithm enabled. When two responses are sent in quick
                // succession, the second then waits up to 40 ms for a delayed ACK.
                .connectionOptions(options -> options.tcpNoDelay(true))
                .routing(routing);
    }

    /** Loads Helidon's classes by building a configuration that is never used. */
    public static void preloadClasses() {
        new StreamHttpServer(HttpRouting.builder(), ServerMemory.UNLIMITED).close();
    }

    /** Returns the first bound URL. If port 0 was requested, it has the assigned port. */
    public MemberUrl boundUrl() {
        return listenSocket.urls().getFirst();
    }

    /** Returns all bound URLs. There are two if clients may use either TLS or plaintext. */
    public List<MemberUrl> boundUrls() {
        return listenSocket.urls();
    }

    /**
     * Starts a graceful shutdown: from now on, connection attempts are refused. Accepted
     * connections are still served, even if they are in their handshake, and HTTP/1 responses to
     * new requests carry {@code Connection: close}. Call this before {@link GrpcEndpoint#stop},
     * because clients answer GOAWAY by reconnecting. Idempotent.
     */
    public void stopAccepting() {
        acceptor.stopAccepting();
        listenSocket.close();
    }

    /**
     * Waits until the connections of listeners that have stopped accepting have ended.
     *
     * @param idleTime a connection is closed once it has been idle for this long
     * @return false if connections remain after the timeout, or the thread is interrupted
     */
    public static boolean awaitDrained(
            List<HttpListener> listeners, Duration idleTime, Duration timeout) {
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        while (true) {
            boolean drained = true;
            for (HttpListener listener : listeners) {
                drained &= listener.acceptor.closeIdleConnections(idleTime);
            }
            if (drained) return true;
            if (System.nanoTime() - deadlineNanos >= 0) return false;
            try {
                Thread.sleep(DRAIN_POLL_INTERVAL);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return false;
            }
        }
    }

    @Override
    public void close() {
        acceptor.close();
        router.afterStop();
        headerTimeout.close();
        executor.shutdownNow();
        listenSocket.close();
    }
}
