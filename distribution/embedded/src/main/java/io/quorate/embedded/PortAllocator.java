package io.quorate.embedded;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Ports for members, which must know them before they bind them. They lie below those that systems
 * give to outgoing connections, one of which could otherwise take the port of a stopped member.
 */
final class PortAllocator {
    static final String HOST = "127.0.0.1";

    private static final int FIRST_PORT = 10_000;
    private static final int PORT_COUNT = 22_000;

    /** Each JVM begins somewhere else, and goes round. */
    private static final AtomicInteger NEXT =
            new AtomicInteger(ThreadLocalRandom.current().nextInt(PORT_COUNT));

    private PortAllocator() {}

    /** A port that is free now. Any thread. */
    static int next() {
        IOException lastFailure = null;
        for (int attempt = 0; attempt < PORT_COUNT; attempt++) {
            int port = FIRST_PORT + Math.floorMod(NEXT.getAndIncrement(), PORT_COUNT);
            try (var _ = new ServerSocket(port, 1, InetAddress.ofLiteral(HOST))) {
                return port;
            } catch (IOException e) {
                lastFailure = e;
            }
        }
        throw new UncheckedIOException(
                "this process may listen on no port of " + HOST, lastFailure);
    }

    /** Whether a start has failed for a port that was in use. */
    static boolean isBindFailure(Throwable failure) {
        return failure instanceof BindException
                || failure.getCause() != null && isBindFailure(failure.getCause());
    }
}
