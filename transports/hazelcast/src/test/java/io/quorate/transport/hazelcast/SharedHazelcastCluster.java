package io.quorate.transport.hazelcast;

import com.hazelcast.core.HazelcastInstance;

import io.quorate.spi.plugin.Settings;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Two Hazelcast members with the transport's configuration. All tests of this module share them,
 * because a start takes seconds.
 */
final class SharedHazelcastCluster {
    static final List<Integer> PORTS = List.of(freePort(2500), freePort(2750));
    static final HazelcastInstance FIRST = start(0);
    static final HazelcastInstance SECOND = start(1);

    private SharedHazelcastCluster() {}

    private static HazelcastInstance start(int index) {
        String members = "127.0.0.1:" + PORTS.getFirst() + ",127.0.0.1:" + PORTS.getLast();
        Map<String, String> settings =
                Map.of("listen", "127.0.0.1:" + PORTS.get(index), "members", members);
        return HazelcastSettings.of(new Settings("transport hazelcast", settings)).startHazelcast();
    }

    /** Returns an unused port below the ephemeral range, so that it stays free until the start. */
    static int freePort(int first) {
        for (int attempt = 0; ; attempt++) {
            int port = first + ThreadLocalRandom.current().nextInt(250);
            try (ServerSocket socket =
                    new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
                return socket.getLocalPort();
            } catch (IOException e) {
                if (attempt == 100) throw new AssertionError(e);
            }
        }
    }
}
