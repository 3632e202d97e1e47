package io.quorate.api.http.server.http2;

import io.grpc.ServerServiceDefinition;
import io.helidon.webserver.WebServer;
import io.helidon.webserver.WebServerConfig;
import io.helidon.webserver.grpc.GrpcConfig;
import io.helidon.webserver.grpc.GrpcRouting;
import io.helidon.webserver.http2.Http2Config;
import io.quorate.api.http.grpc.server.GrpcServerSettings;

import java.time.Duration;

/** Serves the same services with unmodified {@code helidon-webserver-grpc} (see ADR 4). */
final class StockHelidonServer implements GrpcConformanceContract.Server {
    /**
     * Effectively disables a timeout. Helidon's idle detection counts only HEADERS and DATA frames,
     * and would otherwise close the connections of quiet watches.
     */
    private static final Duration UNLIMITED_TIMEOUT = Duration.ofDays(3650);

    private final WebServer webServer;

    StockHelidonServer(ServerServiceDefinition service, GrpcServerSettings settings) {
        WebServerConfig.Builder config = GrpcTestServer.webServerBuilder();
        config.addRouting(GrpcRouting.builder().service(service));
        config.addProtocol(
                Http2Config.builder()
                        .maxConcurrentStreams(settings.maxConcurrentStreams())
                        .maxHeaderListSize(GrpcServerSettings.MAX_HEADER_LIST_BYTES)
                        .maxRapidResets(-1)
                        .flowControlTimeout(UNLIMITED_TIMEOUT)
                        .build());
        config.addProtocol(
                GrpcConfig.builder()
                        .enableCompression(false)
                        .maxReadBufferSize(settings.maxMessageBytes())
                        .build());
        config.idleConnectionTimeout(UNLIMITED_TIMEOUT);
        this.webServer = config.build().start();
    }

    @Override
    public int port() {
        return webServer.port();
    }

    /** Does nothing, because Helidon has no graceful shutdown for gRPC. */
    @Override
    public void stop(Duration gracePeriod) {}

    @Override
    public void close() {
        webServer.stop();
    }
}
