package io.quorate.api.http.server;

import io.helidon.webserver.WebServer;
import io.helidon.webserver.WebServerConfig;
import io.helidon.webserver.http.HttpRouting;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.server.accept.ProtocolSelector;
import io.quorate.api.http.server.http1.Http1Selector;
import io.quorate.api.http.server.http1.ReadHeaderTimeout;
import io.quorate.api.http.server.http2.GrpcEndpoint;
import io.quorate.api.tls.TlsContexts;

import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;

import javax.net.ssl.SSLContext;

/** A bound TCP port or Unix domain socket, and the protocols served on it. */
public final class HttpListener implements AutoCloseable {
    /** The maximum time that a client may take to send a request head. */
    public static final Duration READ_HEADER_TIMEOUT = Duration.ofMinutes(5);

    private final MemberUrl url;
    private final WebServer webServer;
    private final ReadHeaderTimeout headerTimeout;

    private HttpListener(MemberUrl url, WebServer webServer, ReadHeaderTimeout headerTimeout) {
        this.url = url;
        this.webServer = webServer;
        this.headerTimeout = headerTimeout;
    }

    /**
     * Verifies that the addresses can be bound, so that startup fails before anything else is
     * opened.
     *
     * @param reusePort whether to set {@code SO_REUSEPORT}
     * @throws ConfigException with etcd's message, if an address cannot be bound
     */
    public static void checkBindable(List<MemberUrl> urls, boolean reusePort) {
        for (MemberUrl url : urls) {
            try {
                if (url.isUnixSocket()) {
                    checkUnixSocketBindable(url.socketPath());
                } else {
                    checkPortBindable(url.address(), reusePort);
                }
            } catch (IOException e) {
                throw bindError(url, e);
            }
        }
    }

    private static void checkPortBindable(InetSocketAddress address, boolean reusePort)
            throws IOException {
        try (ServerSocket socket = new ServerSocket()) {
            if (reusePort) socket.setOption(StandardSocketOptions.SO_REUSEPORT, true);
            socket.bind(address);
        }
    }

    /**
     * Verifies that a Unix domain socket can be bound. As in etcd, a socket file left by an earlier
     * process is deleted.
     */
    private static void checkUnixSocketBindable(Path file) throws IOException {
        try (ServerSocketChannel socket = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            Files.deleteIfExists(file);
            socket.bind(UnixDomainSocketAddress.of(file));
        }
        Files.deleteIfExists(file);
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
        return start(url, routing, handler, tls, reusePort, READ_HEADER_TIMEOUT, customizer);
    }

    /**
     * Starts a listener with a custom header timeout.
     *
     * @param readHeaderTimeout the maximum time that a client may take to send a request head
     */
    static HttpListener start(
            MemberUrl url,
            HttpRouting.Builder routing,
            Optional<HttpHandler> handler,
            Optional<TlsContexts> tls,
            boolean reusePort,
            Duration readHeaderTimeout,
            Consumer<WebServerConfig.Builder> customizer) {
        ReadHeaderTimeout headerTimeout = new ReadHeaderTimeout(readHeaderTimeout);
        WebServerConfig.Builder config = webServerBuilder(routing);
        handler.ifPresent(httpHandler ->
                config.addConnectionSelector(new Http1Selector(httpHandler, headerTimeout)));
        customizer.accept(config);
        ProtocolSelector.install(
                config,
                url.isSecure() ? Optional.of(sslContext(tls)) : Optional.empty(),
                url.isUnixSocket() ? url.socketPath().toString() : url.hostPort());
        try {
            if (url.isUnixSocket()) {
                configureUnixSocket(config, url);
            } else {
                configureTcpPort(config, url, reusePort);
            }
            return new HttpListener(url, startWebServer(config, url, reusePort), headerTimeout);
        } catch (IOException e) {
            throw bindError(url, e);
        } catch (RuntimeException e) {
            for (Throwable cause = e; cause != null; cause = cause.getCause()) {
                if (cause instanceof IOException ioException) throw bindError(url, ioException);
            }
            throw e;
        }
    }

    private static void configureUnixSocket(WebServerConfig.Builder config, MemberUrl url)
            throws IOException {
        Files.deleteIfExists(url.socketPath());
        config.bindAddress(UnixDomainSocketAddress.of(url.socketPath()));
    }

    private static SSLContext sslContext(Optional<TlsContexts> tls) {
        return tls.orElseThrow().listenerContext("rejected connection on client endpoint");
    }

    private static void configureTcpPort(
            WebServerConfig.Builder config, MemberUrl url, boolean reusePort) {
        InetSocketAddress address = url.address();
        config.address(address.getAddress()).port(address.getPort());
        if (reusePort) config.putListenerSocketOption(StandardSocketOptions.SO_REUSEPORT, true);
    }

    private static WebServer startWebServer(
            WebServerConfig.Builder config, MemberUrl url, boolean reusePort) throws IOException {
        WebServer webServer = config.build();
        try {
            webServer.start();
        } catch (RuntimeException e) {
            webServer.stop();
            throw e;
        }
        if (webServer.isRunning()) return webServer;
        // Helidon only logs the cause. Whatever occupied the address probably still does, so probe
        // it again for a precise error.
        checkBindable(List.of(url), reusePort);
        throw new IOException("see the previous log line for the cause, then restart the member");
    }

    static WebServerConfig.Builder webServerBuilder(HttpRouting.Builder routing) {
        return WebServer.builder()
                // The server controls when listeners close, not a JVM shutdown hook.
                .shutdownHook(false)
                .featuresDiscoverServices(false)
                // Helidon leaves Nagle's algorithm enabled. When two responses are sent in quick
                // succession, the second then waits up to 40 ms for a delayed ACK.
                .connectionOptions(options -> options.tcpNoDelay(true))
                .routing(routing);
    }

    /** Loads Helidon's classes by building a web server that is never started. */
    public static void preloadClasses() {
        webServerBuilder(HttpRouting.builder()).build();
    }

    /** Returns the bound URL. If port 0 was requested, it has the assigned port. */
    public MemberUrl boundUrl() {
        if (url.isUnixSocket() || url.port() != 0) return url;
        return MemberUrl.of(url.scheme(), url.host(), webServer.port());
    }

    @Override
    public void close() {
        webServer.stop();
        headerTimeout.close();
    }

    private static ConfigException bindError(MemberUrl url, IOException failure) {
        String network = url.isUnixSocket() ? "unix" : "tcp";
        return new ConfigException(
                "listen "
                        + network
                        + " "
                        + displayAddress(url)
                        + ": bind: "
                        + bindFailureReason(failure),
                failure);
    }

    private static String displayAddress(MemberUrl url) {
        if (url.isUnixSocket() || url.address().isUnresolved()) return url.hostPort();
        return MemberUrl.hostPort(url.address().getAddress().getHostAddress(), url.port());
    }

    private static String bindFailureReason(IOException failure) {
        String message = String.valueOf(failure.getMessage());
        String reason = message.toLowerCase(Locale.ROOT);
        if (failure instanceof BindException && reason.startsWith("address already in use")) {
            return "address already in use";
        }
        if (failure instanceof AccessDeniedException || reason.startsWith("permission denied")) {
            return "permission denied";
        }
        if (reason.startsWith("cannot assign requested address")) {
            return "cannot assign requested address";
        }
        // Go reports the kernel's EINVAL for a socket path of more than about a hundred characters.
        return reason.equals("unix domain path too long") ? "invalid argument" : reason;
    }
}
