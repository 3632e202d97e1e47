package io.quorate.api.http.server.http2;

import io.grpc.ServerServiceDefinition;
import io.helidon.webserver.WebServer;
import io.helidon.webserver.WebServerConfig;
import io.helidon.webserver.grpc.GrpcConfig;
import io.helidon.webserver.grpc.GrpcRouting;
import io.helidon.webserver.http2.Http2Config;
import io.quorate.api.http.grpc.server.GrpcServerSettings;

import java.time.Duration;

/** The same services behind {@code helidon-webserver-grpc} as it comes (docs/adr/0004). */
final class StockHelidonServer implements GrpcConformanceContract.Server {
    /** Its idle rule counts HEADERS and DATA only and would end quiet watches. */
    private static final Duration NEVER = Duration.ofDays(3650);

    private final WebServer webServer;

    StockHelidonServer(ServerServiceDefinition service, GrpcServerSettings limits) {
        WebServerConfig.Builder config = GrpcTestServer.webServerBuilder();
        config.addRouting(GrpcRouting.builder().service(service));
        config.addProtocol(
                Http2Config.builder()
                        .maxConcurrentStreams(limits.maxConcurrentStreams())
                        .maxHeaderListSize(limits.maxHeaderListBytes())
                        .maxRapidResets(-1)
                        .flowControlTimeout(NEVER)
                        .build());
        config.addProtocol(
                GrpcConfig.builder()
                        .enableCompression(false)
                        .maxReadBufferSize(limits.maxMessageBytes())
                        .build());
        config.idleConnectionTimeout(NEVER);
        this.webServer = config.build().start();
    }

    @Override
    public int port() {
        return webServer.port();
    }

    /** It knows no graceful stop. */
    @Override
    public void stop(Duration grace) {}

    @Override
    public void close() {
        webServer.stop();
    }
}
