package io.quorate.api.client;

import static io.quorate.api.client.FakeCluster.configFor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.FakeCluster.Transport;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.testing.TcpProxy;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Tests lease keep-alive. The fake cluster reports a TTL of 2 s by default, and 0 for unknown
 * leases.
 */
@Timeout(60)
final class LeaseKeepAliveTest {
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
        return closeLater(cluster.connect(configFor(endpoints)));
    }

    @Test
    void renewalsResumeAfterConnectionReset() throws Exception {
        // No periodic renewal is due, so each response follows a new connection.
        cluster.ttlSeconds = 600;
        cluster.createLease(7);
        TcpProxy proxy = closeLater(new TcpProxy(cluster.startMember().port()));
        Client client = newClient(proxy.endpoint());
        var renewedTtls = new LinkedBlockingQueue<Long>();
        try (var keepAlive =
                client.leases().keepAlive(7, response -> renewedTtls.add(response.getTTL()))) {
            assertEquals(600, renewedTtls.take());
            for (int i = 0; i < 3; i++) {
                proxy.resetConnections();
                assertEquals(600, renewedTtls.take());
            }
            assertFalse(keepAlive.completion().isDone());
            assertTrue(proxy.acceptedConnections() >= 4);
        }
    }

    @Test
    void errorOfAProxyDoesNotEndTheLease() throws Exception {
        cluster.ttlSeconds = 600;
        cluster.createLease(7);
        var member = cluster.startMember();
        Client client = newClient(member.endpoint());
        var events = new LinkedBlockingQueue<String>();
        try (var keepAlive = client.leases().keepAlive(7, response -> events.add("renewed"))) {
            var unused =
                    keepAlive
                            .completion()
                            .whenComplete((result, loss) -> events.add("lost: " + loss));
            assertEquals("renewed", events.take());

            // Envoy's answer while it has no route.
            member.reject(Status.UNIMPLEMENTED);
            member.stopRejecting();

            assertEquals("renewed", events.take());
        }
    }

    @Test
    @Tag("ci")
    void allLeasesShareOneStream() throws Exception {
        int leaseCount = 1_000;
        // Renewing this many leases can take a while on a slow machine.
        cluster.ttlSeconds = 12;
        for (int i = 1; i <= leaseCount; i++) {
            cluster.createLease(i);
        }
        Client client = newClient(cluster.startMember().endpoint());
        CountDownLatch renewedTwice = new CountDownLatch(2 * leaseCount);
        List<LeaseKeepAlive> keepAlives = new ArrayList<>();
        for (int i = 1; i <= leaseCount; i++) {
            AtomicInteger renewals = new AtomicInteger();
            keepAlives.add(
                    client.leases()
                            .keepAlive(
                                    i,
                                    response -> {
                                        if (renewals.incrementAndGet() <= 2) {
                                            renewedTwice.countDown();
                                        }
                                    }));
        }
        renewedTwice.await();
        long streamCount;
        synchronized (cluster.receivedMetadata) {
            streamCount = cluster.receivedMetadata.size();
        }
        assertEquals(1, streamCount);
        keepAlives.forEach(LeaseKeepAlive::close);
    }

    @ParameterizedTest
    @EnumSource
    void lostLeaseFailsWithoutAffectingOthers(Transport transport) throws Exception {
        cluster.transport = transport;
        cluster.ttlSeconds = 600;
        cluster.createLease(7);
        Client client = newClient(cluster.startMember().endpoint());
        var renewedTtls = new LinkedBlockingQueue<Long>();
        try (var existingLeaseKeepAlive =
                client.leases().keepAlive(7, response -> renewedTtls.add(response.getTTL()))) {
            assertThrows(LeaseNotFoundException.class, () -> client.leases().keepAlive(8));
            renewedTtls.take();
            assertFalse(existingLeaseKeepAlive.completion().isDone());
        }
    }

    @ParameterizedTest
    @EnumSource
    void closedKeepAliveCompletesNormallyAndCanRestart(Transport transport) throws Exception {
        cluster.transport = transport;
        cluster.ttlSeconds = 600;
        cluster.createLease(7);
        Client client = newClient(cluster.startMember().endpoint());
        for (int i = 0; i < 3; i++) {
            var renewedTtls = new LinkedBlockingQueue<Long>();
            var keepAlive =
                    client.leases().keepAlive(7, response -> renewedTtls.add(response.getTTL()));
            renewedTtls.take();
            keepAlive.close();
            keepAlive.completion().get();
        }
    }

    @ParameterizedTest
    @EnumSource
    void keepAliveLogsInAgainWhenItsTokenIsRejected(Transport transport) throws Exception {
        cluster.transport = transport;
        cluster.createLease(7);
        cluster.requiredToken.set(Optional.of("none yet"));
        var config =
                configFor(cluster.startMember().endpoint()).toBuilder()
                        .credentials("root", "secret")
                        .build();
        try (Client client = cluster.connect(config)) {
            client.kv().put("a", "1");
            cluster.requiredToken.set(Optional.of("another"));
            var renewed = new CompletableFuture<LeaseKeepAliveResponse>();
            try (var keepAlive = client.leases().keepAlive(7, renewed::complete)) {
                CompletableFuture.anyOf(renewed, keepAlive.completion()).get();
                assertEquals(2, cluster.authenticateCount.get());
            }
        }
    }

    @Test
    void keepAliveFailsWhenTtlElapsesWithoutResponse() throws Exception {
        cluster.createLease(7);
        TcpProxy proxy = new TcpProxy(cluster.startMember().port());
        Client client = newClient(proxy.endpoint());
        var renewedTtls = new LinkedBlockingQueue<Long>();
        try (var keepAlive =
                client.leases().keepAlive(7, response -> renewedTtls.add(response.getTTL()))) {
            renewedTtls.take();
            proxy.close();
            var failure =
                    assertThrows(ExecutionException.class, () -> keepAlive.completion().get());
            assertEquals(
                    Status.Code.DEADLINE_EXCEEDED,
                    Status.fromThrowable(failure.getCause()).getCode());
        }
    }

    /** After a pause of the process, the holder can run before the client's timer does. */
    @Test
    void firstCheckAfterAPauseReportsTheLoss() throws Exception {
        Client client = newClient(cluster.startMember().endpoint());
        Session session = client.session(Duration.ofSeconds(2));
        var paused = new CompletableFuture<Void>();
        closeLater(() -> paused.complete(null));
        var timerStopped = new CountDownLatch(1);
        Runnable pause =
                () -> {
                    timerStopped.countDown();
                    paused.join();
                };
        var unused = client.rpc().schedule(pause, 0);
        timerStopped.await();
        long expiry = System.nanoTime() + TimeUnit.SECONDS.toNanos(2);

        Wait.until(() -> System.nanoTime() - expiry >= 0);

        assertFalse(session.isAlive());
    }

    @ParameterizedTest
    @EnumSource
    void keepAliveOnceReturnsTtlOrNotFound(Transport transport) throws IOException {
        cluster.transport = transport;
        cluster.createLease(7);
        Client client = newClient(cluster.startMember().endpoint());
        assertEquals(2, client.leases().keepAliveOnce(7).getTTL());
        var failure =
                assertThrows(StatusRuntimeException.class, () -> client.leases().keepAliveOnce(8));
        assertEquals(Status.Code.NOT_FOUND, failure.getStatus().getCode());
        assertEquals("etcdserver: requested lease not found", failure.getStatus().getDescription());
    }
}
