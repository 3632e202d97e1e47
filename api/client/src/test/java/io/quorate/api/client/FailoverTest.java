package io.quorate.api.client;

import static io.quorate.api.client.FakeCluster.configFor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.internal.Clients;
import io.quorate.api.client.rpc.ClientPolicy;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.RangeRequest;
import io.quorate.testing.Link;
import io.quorate.testing.TcpProxy;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Tests that the client leaves a bad member, and that it spares members that are down. */
@Timeout(60)
final class FailoverTest {
    private final FakeCluster cluster = new FakeCluster();
    private final List<AutoCloseable> resources = new ArrayList<>(List.of(cluster));

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable closeable : resources.reversed()) closeable.close();
    }

    private <T extends AutoCloseable> T closeLater(T closeable) {
        resources.add(closeable);
        return closeable;
    }

    private Client connect(String... endpoints) {
        return closeLater(Client.connect(configFor(endpoints)));
    }

    /** Returns a load balancer whose connections alternate between a given route and a good one. */
    private TcpProxy balancer(TcpProxy.Route first) throws IOException {
        var good = new TcpProxy.Route(new Link(), new Link());
        var count = new AtomicInteger();
        int port = cluster.startMember().port();
        return closeLater(
                new TcpProxy(
                        0,
                        port,
                        socket -> Optional.of(count.getAndIncrement() % 2 == 0 ? first : good)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void renewalsLeaveASilentMember(boolean balanced) throws Exception {
        cluster.ttlSeconds = 6;
        cluster.createLease(7);
        var frozen = new TcpProxy.Route(new Link(), new Link());
        String endpoint = balancer(frozen).endpoint();
        Client client =
                balanced ? connect(endpoint) : connect(endpoint, cluster.startMember().endpoint());
        var outcomes = new LinkedBlockingQueue<Object>();
        LeaseKeepAlive keepAlive = client.leases().keepAlive(7, outcomes::add);
        var unused = keepAlive.completion().whenComplete((ok, failure) -> outcomes.add(failure));
        outcomes.take();

        frozen.requests().block();

        assertInstanceOf(LeaseKeepAliveResponse.class, outcomes.take());
    }

    @Test
    void slowResponsesStillCountAfterARenewalWasHedged() throws Exception {
        cluster.ttlSeconds = 6;
        cluster.createLease(7);
        TcpProxy proxy = closeLater(new TcpProxy(cluster.startMember().port()));
        var outcomes = new LinkedBlockingQueue<Object>();
        LeaseKeepAlive keepAlive = connect(proxy.endpoint()).leases().keepAlive(7, outcomes::add);
        var unused = keepAlive.completion().whenComplete((ok, failure) -> outcomes.add(failure));
        outcomes.take();

        proxy.responses().delay(Duration.ofSeconds(1));

        assertInstanceOf(LeaseKeepAliveResponse.class, outcomes.take());
        assertTrue(proxy.acceptedConnections() > 1);
    }

    @ParameterizedTest
    @CsvSource({"UNAVAILABLE, no leader", "FAILED_PRECONDITION, rpc not supported for learner"})
    void watchesRenewalsAndWritesLeaveAMemberThatCannotServe(Status.Code code, String error)
            throws Exception {
        cluster.ttlSeconds = 600;
        cluster.createLease(7);
        var cutOff = cluster.startMember();
        String[] endpoints = {cutOff.endpoint(), cluster.startMember().endpoint()};
        var renewals = new Semaphore(0);
        connect(endpoints).leases().keepAlive(7, response -> renewals.release());
        renewals.acquire();
        Watch watch = connect(endpoints).watch("a");

        cutOff.reject(code.toStatus().withDescription("etcdserver: " + error));

        renewals.acquire();
        Client writer = connect(endpoints);
        for (int i = 0; i < 10; i++) writer.kv().put("a", "v");
        assertEquals(0, cutOff.putCount.get());
        assertEquals(2, watch.next().orElseThrow().getEvents(0).getKv().getModRevision());
    }

    @Test
    void unknownErrorDoesNotEndALease() throws Exception {
        cluster.ttlSeconds = 600;
        cluster.createLease(7);
        var failing = cluster.startMember();
        var outcomes = new LinkedBlockingQueue<Object>();
        Client client = connect(failing.endpoint(), cluster.startMember().endpoint());
        var unused =
                client.leases()
                        .keepAlive(7, outcomes::add)
                        .completion()
                        .whenComplete((ok, e) -> outcomes.add(e));
        outcomes.take();

        failing.reject(Status.UNKNOWN.withDescription("not a primary lessor"));

        assertInstanceOf(LeaseKeepAliveResponse.class, outcomes.take());
    }

    @Test
    void writesLeaveAMemberThatIsCatchingUp() throws IOException {
        var lagging = cluster.startMember();
        lagging.reject(Status.UNKNOWN.withDescription("etcdserver: too many requests"));
        Client writer = connect(lagging.endpoint(), cluster.startMember().endpoint());
        for (int i = 0; i < 10; i++) writer.kv().put("a", "v");

        var config = configFor(lagging.endpoint()).toBuilder().retryTimeout(Duration.ofMillis(200));
        Client stuck = closeLater(Client.connect(config.build()));
        assertThrows(RequestFailedException.class, () -> stuck.kv().put("a", "v"));
    }

    @Test
    void memberWithoutALeaderStillServesSerializableReads() throws IOException {
        var member = cluster.startMember();
        member.reject(FakeCluster.NO_LEADER);
        var config = configFor(member.endpoint()).toBuilder().retryTimeout(Duration.ofMillis(200));
        Client client = closeLater(Client.connect(config.build()));
        assertThrows(RequestFailedException.class, () -> client.kv().put("a", "v"));
        client.kv()
                .range(
                        RangeRequest.newBuilder()
                                .setKey(Keys.of("a"))
                                .setSerializable(true)
                                .build());
    }

    @Test
    void toolsWaitOnAMemberWithoutALeaderUnlessTheyRequireOne() throws IOException {
        var member = cluster.startMember();
        ClientConfig config = configFor(member.endpoint());
        Client tool = closeLater(Clients.over(new RpcClient(config, ClientPolicy.TOOL)));
        var strict = new RpcClient(config, ClientPolicy.TOOL_REQUIRING_LEADER);
        Watch watch = closeLater(Clients.over(strict)).watch("a");

        member.reject(FakeCluster.NO_LEADER);

        assertEquals(
                "etcdserver: no leader",
                assertThrows(RequestFailedException.class, watch::next)
                        .getStatus()
                        .getDescription());
        tool.kv().put("a", "v");
    }

    @Test
    void memberThatLagsIsNotTakenForARestoredCluster() throws IOException {
        cluster.put("v", "a");
        TcpProxy proxy = closeLater(new TcpProxy(cluster.startMember().port()));
        Watch watch = connect(proxy.endpoint()).watch("a");
        cluster.watchLag = 2;
        proxy.resetConnections();
        long revision = cluster.put("v", "a");
        assertEquals(revision, watch.next().orElseThrow().getEvents(0).getKv().getModRevision());
    }

    @Test
    void manyCallersShareTheBackoffOfAnEndpoint() throws Exception {
        int port = cluster.startMember().port();
        var attempts = new LinkedBlockingQueue<Long>();
        TcpProxy broken =
                closeLater(
                        new TcpProxy(
                                0,
                                port,
                                socket -> {
                                    attempts.add(System.nanoTime());
                                    return Optional.empty();
                                }));
        Client client = connect(broken.endpoint());
        long start = System.nanoTime();
        for (int i = 0; i < 50; i++) {
            var unused =
                    client.callAsync(KVGrpc.getRangeMethod(), RangeRequest.getDefaultInstance());
        }
        for (int i = 0; i < 6; i++) attempts.take();
        // At least half of 0, 50, 100, 200, 400 and 800 ms lie before the seventh attempt.
        assertTrue(attempts.take() - start >= TimeUnit.MILLISECONDS.toNanos(775));
    }

    @Test
    void manyCallsShareOneLogin() throws Exception {
        cluster.requiredToken.set(Optional.of("none yet"));
        var config =
                configFor(cluster.startMember().endpoint()).toBuilder()
                        .credentials("root", "secret");
        Client client = closeLater(Client.connect(config.build()));
        var calls = new ArrayList<CompletableFuture<?>>();
        for (int i = 0; i < 50; i++) {
            calls.add(client.callAsync(KVGrpc.getRangeMethod(), RangeRequest.getDefaultInstance()));
        }
        calls.forEach(CompletableFuture::join);
        assertEquals(1, cluster.authenticateCount.get());
    }
}
