package io.quorate.api.client;

import static io.quorate.api.client.FakeCluster.configFor;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.testing.TcpProxy;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;

/** On Java 21, a virtual thread that waits under a monitor pins its carrier. */
@Timeout(60)
final class VirtualThreadsTest {
    private final FakeCluster cluster = new FakeCluster();

    @AfterEach
    void close() {
        cluster.close();
    }

    /** There are at most 256 carriers. */
    @Test
    void moreWatchesThanCarriersGetTheirEventAfterAnOutage() throws Exception {
        int count = 500;
        try (var proxy = new TcpProxy(cluster.startMember().port());
                Client client = Client.connect(configFor(proxy.endpoint()))) {
            var created = new CountDownLatch(count);
            var delivered = new CountDownLatch(count);
            for (int i = 0; i < count; i++) {
                Thread.startVirtualThread(() -> {
                    try (Watch watch = client.watch("a")) {
                        created.countDown();
                        watch.next().ifPresent(response -> delivered.countDown());
                    }
                });
            }
            created.await();
            proxy.resetConnections();
            cluster.put("v", "a");
            delivered.await();
        }
    }

    @Test
    void renewalsContinueWhileEveryCarrierIsBusy() throws Exception {
        cluster.ttlSeconds = 6;
        cluster.createLease(7);
        var done = new AtomicBoolean();
        try (Client client = Client.connect(configFor(cluster.startMember().endpoint()))) {
            var renewals = new Semaphore(0);
            for (int i = 0; i < 2 * Runtime.getRuntime().availableProcessors(); i++) {
                Thread.startVirtualThread(() -> {
                    while (!done.get()) Thread.onSpinWait();
                });
            }
            LeaseKeepAlive keepAlive = client.leases().keepAlive(7, response -> renewals.release());
            renewals.acquire(2);
            assertTrue(keepAlive.isAlive());
        } finally {
            done.set(true);
        }
    }
}
