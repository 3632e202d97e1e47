package io.quorate.engine.server;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Allocates ports that can be bound repeatedly. They lie below Linux's ephemeral range, so an
 * outgoing connection cannot take one while it is unbound.
 */
public final class FreePorts {
    private static final int MIN_PORT = 15_000;
    private static final int MAX_PORT_EXCLUSIVE = 32_000;

    /**
     * The fork number of this test JVM. Each JVM uses only ports congruent to its fork number
     * modulo 8, so that concurrent JVMs do not collide.
     */
    private static final int FORK = Integer.getInteger("quorate.fork", 1);

    private static final Set<Integer> ALLOCATED = ConcurrentHashMap.newKeySet();

    private FreePorts() {}

    /** Returns a free port that this process has not allocated before. */
    public static int next() throws IOException {
        while (true) {
            int port =
                    8 * ThreadLocalRandom.current().nextInt(MIN_PORT / 8, MAX_PORT_EXCLUSIVE / 8)
                            + FORK % 8;
            if (ALLOCATED.add(port) && isFree(port)) return port;
        }
    }

    private static boolean isFree(int port) throws IOException {
        try (var socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (BindException e) {
            return false;
        }
    }
}
