package io.quorate.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.IntSupplier;

/**
 * A TCP proxy in front of a loopback port. It can refuse and reset connections, and its {@link
 * Link}s can delay, hold back and drop their data. Thread-safe.
 */
public final class TcpProxy implements AutoCloseable {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final int BUFFER_BYTES = 1 << 16;

    /** The delayed data per connection and direction. At 30 ms, it allows over 250 MiB/s. */
    private static final int MAX_BYTES_IN_FLIGHT = 8 << 20;

    /** The links of a connection: from the client to the server, and back. */
    public record Route(Link requests, Link responses) {}

    private record Chunk(byte[] data, long dueNanos) {}

    private final Route defaultRoute = new Route(new Link(), new Link());
    private final AtomicInteger acceptedConnections = new AtomicInteger();
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final Set<Thread> threads = ConcurrentHashMap.newKeySet();
    private final InetAddress address;
    private final int targetPort;
    private final Function<Socket, Optional<Route>> router;
    private volatile IntSupplier responseLimit = () -> Integer.MAX_VALUE;
    private volatile ServerSocket listener;
    private volatile Thread acceptor;

    /**
     * Starts a proxy on a free port. All its connections use {@link #requests} and {@link
     * #responses}.
     */
    public TcpProxy(int targetPort) {
        this(LOOPBACK, 0, targetPort);
    }

    /** Like {@link #TcpProxy(int)}, on a given IPv4 address and port, such as 127.0.0.2:2379. */
    public TcpProxy(InetAddress address, int port, int targetPort) {
        this.address = address;
        this.targetPort = targetPort;
        this.router = unused -> Optional.of(defaultRoute);
        listen(port);
    }

    /**
     * Starts a proxy whose connections use different links.
     *
     * @param router returns the route for an accepted socket, or empty to reset the connection
     */
    public TcpProxy(int port, int targetPort, Function<Socket, Optional<Route>> router) {
        this.address = LOOPBACK;
        this.targetPort = targetPort;
        this.router = router;
        listen(port);
    }

    public int port() {
        return listener.getLocalPort();
    }

    /** Returns the proxy's address as an {@code http} URL. */
    public String endpoint() {
        return "http://" + address.getHostAddress() + ":" + port();
    }

    /** Returns the link from the clients to the server. */
    public Link requests() {
        return defaultRoute.requests;
    }

    /** Returns the link from the server to the clients. */
    public Link responses() {
        return defaultRoute.responses;
    }

    /** Returns the number of connections that clients have opened so far. */
    public int acceptedConnections() {
        return acceptedConnections.get();
    }

    /**
     * Resets each later connection in the middle of its responses.
     *
     * @param bytes supplies, for each connection, the number of bytes that reach the client
     */
    public TcpProxy resetAfter(IntSupplier bytes) {
        responseLimit = bytes;
        return this;
    }

    /** Resets all connections with TCP RST, without GOAWAY, RST_STREAM or FIN. */
    public void resetConnections() {
        sockets.forEach(this::reset);
    }

    /** Refuses new connections, as a host does once the server has exited. */
    public void refuse() {
        try {
            listener.close();
            // The kernel accepts connections for as long as a thread is blocked on the socket.
            acceptor.join();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Accepts connections again after {@link #refuse}. */
    public void listen() {
        listen(port());
    }

    private void listen(int port) {
        try {
            ServerSocket server = new ServerSocket(port, 50, address);
            listener = server;
            acceptor = start(() -> acceptConnections(server));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void acceptConnections(ServerSocket server) {
        try {
            while (true) {
                Socket client = server.accept();
                sockets.add(client);
                acceptedConnections.incrementAndGet();
                int limit = responseLimit.getAsInt();
                start(() -> connect(client, limit));
            }
        } catch (IOException closed) {
            // The proxy refuses connections from now on.
        }
    }

    private void connect(Socket client, int limit) {
        try {
            Route route = router.apply(client).orElseThrow(() -> new IOException("no route"));
            Socket server = new Socket(LOOPBACK, targetPort);
            sockets.add(server);
            start(() -> forward(client, server, route.requests, Integer.MAX_VALUE));
            forward(server, client, route.responses, limit);
        } catch (IOException unreachable) {
            reset(client);
        }
    }

    /**
     * Copies one direction of a connection. It keeps reading while earlier data is delayed. The end
     * of the stream passes the link like data, and then closes both sockets.
     *
     * @param limit the bytes after which the connection is reset; the maximum means never
     */
    private void forward(Socket from, Socket to, Link link, int limit) {
        byte[] buffer = new byte[BUFFER_BYTES];
        Queue<Chunk> inFlight = new ArrayDeque<>();
        int bytesInFlight = 0;
        long remaining = limit == Integer.MAX_VALUE ? Long.MAX_VALUE : limit;
        boolean open = true;
        boolean lostData = false;
        try {
            // Otherwise a one-way stream waits for each ACK.
            to.setTcpNoDelay(true);
            while (open || !inFlight.isEmpty()) {
                Chunk next = inFlight.peek();
                long waitNanos = next == null ? 0 : next.dueNanos - System.nanoTime();
                if (next != null
                        && (waitNanos <= 0 || !open || bytesInFlight >= MAX_BYTES_IN_FLIGHT)) {
                    bytesInFlight -= inFlight.remove().data.length;
                    TimeUnit.NANOSECONDS.sleep(waitNanos);
                    lostData = lostData || !link.admit(next.data.length);
                    if (!lostData) to.getOutputStream().write(next.data);
                    continue;
                }
                int length = (int) Math.min(read(from, buffer, waitNanos), remaining);
                if (length > 0) {
                    long dueNanos = System.nanoTime() + link.delay().toNanos();
                    inFlight.add(new Chunk(Arrays.copyOf(buffer, length), dueNanos));
                    bytesInFlight += length;
                    remaining -= length;
                }
                open = length >= 0 && remaining > 0;
            }
            if (lostData || !link.admit(0)) return;
            for (Socket socket : List.of(to, from)) {
                if (remaining == 0) reset(socket);
                else if (sockets.remove(socket)) socket.close();
            }
        } catch (IOException e) {
            // The receiver has disconnected, which the opposite direction passes on.
        } catch (InterruptedException e) {
            // The proxy is closed.
        }
    }

    /**
     * Returns 0 after the timeout, which is infinite if zero, and -1 if the connection has ended.
     */
    private static int read(Socket from, byte[] buffer, long timeoutNanos) {
        try {
            from.setSoTimeout((int) Math.ceilDiv(timeoutNanos, 1_000_000));
            return from.getInputStream().read(buffer);
        } catch (SocketTimeoutException e) {
            return 0;
        } catch (IOException e) {
            return -1;
        }
    }

    private Thread start(Runnable task) {
        Runnable tracked =
                () -> {
                    task.run();
                    threads.remove(Thread.currentThread());
                };
        Thread thread = Thread.ofPlatform().daemon().name("tcp-proxy").unstarted(tracked);
        threads.add(thread);
        thread.start();
        return thread;
    }

    private void reset(Socket socket) {
        sockets.remove(socket);
        try (socket) {
            socket.setSoLinger(true, 0);
        } catch (IOException e) {
            // Already closed.
        }
    }

    @Override
    public void close() {
        refuse();
        resetConnections();
        threads.forEach(Thread::interrupt);
    }
}
