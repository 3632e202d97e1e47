package io.quorate.embedded;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Allocates ports for members, which must know their URLs before they bind. The ports lie below the
 * ephemeral range, so that an outgoing connection cannot take the port of a stopped member.
 */
final class PortAllocator {
    static final String HOST = "127.0.0.1";

    private static final int FIRST_PORT = 10_000;
    private static final int PORT_COUNT = 22_000;

    /**
     * The offset of the next port to try. Starts at a random value in each JVM and wraps around.
     */
    private static final AtomicInteger NEXT_OFFSET =
            new AtomicInteger(ThreadLocalRandom.current().nextInt(PORT_COUNT));

    private PortAllocator() {}

    /** Returns a port that is currently free. Thread-safe. */
    static int nextFreePort() {
        IOException lastFailure = null;
        for (int attempt = 0; attempt < PORT_COUNT; attempt++) {
            int port = FIRST_PORT + Math.floorMod(NEXT_OFFSET.getAndIncrement(), PORT_COUNT);
            try (var _ = new ServerSocket(port, 1, InetAddress.ofLiteral(HOST))) {
                return port;
            } catch (IOException e) {
                lastFailure = e;
            }
        }
        throw new UncheckedIOException("cannot bind any port on " + HOST, lastFailure);
    }

    /** Returns whether a failure was caused by a port that is already in use. */
    static boolean isBindFailure(Throwable failure) {
        return failure instanceof BindException
                || failure.getCause() != null && isBindFailure(failure.getCause());
    }
}
