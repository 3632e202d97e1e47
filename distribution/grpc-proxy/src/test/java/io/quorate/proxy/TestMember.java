package io.quorate.proxy;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.ServerServiceDefinition;
import io.helidon.webserver.http.HttpRouting;
import io.quorate.api.client.Client;
import io.quorate.api.client.ClientConfig;
import io.quorate.api.grpc.ConnectionSettings;
import io.quorate.api.grpc.Traffic;
import io.quorate.api.listener.GrpcMount;
import io.quorate.api.listener.Listener;
import io.quorate.api.text.MemberUrl;
import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.engine.fixtures.InMemoryStorageEnv;
import io.quorate.engine.grpc.ServiceSettings;
import io.quorate.engine.grpc.Services;
import io.quorate.engine.metrics.MetricRegistry;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.NodeConfig;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * A member in this process, in memory. It is reached by {@link Door}s: addresses that a test can
 * shut while the member goes on, as if another member of the same cluster had the others.
 */
final class TestMember implements AutoCloseable {
    private static final long SECONDS_MAX = 60;

    private final MemoryStorageProvider storage = new MemoryStorageProvider();
    private final Node node;
    private final MetricRegistry calls = new MetricRegistry();
    private final List<ServerServiceDefinition> services;
    private final List<Door> doors = new ArrayList<>();

    TestMember() {
        node =
                Node.start(
                        NodeConfig.single(
                                "m",
                                List.of("http://127.0.0.1:2379"),
                                List.of("http://127.0.0.1:2380"),
                                "t"),
                        storage.openLog(new InMemoryStorageEnv()),
                        storage.openState(new InMemoryStorageEnv()),
                        new MetricRegistry(),
                        failure -> {
                            throw new AssertionError("the member failed", failure);
                        });
        node.ready().orTimeout(SECONDS_MAX, TimeUnit.SECONDS).join();
        services =
                Services.all(
                        node,
                        new ServiceSettings(
                                ServiceSettings.DEFAULT_MAX_REQUEST_BYTES,
                                ServiceSettings.DEFAULT_MAX_TXN_OPS,
                                ServiceSettings.DEFAULT_QUOTA_BYTES,
                                ServiceSettings.DEFAULT_SLOW_CALL,
                                ServiceSettings.MIN_WATCH_PROGRESS_INTERVAL,
                                false,
                                4),
                        calls);
    }

    /** Calls of a method that were ever begun. */
    double begun(String method) {
        StringBuilder text = new StringBuilder();
        try {
            calls.text(text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString()
                .lines()
                .filter(line -> line.startsWith("grpc_server_started_total{"))
                .filter(line -> line.contains("\"" + method + "\""))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.indexOf(' '))))
                .sum();
    }

    /** Watches that the member has now, of all clients. */
    int watches() {
        return node.state().watches().watchers();
    }

    /** Watch streams that the member has now. */
    int watchStreams() {
        return node.state().watches().streams();
    }

    long revision() {
        return node.state().revision();
    }

    Door open() {
        Door door = new Door(services);
        doors.add(door);
        return door;
    }

    static Client client(String... endpoints) {
        return Client.connect(
                ClientConfig.of(endpoints)
                        .withTimeouts(Duration.ofSeconds(5), Duration.ofSeconds(SECONDS_MAX)));
    }

    static void await(String what, BooleanSupplier condition) {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS_MAX);
        while (!condition.getAsBoolean()) {
            assertTrue(System.nanoTime() - end < 0, "it never came to be: " + what);
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
    }

    @Override
    public void close() {
        doors.forEach(Door::close);
        node.close();
    }

    /** An address of the member. */
    static final class Door implements AutoCloseable {
        private final AtomicReference<GrpcMount> mount = new AtomicReference<>();
        private final Listener listener;

        private Door(List<ServerServiceDefinition> services) {
            listener =
                    Listener.start(
                            MemberUrl.parse("http://127.0.0.1:0"),
                            HttpRouting.builder()
                                    .get("/metrics", (ask, page) -> page.send("of_a_member 1\n")),
                            Optional.empty(),
                            false,
                            web ->
                                    mount.set(
                                            GrpcMount.install(
                                                    web,
                                                    services,
                                                    ConnectionSettings.DEFAULTS,
                                                    Traffic.NONE)));
        }

        String endpoint() {
            return listener.bound().text();
        }

        int connections() {
            return mount.get().connections();
        }

        /** As if the member had been killed: connections end at once, new ones are refused. */
        @Override
        public void close() {
            mount.get().close();
            listener.close();
        }
    }
}
