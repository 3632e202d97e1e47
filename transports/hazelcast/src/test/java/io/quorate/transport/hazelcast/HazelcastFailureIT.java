package io.quorate.transport.hazelcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.instance.impl.HazelcastInstanceProxy;
import com.hazelcast.internal.networking.nio.NioThread;
import com.hazelcast.internal.server.Server;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.transport.TransportException;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;

/** Tests a Hazelcast member that shuts down, loses a thread, or is rejected by its cluster. */
@Timeout(120)
class HazelcastFailureIT {
    private static final String VERSION_OVERRIDE = "hazelcast.internal.override.version";

    private final int port = SharedHazelcastCluster.freePort(3000);
    private final String address = "127.0.0.1:" + port;
    private final BlockingQueue<RuntimeException> failures = new LinkedBlockingQueue<>();

    @Test
    void networkWorksAgainAfterShutdownAndFailedStart() throws Exception {
        var broken = new AtomicBoolean();
        var supervisor =
                new HazelcastSupervisor(() -> {
                    if (broken.getAndSet(false)) {
                        throw new TransportException("thrown by the test", null);
                    }
                    return settings(address).startHazelcast();
                });
        var accepted = new LinkedBlockingQueue<Socket>();
        var replacements = new LinkedBlockingQueue<HazelcastInstance>();
        try (var network = new TopicNetwork(supervisor.instance(), supervisor::close)) {
            network.listen(List.of("127.0.0.1:2380"), accepted::add);
            supervisor.start(
                    this::recordFailures,
                    next -> {
                        network.moveTo(next);
                        replacements.add(next);
                    });
            broken.set(true);

            supervisor.instance().shutdown();

            assertEquals("thrown by the test", failures.take().getMessage());
            replacements.take();
            try (Socket socket = new TopicSocket(network)) {
                socket.connect(InetSocketAddress.createUnresolved("127.0.0.1", 2380), 50_000);
                socket.getOutputStream().write(7);
                socket.getOutputStream().flush();
                assertEquals(7, accepted.take().getInputStream().read());
            }
        }
        assertFalse(supervisor.instance().getLifecycleService().isRunning());
    }

    @Test
    void instanceIsReplacedOnlyIfItLosesAThreadForGood() {
        var replacements = new LinkedBlockingQueue<HazelcastInstance>();
        try (var supervisor = new HazelcastSupervisor(settings(address)::startHazelcast)) {
            HazelcastInstance first = supervisor.instance();
            var poll = new AtomicReference<Runnable>();
            supervisor.start(
                    task -> {
                        poll.set(task);
                        return () -> {};
                    },
                    replacements::add);
            List<Thread> threads = HazelcastSupervisor.permanentThreads(first);
            for (String kind :
                    List.of(
                            "thread-in",
                            "thread-out",
                            "Acceptor",
                            "event",
                            "operation",
                            "response")) {
                assertTrue(threads.stream().anyMatch(t -> t.getName().contains(kind)), kind);
            }

            // A merge after a partition does this.
            Server server = ((HazelcastInstanceProxy) first).getOriginal().node.getServer();
            server.stop();
            Wait.until(() -> !threads.stream().allMatch(Thread::isAlive));
            poll.get().run();
            server.start();
            for (int i = 0; i < 3; i++) poll.get().run();
            assertTrue(replacements.isEmpty());

            for (Thread thread : HazelcastSupervisor.permanentThreads(first)) {
                if (thread instanceof NioThread nioThread) nioThread.shutdown();
            }
            Wait.until(() -> {
                poll.get().run();
                return !replacements.isEmpty();
            });

            assertTrue(replacements.remove().getLifecycleService().isRunning());
            assertFalse(first.getLifecycleService().isRunning());
        }
    }

    @Test
    void errorNamesTheVersionOfTheCluster() {
        var cluster = "127.0.0.1:" + SharedHazelcastCluster.PORTS.getFirst();
        System.setProperty(VERSION_OVERRIDE, "5.5.0");
        try {
            var error = assertThrows(TransportException.class, settings(cluster)::startHazelcast);

            assertTrue(
                    error.getMessage().contains("5.5.0 is not compatible with cluster version"),
                    error::getMessage);
            assertFalse(error.getMessage().contains("hazelcast.listen"), error::getMessage);
        } finally {
            System.clearProperty(VERSION_OVERRIDE);
        }
    }

    @Test
    void errorNamesABusyAddress() throws IOException {
        try (var _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            var error = assertThrows(TransportException.class, settings(address)::startHazelcast);

            assertTrue(error.getMessage().contains("hazelcast.listen"), error::getMessage);
        }
    }

    /** A silent connection stays open until then. A site's members send a heartbeat every 5 s. */
    @Test
    void silentMemberIsDroppedAfterTenSeconds() {
        var config = SharedHazelcastCluster.FIRST.getConfig();

        assertEquals("10", config.getProperty("hazelcast.max.no.heartbeat.seconds"));
        assertEquals("1", config.getProperty("hazelcast.heartbeat.interval.seconds"));
    }

    private HazelcastSettings settings(String members) {
        return HazelcastSettings.of(
                new Settings("transport", Map.of("listen", address, "members", members)));
    }

    private Runnable recordFailures(Runnable task) {
        return () -> {
            try {
                task.run();
            } catch (RuntimeException e) {
                failures.add(e);
            }
        };
    }
}
