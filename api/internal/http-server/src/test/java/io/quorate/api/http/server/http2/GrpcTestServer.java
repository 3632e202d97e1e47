package io.quorate.api.http.server.http2;

import io.grpc.ServerServiceDefinition;
import io.helidon.common.buffers.BufferData;
import io.helidon.common.tls.Tls;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.WebServer;
import io.helidon.webserver.WebServerConfig;
import io.helidon.webserver.http.HttpRouting;
import io.helidon.webserver.http.ServerRequest;
import io.helidon.webserver.http.ServerResponse;
import io.helidon.webserver.spi.ServerConnection;
import io.helidon.webserver.spi.ServerConnectionSelector;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.grpc.server.GrpcServerSettings;
import io.quorate.api.http.server.HttpListener;
import io.quorate.api.http.server.http1.Http1Selector;
import io.quorate.api.http.server.http1.ReadHeaderTimeout;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** A Helidon WebServer on an ephemeral loopback port, with gRPC services and two HTTP routes. */
final class GrpcTestServer implements GrpcConformanceContract.Server {
    private final WebServer webServer;
    private final GrpcEndpoint endpoint;
    private volatile boolean stopped;

    private GrpcTestServer(
            GrpcServerSettings settings,
            Optional<Tls> tls,
            List<ServerServiceDefinition> services) {
        WebServerConfig.Builder config = webServerBuilder();
        tls.ifPresent(config::tls);
        this.endpoint = installProtocols(config, services, settings);
        this.webServer = config.build().start();
    }

    /** Installs HTTP/1 and HTTP/2 in the same way as {@code HttpListener}. */
    private GrpcEndpoint installProtocols(
            WebServerConfig.Builder config,
            List<ServerServiceDefinition> services,
            GrpcServerSettings settings) {
        ReadHeaderTimeout headerTimeout = new ReadHeaderTimeout(HttpListener.READ_HEADER_TIMEOUT);
        config.addConnectionSelector(
                new Http1Selector(HttpHandler.NONE, headerTimeout, settings.memory()));
        config.addConnectionSelector(new ClosedListener());
        return GrpcEndpoint.install(config, services, Optional.of(HttpHandler.NONE), settings);
    }

    /** Returns a builder for a server on an ephemeral port with two HTTP routes. */
    static WebServerConfig.Builder webServerBuilder() {
        return WebServer.builder()
                .host("127.0.0.1")
                .port(0)
                .shutdownHook(false)
                .shutdownGracePeriod(Duration.ofMillis(100))
                .routing(
                        HttpRouting.builder()
                                .get(
                                        "/version",
                                        (request, response) ->
                                                response.send("{\"etcdserver\":\"x\"}"))
                                .post("/length", GrpcTestServer::handleLength));
    }

    /** Streams one asterisk per 10,000 bytes of the request body, followed by the body's length. */
    private static void handleLength(ServerRequest request, ServerResponse response)
            throws IOException {
        int length = request.content().inputStream().readAllBytes().length;
        try (OutputStream out = response.outputStream()) {
            for (int i = 0; i < length / 10_000; i++) {
                out.write('*');
                out.flush();
            }
            out.write(Integer.toString(length).getBytes(StandardCharsets.US_ASCII));
        }
    }

    static GrpcTestServer startPlaintext(
            GrpcServerSettings settings, ServerServiceDefinition... services) {
        return new GrpcTestServer(settings, Optional.empty(), List.of(services));
    }

    static GrpcTestServer start(
            GrpcServerSettings settings, Optional<Tls> tls, ServerServiceDefinition... services) {
        return new GrpcTestServer(settings, tls, List.of(services));
    }

    GrpcEndpoint endpoint() {
        return endpoint;
    }

    @Override
    public int port() {
        return webServer.port();
    }

    @Override
    public void stop(Duration gracePeriod) {
        stopped = true;
        endpoint.stop(gracePeriod);
    }

    /** Rejects connections after {@link #stop}, because Helidon cannot close only its socket. */
    private final class ClosedListener implements ServerConnectionSelector {
        @Override
        public int bytesToIdentifyConnection() {
            return 1;
        }

        @Override
        public Support supports(BufferData data) {
            return stopped ? Support.SUPPORTED : Support.UNSUPPORTED;
        }

        @Override
        public Set<String> supportedApplicationProtocols() {
            return Set.of();
        }

        @Override
        public ServerConnection connection(ConnectionContext context) {
            throw new CloseConnectionException("the server has stopped");
        }
    }

    @Override
    public void close() {
        webServer.stop();
        endpoint.close();
    }
}
