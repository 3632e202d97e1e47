package io.quorate.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.testing.Wait;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Uses a cluster through all its interfaces, and closes it. {@link GuestHost} runs it. */
public final class GuestApplication implements Callable<Void> {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private static final int SIZE = 3;

    /** The first of ten free ports. It is divisible by ten, so an ordinal can be the last digit. */
    private static final int FIRST_PORT = findFreePorts();

    private final ClassLoader contextLoader = Thread.currentThread().getContextClassLoader();

    public GuestApplication() {}

    @Override
    public Void call() throws Exception {
        try (var first = new Member(0);
                var second = new Member(1)) {
            try (var third = new Member(2)) {
                third.use();
            }
            first.use();
            second.awaitNextDateHeader();
            // No leader can be elected once either has stopped.
            first.server.closeWithoutLeadershipTransfer();
            second.server.closeWithoutLeadershipTransfer();
        }
        assertSame(contextLoader, Thread.currentThread().getContextClassLoader());
        return null;
    }

    /** Returns a member without a client port, configured by the system properties. */
    static QuorateServer.Builder builder(int ordinal, int size) throws IOException {
        Path directory = Path.of(System.getProperty("guest.directory"));
        String backend = System.getProperty("guest.backend", "xodus");
        QuorateServer.Builder builder =
                QuorateServer.builder()
                        .set("name", "member-" + ordinal)
                        .set("data-dir", directory.resolve("member-" + ordinal))
                        .set("storage-log", backend)
                        .set("storage-state", backend)
                        .set("transport", System.getProperty("guest.transport", "tcp"))
                        .set("election-timeout", Duration.ofSeconds(5))
                        .set("listen-peer-urls", url(ordinal))
                        .set("initial-advertise-peer-urls", url(ordinal))
                        .set("listen-client-urls", "none");
        if (!Boolean.getBoolean("guest.automatic")) {
            var peers = IntStream.range(0, size).mapToObj(i -> "member-" + i + "=" + url(i));
            return builder.set("initial-cluster", peers.toList());
        }
        Path secret = directory.resolve("secret-" + ordinal);
        return builder.set("membership-secret-file", Files.writeString(secret, "s".repeat(32)))
                .set("discovery-plugin", "auto")
                .set("discovery-setting", "auto.peer-url=" + url(0).replaceAll("0$", "{ordinal}"))
                .set("discovery-setting", "auto.size=" + size);
    }

    private static String url(int portOffset) {
        return "http://127.0.0.1:" + (FIRST_PORT + portOffset);
    }

    /** Searches below the ephemeral range, and above the ports of {@link QuorateServerIT}. */
    private static int findFreePorts() {
        for (int first = 9500; ; first += 10) {
            if (IntStream.range(first, first + 10).allMatch(GuestApplication::isFree)) return first;
        }
    }

    private static boolean isFree(int port) {
        try (var _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return true;
        } catch (IOException inUse) {
            return false;
        }
    }

    private static void reportContextLoader(CompletableFuture<ClassLoader> result) {
        result.complete(Thread.currentThread().getContextClassLoader());
    }

    private record Response(String date, String body) {}

    /** Sends a GET request, or a POST request if there is a body, and expects status 200. */
    private static Response send(String url, @Nullable String body) throws IOException {
        var connection = (HttpURLConnection) URI.create(url).toURL().openConnection();
        try {
            connection.setDoOutput(body != null);
            if (body != null) {
                connection.getOutputStream().write(body.getBytes(StandardCharsets.UTF_8));
            }
            assertEquals(200, connection.getResponseCode(), url);
            byte[] response = connection.getInputStream().readAllBytes();
            return new Response(
                    connection.getHeaderField("Date"),
                    new String(response, StandardCharsets.UTF_8));
        } finally {
            connection.disconnect();
        }
    }

    private static int status(String url) throws IOException {
        var connection = (HttpURLConnection) URI.create(url).toURL().openConnection();
        try {
            return connection.getResponseCode();
        } finally {
            connection.disconnect();
        }
    }

    private final class Member implements AutoCloseable {
        private final String clientUrl;
        private final String metricsUrl;
        private final String peerUrl;
        private final CompletableFuture<ClassLoader> listenerLoader = new CompletableFuture<>();
        private final QuorateServer server;

        Member(int ordinal) throws IOException {
            clientUrl = url(SIZE + ordinal);
            peerUrl = url(ordinal);
            metricsUrl = url(2 * SIZE + ordinal);
            server =
                    builder(ordinal, SIZE)
                            .set("listen-client-urls", clientUrl)
                            .set("advertise-client-urls", clientUrl)
                            .set("listen-metrics-urls", metricsUrl)
                            .onLeaderChange(_ -> reportContextLoader(listenerLoader))
                            .start();
        }

        void use() throws Exception {
            server.ready().join();
            // Waits for an election, or for the promotion of a learner.
            Wait.until(() -> status(clientUrl + "/readyz") == 200);
            var config = ClientConfig.builder().connectTimeout(TIMEOUT).callTimeout(TIMEOUT);
            use(server.client(config.build()));
            use(Client.connect(config.endpoints(clientUrl).build()));
            for (String url : List.of(clientUrl, metricsUrl)) {
                for (String path : List.of("/health", "/livez", "/readyz", "/metrics")) {
                    send(url + path, null);
                }
            }
            send(peerUrl + "/version", null);
            String json = send(clientUrl + "/v3/kv/range", "{\"key\": \"a2V5\"}").body();
            assertTrue(json.contains("dmFsdWU="), json);
            assertSame(contextLoader, listenerLoader.join());
        }

        private void use(Client client) {
            try (client;
                    var watch = client.watch("key");
                    var lock = client.lock("lock", TIMEOUT)) {
                lock.txn().put("key", "value").commit();
                assertEquals(1, watch.next().orElseThrow().getEventsCount());
                assertTrue(client.kv().get("key").isPresent());

                // The member's response triggers this callback.
                var callbackLoader = new CompletableFuture<ClassLoader>();
                var session = client.session(Duration.ofSeconds(3));
                session.onLoss(() -> reportContextLoader(callbackLoader));
                client.leases().revoke(session.leaseId());
                assertSame(contextLoader, callbackLoader.join());
            }
        }

        void awaitNextDateHeader() throws Exception {
            String first = dateHeader();
            Wait.until(() -> !dateHeader().equals(first));
        }

        private String dateHeader() throws IOException {
            return send(metricsUrl + "/livez", null).date();
        }

        @Override
        public void close() {
            server.close();
        }
    }
}
