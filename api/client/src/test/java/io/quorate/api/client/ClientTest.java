package io.quorate.api.client;

import static io.quorate.api.client.FakeCluster.configFor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.CallOptions;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.FakeCluster.Transport;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.rpc.RetryPolicy;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.testing.TcpProxy;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;

/** Tests unary RPCs, failover and retries against fake members that run on grpc-java's server. */
@Timeout(60)
final class ClientTest {
    private final FakeCluster cluster = new FakeCluster();
    private final List<AutoCloseable> resources = new ArrayList<>(List.of(cluster));

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable closeable : resources.reversed()) {
            closeable.close();
        }
    }

    private Client newClient(String... endpoints) {
        return newClient(configFor(endpoints));
    }

    private Client newClient(ClientConfig config) {
        Client client = cluster.connect(config);
        resources.add(client);
        return client;
    }

    /** Returns an endpoint on which no server is listening. */
    private String unreachableEndpoint() throws IOException {
        // The port stays bound, so that no server can take it.
        Socket socket = new Socket();
        resources.add(socket);
        socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        return "http://127.0.0.1:" + socket.getLocalPort();
    }

    private static Status.Code failureCodeOf(Runnable call) {
        return assertThrows(StatusRuntimeException.class, call::run).getStatus().getCode();
    }

    @ParameterizedTest
    @EnumSource
    void getReturnsValueAfterPut(Transport transport) throws IOException {
        cluster.transport = transport;
        Client client = newClient(cluster.startMember().endpoint());
        assertEquals(2, client.kv().put("a", "1").getHeader().getRevision());
        assertEquals("1", client.kv().get("a").orElseThrow().getValue().toStringUtf8());
        assertTrue(client.kv().get("b").isEmpty());
    }

    @Test
    void requestsAreDistributedRoundRobin() throws IOException {
        var firstMember = cluster.startMember();
        var secondMember = cluster.startMember();
        Client client = newClient(firstMember.endpoint(), secondMember.endpoint());
        // The second connection is established in the background.
        while (secondMember.rangeCount.get() == 0) client.kv().get("a");
        firstMember.rangeCount.set(0);
        secondMember.rangeCount.set(0);
        for (int i = 0; i < 10; i++) {
            client.kv().get("a");
        }
        assertEquals(5, firstMember.rangeCount.get());
        assertEquals(5, secondMember.rangeCount.get());
    }

    @Test
    @Tag("ER-68")
    void writesSkipUnreachableEndpoint() throws IOException {
        var member = cluster.startMember();
        Client client = newClient(unreachableEndpoint(), unreachableEndpoint(), member.endpoint());
        for (int i = 0; i < 10; i++) {
            client.kv().put("a", "x" + i);
        }
        assertEquals(10, member.putCount.get());
    }

    @Test
    void writesSkipUnresponsiveEndpoint() throws IOException {
        var member = cluster.startMember();
        try (var unresponsiveServer = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
            Client client =
                    newClient(
                            ClientConfig.builder()
                                    .endpoints(
                                            "http://127.0.0.1:" + unresponsiveServer.getLocalPort(),
                                            member.endpoint())
                                    .connectTimeout(Duration.ofSeconds(1))
                                    .build());
            for (int i = 0; i < 5; i++) {
                client.kv().put("a", "x" + i);
            }
            assertEquals(5, member.putCount.get());
        }
    }

    @Test
    void failsOverWhenMemberStops() throws IOException {
        var firstMember = cluster.startMember();
        var secondMember = cluster.startMember();
        TcpProxy proxy = new TcpProxy(firstMember.port());
        Client client = newClient(proxy.endpoint(), secondMember.endpoint());
        client.kv().get("a");
        client.kv().get("a");
        proxy.close();
        for (int i = 0; i < 20; i++) {
            client.kv().get("a");
        }
        assertTrue(secondMember.rangeCount.get() >= 20);
    }

    @Test
    @Tag("ER-68")
    void readIsRetriedWhenMemberIsUnavailable() throws IOException {
        var unavailableMember = cluster.startMember();
        var healthyMember = cluster.startMember();
        unavailableMember.rangeFault =
                Optional.of(Status.UNAVAILABLE.withDescription("etcdserver: no leader"));
        Client client = newClient(unavailableMember.endpoint(), healthyMember.endpoint());
        client.kv().get("a");
        assertEquals(1, unavailableMember.rangeCount.get());
        assertEquals(1, healthyMember.rangeCount.get());
    }

    @ParameterizedTest
    @EnumSource
    void nonRetryableErrorFailsImmediately(Transport transport) throws IOException {
        cluster.transport = transport;
        var member = cluster.startMember();
        member.rangeFault = Optional.of(Status.OUT_OF_RANGE.withDescription("compacted"));
        Client client = newClient(member.endpoint());
        assertEquals(Status.Code.OUT_OF_RANGE, failureCodeOf(() -> client.kv().get("a")));
        assertEquals(1, member.rangeCount.get());
    }

    @Test
    @Tag("ER-68")
    @Tag("SE-33")
    void writeWithUnknownOutcomeIsNotRetried() throws IOException {
        var member = cluster.startMember();
        var otherMember = cluster.startMember();
        try (TcpProxy proxy = new TcpProxy(member.port())) {
            member.putFault = Optional.of(out -> proxy.resetConnections());
            Client client = newClient(proxy.endpoint(), otherMember.endpoint());
            assertEquals(Status.Code.UNAVAILABLE, failureCodeOf(() -> client.kv().put("a", "1")));
            assertEquals(1, member.putCount.get());
            assertEquals(0, otherMember.putCount.get());
        }
    }

    @Test
    void deadlineExpiresWhenNoMemberIsReachable() throws IOException {
        ClientConfig config =
                ClientConfig.builder()
                        .endpoints(unreachableEndpoint())
                        .connectTimeout(Duration.ofSeconds(1))
                        .callTimeout(Duration.ofMillis(300))
                        .build();
        Client client = newClient(config);
        var failure = assertThrows(StatusRuntimeException.class, () -> client.kv().put("a", "1"));
        assertEquals(Status.Code.DEADLINE_EXCEEDED, failure.getStatus().getCode());
        assertEquals("context deadline exceeded", failure.getStatus().getDescription());
    }

    @Test
    void retriesAreExhaustedWhenNoMemberIsReachable() throws IOException {
        Client client =
                newClient(
                        ClientConfig.builder()
                                .endpoints(unreachableEndpoint())
                                .retryTimeout(Duration.ofMillis(10))
                                .build());
        var failure = assertThrows(StatusRuntimeException.class, () -> client.kv().get("a"));
        assertEquals(Status.Code.UNAVAILABLE, failure.getStatus().getCode());
        assertTrue(
                failure.getStatus().getDescription().contains("connection to 127.0.0.1:"),
                failure::getMessage);
    }

    @Test
    void reconnectsAfterConnectionReset() throws IOException {
        var member = cluster.startMember();
        try (TcpProxy proxy = new TcpProxy(member.port())) {
            Client client = newClient(proxy.endpoint());
            for (int i = 1; i <= 5; i++) {
                client.kv().get("a");
                assertEquals(i, proxy.acceptedConnections());
                proxy.resetConnections();
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void interruptCancelsTheCall(Transport transport) throws Exception {
        cluster.transport = transport;
        var member = cluster.startMember();
        CountDownLatch putReceived = new CountDownLatch(1);
        member.putFault = Optional.of(out -> putReceived.countDown());
        Client client = newClient(member.endpoint());
        CompletableFuture<Status.Code> statusCode = new CompletableFuture<>();
        Thread caller =
                Thread.startVirtualThread(() -> {
                    Status.Code code = failureCodeOf(() -> client.kv().put("a", "1"));
                    statusCode.complete(
                            Thread.currentThread().isInterrupted() ? code : Status.Code.OK);
                });
        putReceived.await();
        caller.interrupt();
        assertEquals(Status.Code.CANCELLED, statusCode.get());
    }

    @ParameterizedTest
    @EnumSource
    void closeCancelsRequestsInFlight(Transport transport) throws Exception {
        cluster.transport = transport;
        var member = cluster.startMember();
        CountDownLatch putReceived = new CountDownLatch(1);
        member.putFault = Optional.of(out -> putReceived.countDown());
        Client client = newClient(member.endpoint());
        var putFuture =
                client.callAsync(
                        KVGrpc.getPutMethod(),
                        PutRequest.newBuilder().setKey(Keys.of("a")).build());
        putReceived.await();
        client.close();
        assertEquals(Status.Code.CANCELLED, failureCodeOf(() -> RpcClient.await(putFuture)));
        assertEquals(Status.Code.CANCELLED, failureCodeOf(() -> client.kv().get("a")));
        Duration timeout = Duration.ofSeconds(30);
        Client clientWithTimeout =
                cluster.connect(
                        ClientConfig.builder()
                                .endpoints(member.endpoint())
                                .connectTimeout(timeout)
                                .callTimeout(timeout)
                                .build());
        clientWithTimeout.close();
        assertEquals(Status.Code.CANCELLED, failureCodeOf(() -> clientWithTimeout.kv().get("a")));
    }

    @ParameterizedTest
    @EnumSource
    void concurrentRequestsShareOneClient(Transport transport) throws Exception {
        cluster.transport = transport;
        var firstMember = cluster.startMember();
        var secondMember = cluster.startMember();
        Client client = newClient(firstMember.endpoint(), secondMember.endpoint());
        List<CompletableFuture<?>> futures = new ArrayList<>();
        for (int i = 0; i < 2_000; i++) {
            futures.add(
                    client.callAsync(
                            KVGrpc.getPutMethod(),
                            PutRequest.newBuilder()
                                    .setKey(Keys.of("k" + i))
                                    .setValue(Keys.of("v".repeat(i)))
                                    .build()));
        }
        CompletableFuture.allOf(futures.toArray(new CompletableFuture<?>[0])).get();
        assertEquals(2_001, cluster.revision());
        for (int i = 0; i < 2_000; i += 97) {
            assertEquals(i, client.kv().get("k" + i).orElseThrow().getValue().size());
        }
    }

    @ParameterizedTest
    @EnumSource
    void tokenIsCachedAndRenewedWhenRejected(Transport transport) throws IOException {
        cluster.transport = transport;
        cluster.requiredToken.set(Optional.of("none yet"));
        ClientConfig config =
                configFor(cluster.startMember().endpoint()).toBuilder()
                        .credentials("root", "secret")
                        .build();
        Client client = newClient(config);
        client.kv().put("a", "1");
        client.kv().put("a", "2");
        assertEquals(1, cluster.authenticateCount.get());
        cluster.requiredToken.set(Optional.of("another"));
        client.kv().put("a", "3");
        assertEquals(2, cluster.authenticateCount.get());
        assertEquals(4, cluster.revision());
    }

    @ParameterizedTest
    @EnumSource
    void requestThatRacesWithAuthChangesIsRetried(Transport transport) throws IOException {
        cluster.transport = transport;
        var member = cluster.startMember();
        Status stale =
                Status.INVALID_ARGUMENT.withDescription(
                        "etcdserver: revision of auth store is old");
        AtomicInteger rejections = new AtomicInteger();
        member.putFault =
                Optional.of(response -> {
                    if (rejections.incrementAndGet() == 3) {
                        member.putFault = Optional.empty();
                    }
                    response.onError(stale.asRuntimeException());
                });
        ClientConfig config = configFor(member.endpoint());
        Client withFixedToken = newClient(config.toBuilder().authToken("secret").build());
        assertEquals(stale.getCode(), failureCodeOf(() -> withFixedToken.kv().put("a", "1")));
        assertEquals(2, newClient(config).kv().put("a", "1").getHeader().getRevision());
        assertEquals(3, rejections.get());
    }

    @ParameterizedTest
    @EnumSource
    void requestWithOutdatedForwardedTokenIsNotRetried(Transport transport) throws IOException {
        cluster.transport = transport;
        var member = cluster.startMember();
        Status stale =
                Status.INVALID_ARGUMENT.withDescription(
                        "etcdserver: revision of auth store is old");
        AtomicInteger rejections = new AtomicInteger();
        member.putFault =
                Optional.of(response -> {
                    rejections.incrementAndGet();
                    response.onError(stale.asRuntimeException());
                });
        var metadata = new Metadata();
        metadata.put(FakeCluster.TOKEN_KEY, "outdated");
        var put =
                newClient(configFor(member.endpoint()))
                        .rpc()
                        .newCall(
                                KVGrpc.getPutMethod(),
                                PutRequest.getDefaultInstance(),
                                RetryPolicy.NON_IDEMPOTENT,
                                metadata,
                                CallOptions.DEFAULT)
                        .start();
        assertEquals(stale.getCode(), failureCodeOf(() -> RpcClient.await(put)));
        assertEquals(1, rejections.get());
    }

    @ParameterizedTest
    @EnumSource
    void fixedTokenIsSentAndNeverRenewed(Transport transport) throws IOException {
        cluster.transport = transport;
        cluster.requiredToken.set(Optional.of("secret"));
        ClientConfig config =
                configFor(cluster.startMember().endpoint()).toBuilder().authToken("secret").build();
        Client client = newClient(config);
        client.kv().put("a", "1");
        cluster.requiredToken.set(Optional.of("another"));
        assertEquals(Status.Code.UNAUTHENTICATED, failureCodeOf(() -> client.kv().get("a")));
        assertEquals(0, cluster.authenticateCount.get());
        assertFalse(config.toString().contains("secret"), config::toString);
        assertThrows(
                IllegalArgumentException.class,
                () -> config.toBuilder().credentials("root", "pw").build());
    }

    @ParameterizedTest
    @EnumSource
    void wrongPasswordFailsWithServerStatus(Transport transport) throws IOException {
        cluster.transport = transport;
        cluster.requiredToken.set(Optional.of("none yet"));
        Client client =
                newClient(
                        configFor(cluster.startMember().endpoint()).toBuilder()
                                .credentials("root", "wrong")
                                .build());
        assertEquals(Status.Code.INVALID_ARGUMENT, failureCodeOf(() -> client.kv().get("a")));
    }

    @ParameterizedTest
    @EnumSource
    void credentialsAreIgnoredWhenAuthIsDisabled(Transport transport) throws IOException {
        cluster.transport = transport;
        Client client =
                newClient(
                        configFor(cluster.startMember().endpoint()).toBuilder()
                                .credentials("root", "secret")
                                .build());
        client.kv().put("a", "1");
        assertEquals(2, cluster.revision());
    }

    @ParameterizedTest
    @EnumSource
    void onlyRequestsThatNeedALeaderRequireOne(Transport transport) throws IOException {
        cluster.transport = transport;
        Client client = newClient(cluster.startMember().endpoint());
        client.kv().get("a");
        assertEquals("true", cluster.receivedMetadata.getLast().get(FakeCluster.HAS_LEADER_KEY));
        client.kv()
                .range(
                        RangeRequest.newBuilder()
                                .setKey(Keys.of("a"))
                                .setSerializable(true)
                                .build());
        assertNull(cluster.receivedMetadata.getLast().get(FakeCluster.HAS_LEADER_KEY));
    }

    @Test
    void endpointsCanBeReplaced() throws IOException {
        var firstMember = cluster.startMember();
        var secondMember = cluster.startMember();
        Client client = newClient(firstMember.endpoint());
        client.kv().get("a");
        client.setEndpoints(List.of(secondMember.endpoint()));
        client.kv().get("a");
        client.kv().get("a");
        assertEquals(1, firstMember.rangeCount.get());
        assertEquals(2, secondMember.rangeCount.get());
    }

    @Test
    void emptyEndpointListIsRejectedAndCurrentEndpointsStayInUse() throws Exception {
        var member = cluster.startMember();
        Client client = newClient(member.endpoint());
        assertThrows(IllegalArgumentException.class, () -> client.setEndpoints(List.of()));
        client.kv().get("a");
        assertEquals(1, member.rangeCount.get());
    }

    @Test
    void socketClientNeedsAnEndpoint() {
        assertThrows(IllegalArgumentException.class, () -> ClientConfig.of(" "));
        assertThrows(
                IllegalArgumentException.class,
                () -> Client.connect(ClientConfig.builder().build()));
    }

    @Test
    void configToStringOmitsPassword() {
        var config = ClientConfig.builder().endpoints("h:1").credentials("root", "secret").build();
        assertFalse(config.toString().contains("secret"));
    }

    @ParameterizedTest
    @EnumSource
    void oversizedRequestFailsWithoutBeingSent(Transport transport) throws IOException {
        cluster.transport = transport;
        ClientConfig config =
                configFor(cluster.startMember().endpoint()).toBuilder().maxSendBytes(100).build();
        Client client = newClient(config);
        var failure =
                assertThrows(
                        StatusRuntimeException.class, () -> client.kv().put("a", "x".repeat(200)));
        assertEquals(Status.Code.RESOURCE_EXHAUSTED, failure.getStatus().getCode());
        assertEquals(
                0,
                client.kv()
                        .range(RangeRequest.newBuilder().setKey(Keys.of("a")).build())
                        .getKvsCount());
    }
}
