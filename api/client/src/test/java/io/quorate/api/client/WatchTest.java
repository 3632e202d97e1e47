package io.quorate.api.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.FakeCluster.Transport;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.testing.TcpProxy;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/** Tests watches over unreliable connections. Replay with {@code -Dseed=N}. */
@Timeout(60)
final class WatchTest {
    private final long seed = Long.getLong("seed", System.nanoTime());
    private final FakeCluster cluster = new FakeCluster();
    private final List<AutoCloseable> resources = new ArrayList<>(List.of(cluster));

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable closeable : resources.reversed()) {
            closeable.close();
        }
    }

    private <T extends AutoCloseable> T closeLater(T closeable) {
        resources.add(closeable);
        return closeable;
    }

    private Client newClient(String... endpoints) {
        return closeLater(
                cluster.connect(
                        ClientConfig.builder()
                                .endpoints(endpoints)
                                .backoff(Duration.ofMillis(2), Duration.ofMillis(2))
                                .build()));
    }

    @ParameterizedTest
    @EnumSource
    void observesChangesAfterCreation(Transport transport) throws IOException {
        cluster.transport = transport;
        Client client = newClient(cluster.startMember().endpoint());
        client.kv().put("a", "0");
        try (Watch watch = client.watch("a")) {
            client.kv().put("a", "1");
            WatchResponse response = watch.next().orElseThrow();
            assertEquals("1", response.getEvents(0).getKv().getValue().toStringUtf8());
            assertEquals(4, watch.nextRevision());
        }
    }

    /** The first reason occurs if authentication is enabled between the login and the watch. */
    @ParameterizedTest
    @ValueSource(
            strings = {"user name is empty", "invalid auth token", "revision of auth store is old"})
    void logsInAgainWhenRejectedForItsToken(String reason) throws IOException {
        String endpoint = cluster.startMember().endpoint();
        var config = ClientConfig.builder().endpoints(endpoint).credentials("root", "secret");
        Client client = closeLater(cluster.connect(config.build()));
        cluster.nextCancelReason.set("rpc error: code = Unknown desc = etcdserver: " + reason);
        client.watch("a").close();
        assertEquals(2, cluster.authenticateCount.get());
    }

    @Test
    void missesNoEventsWhenDisconnectedBeforeFirstEvent() throws IOException {
        var member = cluster.startMember();
        TcpProxy proxy = closeLater(new TcpProxy(member.port()));
        Client client = newClient(proxy.endpoint());
        cluster.put("0", "a");
        try (Watch watch = client.watch("a")) {
            proxy.resetConnections();
            cluster.put("1", "a");
            cluster.put("2", "a");
            assertEquals(3, watch.next().orElseThrow().getEvents(0).getKv().getModRevision());
            assertEquals(4, watch.next().orElseThrow().getEvents(0).getKv().getModRevision());
        }
    }

    /**
     * Each revision has one to three keys, and connections are reset after a few hundred to a few
     * thousand bytes.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("ci")
    void deliversEachRevisionExactlyOnceAcrossReconnects(boolean fragment) throws Exception {
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        int revisionCount = 2_000;
        var firstMember = cluster.startMember();
        var secondMember = cluster.startMember();
        Random byteLimits = new Random(seed + 1);
        TcpProxy firstProxy =
                closeLater(
                        new TcpProxy(firstMember.port())
                                .resetAfter(() -> 400 + byteLimits.nextInt(20_000)));
        TcpProxy secondProxy =
                closeLater(
                        new TcpProxy(secondMember.port())
                                .resetAfter(() -> 400 + byteLimits.nextInt(20_000)));
        Client client = newClient(firstProxy.endpoint(), secondProxy.endpoint());
        var request =
                WatchCreateRequest.newBuilder()
                        .setKey(Keys.of("k"))
                        .setStartRevision(2)
                        .setFragment(fragment)
                        .build();
        int connectionsBefore;
        try (Watch watch = client.watch(request)) {
            connectionsBefore =
                    firstProxy.acceptedConnections() + secondProxy.acceptedConnections();
            CompletableFuture<Void> writerFuture =
                    CompletableFuture.runAsync(() -> {
                        for (int i = 0; i < revisionCount; i++) {
                            String[] keys = new String[1 + random.nextInt(3)];
                            for (int k = 0; k < keys.length; k++) {
                                keys[k] = "k" + k;
                            }
                            cluster.put("v".repeat(random.nextInt(100)), keys);
                        }
                    });
            long lastRevision = 1;
            while (lastRevision < revisionCount + 1) {
                WatchResponse response = watch.next().orElseThrow();
                long revision = response.getEvents(0).getKv().getModRevision();
                assertEquals(lastRevision + 1, revision, () -> "seed " + seed);
                for (int k = 0; k < response.getEventsCount(); k++) {
                    Event event = response.getEvents(k);
                    assertEquals("k" + k, event.getKv().getKey().toStringUtf8());
                    assertEquals(revision, event.getKv().getModRevision());
                }
                lastRevision = revision;
            }
            writerFuture.get();
        }
        int reconnectCount =
                firstProxy.acceptedConnections()
                        + secondProxy.acceptedConnections()
                        - connectionsBefore;
        assertTrue(reconnectCount > 5, () -> "only " + reconnectCount + " reconnects");
    }

    @Test
    void progressNotificationAdvancesResumeRevision() throws IOException {
        var member = cluster.startMember();
        TcpProxy proxy = closeLater(new TcpProxy(member.port()));
        Client client = newClient(proxy.endpoint());
        try (Watch watch = client.watch("a")) {
            for (int i = 0; i < 9; i++) {
                cluster.put("x", List.of().toArray(new String[0]));
            }
            watch.requestProgress();
            WatchResponse progress = watch.next().orElseThrow();
            assertEquals(0, progress.getEventsCount());
            assertEquals(10, progress.getHeader().getRevision());
            assertEquals(11, watch.nextRevision());
            // The compaction covers only earlier revisions, so the watch resumes.
            cluster.compact(10);
            proxy.resetConnections();
            cluster.put("1", "a");
            assertEquals(11, watch.next().orElseThrow().getEvents(0).getKv().getModRevision());
        }
    }

    @ParameterizedTest
    @EnumSource
    void compactedRevisionCancelsWatchWithCompactRevision(Transport transport) throws IOException {
        cluster.transport = transport;
        for (int i = 0; i < 9; i++) {
            cluster.put("x", "a");
        }
        cluster.compact(5);
        Client client = newClient(cluster.startMember().endpoint());
        var request =
                WatchCreateRequest.newBuilder().setKey(Keys.of("a")).setStartRevision(2).build();
        try (Watch watch = client.watch(request)) {
            var exception = assertThrows(CompactedException.class, watch::next);
            assertEquals(5, exception.compactRevision());
            assertEquals(
                    "etcdserver: mvcc: required revision has been compacted",
                    exception.getStatus().getDescription());
            assertEquals(Optional.empty(), watch.next());
        }
    }

    @Test
    void closingTheClientEndsStreamsOnReplacedConnections() throws IOException {
        Client client = newClient(cluster.startMember().endpoint());
        try (var stream = client.open(WatchGrpc.getWatchMethod(), Duration.ZERO)) {
            client.setEndpoints(List.of(cluster.startMember().endpoint()));
            client.kv().put("a", "1");
            client.close();
            var error = assertThrows(StatusRuntimeException.class, stream::next);
            assertEquals("the client was closed", error.getStatus().getDescription());
        }
    }

    @ParameterizedTest
    @EnumSource
    void closeUnblocksWaitingReader(Transport transport) throws Exception {
        cluster.transport = transport;
        Client client = newClient(cluster.startMember().endpoint());
        Watch watch = client.watch("a");
        CompletableFuture<Optional<WatchResponse>> pendingRead =
                CompletableFuture.supplyAsync(watch::next);
        watch.close();
        assertEquals(Optional.empty(), pendingRead.get());
    }

    @Test
    void closeUnblocksReconnectingReader() throws Exception {
        var member = cluster.startMember();
        TcpProxy proxy = new TcpProxy(member.port());
        Client client = newClient(proxy.endpoint());
        Watch watch = client.watch("a");
        proxy.close();
        CompletableFuture<Optional<WatchResponse>> pendingRead =
                CompletableFuture.supplyAsync(watch::next);
        watch.close();
        assertEquals(Optional.empty(), pendingRead.get());
    }

    @Test
    void unreadWatchDoesNotBlockOtherRequests() throws IOException {
        Client client = newClient(cluster.startMember().endpoint());
        try (Watch slowWatch = client.watch("a");
                Watch fastWatch = client.watch("a")) {
            String largeValue = "x".repeat(100_000);
            for (int i = 0; i < 100; i++) {
                cluster.put(largeValue, "a");
                assertEquals(
                        i + 2,
                        fastWatch.next().orElseThrow().getEvents(0).getKv().getModRevision());
            }
            client.kv().put("b", "1");
            for (int i = 0; i < 100; i++) {
                assertEquals(
                        i + 2,
                        slowWatch.next().orElseThrow().getEvents(0).getKv().getModRevision());
            }
        }
    }
}
