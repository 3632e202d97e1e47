package io.quorate.api.http.server.http2;

import io.grpc.ServerServiceDefinition;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.quorate.api.http.grpc.server.GrpcServerSettings;

import org.junit.jupiter.api.Tag;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/**
 * Runs the conformance tests against grpc-java's server, to show that they require only standard
 * gRPC behavior.
 */
@Tag("ci")
final class NettyGrpcConformanceIT extends GrpcConformanceContract {
    @Override
    Server start(ConformanceService service, GrpcServerSettings settings) throws IOException {
        return new NettyServer(List.of(service.definition()), settings);
    }

    private static final class NettyServer implements Server {
        private final io.grpc.Server server;

        NettyServer(List<ServerServiceDefinition> services, GrpcServerSettings settings)
                throws IOException {
            server =
                    NettyServerBuilder.forAddress(
                                    new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                            .executor(Executors.newVirtualThreadPerTaskExecutor())
                            .maxInboundMessageSize(settings.maxMessageBytes())
                            .permitKeepAliveTime(
                                    settings.permitKeepAliveTime().toNanos(), TimeUnit.NANOSECONDS)
                            .addServices(services)
                            .build()
                            .start();
        }

        @Override
        public int port() {
            return server.getPort();
        }

        @Override
        public void stop(Duration gracePeriod) {
            server.shutdown();
            Thread.startVirtualThread(() -> {
                try {
                    if (!server.awaitTermination(gracePeriod.toNanos(), TimeUnit.NANOSECONDS)) {
                        server.shutdownNow();
                    }
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
            });
        }

        @Override
        public void close() {
            server.shutdownNow();
        }
    }
}
