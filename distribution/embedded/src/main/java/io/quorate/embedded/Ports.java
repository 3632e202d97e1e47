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
final class Ports {
    static final String HOST = "127.0.0.1";

    private static final int FIRST = 10_000;
    private static final int COUNT = 22_000;

    /** Each JVM begins somewhere else, and goes round. */
    private static final AtomicInteger NEXT =
            new AtomicInteger(ThreadLocalRandom.current().nextInt(COUNT));

    private Ports() {}

    /** A port that is free now. Any thread. */
    static int next() {
        IOException last = null;
        for (int tried = 0; tried < COUNT; tried++) {
            int port = FIRST + Math.floorMod(NEXT.getAndIncrement(), COUNT);
            try (var _ = new ServerSocket(port, 1, InetAddress.ofLiteral(HOST))) {
                return port;
            } catch (IOException e) {
                last = e;
            }
        }
        throw new UncheckedIOException("this process may listen on no port of " + HOST, last);
    }

    /** Whether a start has failed for a port that was in use. */
    static boolean wasTaken(Throwable failure) {
        return failure instanceof BindException
                || failure.getCause() != null && wasTaken(failure.getCause());
    }
}
