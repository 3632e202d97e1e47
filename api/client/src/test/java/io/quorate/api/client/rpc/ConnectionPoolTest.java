package io.quorate.api.client.rpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.FakeCluster;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.http.grpc.client.GrpcClientConnection;
import io.quorate.api.http.grpc.client.GrpcClientSettings;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

@Timeout(60)
final class ConnectionPoolTest {
    private final FakeCluster cluster = new FakeCluster();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

    @AfterEach
    void close() {
        cluster.close();
        timer.shutdownNow();
    }

    private ConnectionPool newPool(ClientConfig config, GrpcClientSettings settings) {
        return new ConnectionPool(
                config, settings, Thread::startVirtualThread, timer, failures -> {});
    }

    @Test
    void pingIntervalDoublesEachTimeThatTheServerComplains() throws Exception {
        var member = cluster.new FakeMember(FakeCluster.serverBuilderOnEphemeralPort());
        var settings =
                GrpcClientSettings.DEFAULTS.withKeepAlive(
                        Duration.ofMillis(10), Duration.ofMinutes(1), true);
        try (var pool = newPool(ClientConfig.of("127.0.0.1:" + member.port()), settings)) {
            long start = System.nanoTime();
            for (int i = 0; i < 5; i++) {
                var connection = (GrpcClientConnection) pool.acquire().get();
                Wait.until(() -> !connection.isUsable());
            }
            // The server tolerates two pings on each connection.
            assertTrue(
                    System.nanoTime() - start
                            >= TimeUnit.MILLISECONDS.toNanos(3 * (10 + 20 + 40 + 80 + 160)));
        }
    }

    @Test
    void silentEndpointDoesNotCostTheWholeConnectTimeout() throws Exception {
        var member = cluster.new FakeMember(FakeCluster.serverBuilderOnEphemeralPort());
        try (var silent = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
            var config =
                    ClientConfig.builder()
                            .endpoints(
                                    "127.0.0.1:" + silent.getLocalPort(),
                                    "127.0.0.1:" + member.port())
                            .connectTimeout(Duration.ofSeconds(10));
            try (var pool = newPool(config.build(), GrpcClientSettings.DEFAULTS)) {
                pool.acquire().get();
                assertEquals(List.of(), pool.latestFailures());
            }
        }
    }
}
