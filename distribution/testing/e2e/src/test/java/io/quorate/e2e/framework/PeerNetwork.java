package io.quorate.e2e.framework;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * A TCP proxy in front of each member's peer port that can partition, delay or throttle any pair of
 * members. Data sent into a partitioned link is delivered when the link heals, as in a real
 * network, so members receive stale messages.
 *
 * <p>The source member of a connection is identified through Linux's {@code /proc}.
 */
public final class PeerNetwork implements AutoCloseable {
    private static final int BUFFER_BYTES = 1 << 16;

    /** The delayed data per connection and direction. At 30 ms, it allows over 250 MiB/s. */
    private static final int MAX_BYTES_IN_FLIGHT = 8 << 20;

    private record Link(String from, String to) {}

    private record Chunk(byte[] data, long dueNanos) {}

    private record Proxy(int port, int peerPort, LongSupplier pid) {}

    private final Map<String, Proxy> proxies = new ConcurrentHashMap<>();
    private final Map<String, ServerSocket> serverSockets = new ConcurrentHashMap<>();
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();

    private final Map<Link, Throttle> throttles = new ConcurrentHashMap<>();

    private final Map<Link, Duration> delays = new ConcurrentHashMap<>();

    // Guarded by this.
    private final Set<Link> blockedLinks = new HashSet<>();

    /**
     * Starts a proxy in front of a peer port and returns the proxy's port.
     *
     * @param pidSupplier supplies the member's current PID
     */
    public int addProxy(String name, int peerPort, LongSupplier pidSupplier) {
        Proxy proxy = new Proxy(Member.freePort(), peerPort, pidSupplier);
        proxies.put(name, proxy);
        listen(name);
        return proxy.port();
    }

    /** Accepts connections to a member, at first or after {@link #refuse}. */
    public void listen(String name) {
        Proxy proxy = proxies.get(name);
        try {
            var server = new ServerSocket(proxy.port(), 50, InetAddress.getLoopbackAddress());
            serverSockets.put(name, server);
            Thread.ofVirtual().start(() -> acceptConnections(server, name, proxy.peerPort()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Refuses new connections to a member, as its host does once the process has exited. */
    public void refuse(String name) {
        try {
            serverSockets.remove(name).close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Blocks traffic between two members in both directions until {@link #heal}. */
    public synchronized void partition(String first, String second) {
        block(first, second);
        block(second, first);
    }

    /** Blocks traffic in one direction until {@link #heal}. */
    synchronized void block(String from, String to) {
        blockedLinks.add(new Link(from, to));
    }

    /**
     * Gives the three links between three members one-way delays of 1 to 2, 6 to 9 and 24 to 30 ms,
     * in random order. A round trip on one link is thus shorter than one way on any slower link.
     *
     * @return a description of the delays
     */
    public String delayLinks(long seed) {
        if (proxies.size() != 3) throw new IllegalStateException("there must be three members");
        Random random = new Random(seed);
        List<String> names = new ArrayList<>(proxies.keySet().stream().sorted().toList());
        Collections.shuffle(names, random);
        int[] millis = {random.nextInt(1, 3), random.nextInt(6, 10), random.nextInt(24, 31)};
        var description = new StringJoiner(", ");
        for (int i = 0; i < 3; i++) {
            String first = names.get(i);
            String second = names.get((i + 1) % 3);
            delays.put(new Link(first, second), Duration.ofMillis(millis[i]));
            delays.put(new Link(second, first), Duration.ofMillis(millis[i]));
            description.add("%s-%s %d ms".formatted(first, second, millis[i]));
        }
        return description.toString();
    }

    /** Returns the one-way delay between two members; zero before {@link #delayLinks}. */
    public Duration delay(String from, String to) {
        return delays.getOrDefault(new Link(from, to), Duration.ZERO);
    }

    /** Ends all partitions. */
    public synchronized void heal() {
        blockedLinks.clear();
        notifyAll();
    }

    /**
     * Limits the total bandwidth from one member to another. Connections share it fairly, so short
     * messages overtake a long transfer.
     *
     * @param bytesPerSecond bytes per second; positive
     */
    void throttle(String from, String to, long bytesPerSecond) {
        throttles.put(new Link(from, to), new Throttle(bytesPerSecond));
    }

    /** Returns the bytes that have passed a {@linkplain #throttle throttled} link. */
    long bytesTransferred(String from, String to) {
        return throttles.get(new Link(from, to)).bytesTransferred();
    }

    /** A bandwidth limit shared by all connections of a link. */
    private static final class Throttle {
        private final long bytesPerSecond;
        private long transferredBytes;
        private long nextFreeNanos = System.nanoTime();

        Throttle(long bytesPerSecond) {
            this.bytesPerSecond = bytesPerSecond;
        }

        /** Blocks until the bytes may pass. */
        void acquire(int bytes) throws InterruptedException {
            TimeUnit.NANOSECONDS.sleep(reserve(bytes) - System.nanoTime());
        }

        private synchronized long reserve(int bytes) {
            transferredBytes += bytes;
            long nanos = TimeUnit.SECONDS.toNanos(bytes) / bytesPerSecond;
            nextFreeNanos = Math.max(nextFreeNanos, System.nanoTime()) + nanos;
            return nextFreeNanos;
        }

        synchronized long bytesTransferred() {
            return transferredBytes;
        }
    }

    private synchronized void awaitUnblocked(Link link) throws InterruptedException {
        while (blockedLinks.contains(link)) {
            wait();
        }
    }

    private void acceptConnections(ServerSocket server, String name, int peerPort) {
        while (!server.isClosed()) {
            try {
                Socket source = server.accept();
                sockets.add(source);
                Thread.ofVirtual().start(() -> proxyConnection(source, name, peerPort));
            } catch (SocketException closed) {
                return;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private void proxyConnection(Socket source, String to, int peerPort) {
        Optional<String> from = findSourceMember(source);
        try {
            // The source process has already exited.
            if (from.isEmpty()) {
                source.close();
                return;
            }
            Socket target = new Socket(InetAddress.getLoopbackAddress(), peerPort);
            sockets.add(target);
            Link link = new Link(from.get(), to);
            Thread.ofVirtual().start(() -> forwardBytes(source, target, link));
            forwardBytes(target, source, new Link(to, from.get()));
        } catch (IOException connectionRefused) {
            close(source);
        }
    }

    /** Copies one direction of a connection. It keeps reading while earlier data is delayed. */
    private void forwardBytes(Socket source, Socket sink, Link link) {
        byte[] buffer = new byte[BUFFER_BYTES];
        Queue<Chunk> inFlight = new ArrayDeque<>();
        int bytesInFlight = 0;
        try {
            // Otherwise a one-way stream waits for each ACK.
            sink.setTcpNoDelay(true);
            boolean open = true;
            while (open || !inFlight.isEmpty()) {
                Chunk next = inFlight.peek();
                long waitNanos = next == null ? 0 : next.dueNanos() - System.nanoTime();
                if (next != null
                        && (waitNanos <= 0 || !open || bytesInFlight >= MAX_BYTES_IN_FLIGHT)) {
                    deliver(inFlight.remove(), sink, link);
                    bytesInFlight -= next.data().length;
                    continue;
                }
                int length = read(source, buffer, waitNanos);
                open = length >= 0;
                if (length > 0) {
                    long dueNanos = System.nanoTime() + delay(link.from(), link.to()).toNanos();
                    inFlight.add(new Chunk(Arrays.copyOf(buffer, length), dueNanos));
                    bytesInFlight += length;
                }
            }
        } catch (IOException closed) {
            // One of the processes exited or the test ended.
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        } finally {
            close(source);
            close(sink);
        }
    }

    /** Returns 0 after the timeout, which is infinite if zero, and -1 at the end of the stream. */
    private static int read(Socket source, byte[] buffer, long timeoutNanos) throws IOException {
        source.setSoTimeout((int) Math.ceilDiv(timeoutNanos, 1_000_000));
        try {
            return source.getInputStream().read(buffer);
        } catch (SocketTimeoutException e) {
            return 0;
        }
    }

    private void deliver(Chunk chunk, Socket sink, Link link)
            throws IOException, InterruptedException {
        TimeUnit.NANOSECONDS.sleep(chunk.dueNanos() - System.nanoTime());
        awaitUnblocked(link);
        Throttle throttle = throttles.get(link);
        if (throttle != null) throttle.acquire(chunk.data().length);
        sink.getOutputStream().write(chunk.data());
    }

    private void close(Socket socket) {
        sockets.remove(socket);
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    // ---- identifying the source of a connection

    private Optional<String> findSourceMember(Socket acceptedSocket) {
        Optional<String> inode =
                findSocketInode(acceptedSocket.getPort(), acceptedSocket.getLocalPort());
        return inode.flatMap(socketInode ->
                proxies.entrySet().stream()
                        .filter(entry ->
                                ownsSocket(entry.getValue().pid().getAsLong(), socketInode))
                        .map(Map.Entry::getKey)
                        .findFirst());
    }

    /** Returns the inode of the socket with these ports, from the source's point of view. */
    private static Optional<String> findSocketInode(int localPort, int remotePort) {
        String localPortSuffix = ":%04X".formatted(localPort);
        String remotePortSuffix = ":%04X".formatted(remotePort);
        for (String table : List.of("/proc/net/tcp", "/proc/net/tcp6")) {
            try (Stream<String> lines = Files.lines(Path.of(table))) {
                Optional<String> found =
                        lines.map(line -> line.trim().split("\\s+"))
                                .filter(columns -> columns[1].endsWith(localPortSuffix))
                                .filter(columns -> columns[2].endsWith(remotePortSuffix))
                                .map(columns -> columns[9])
                                .findFirst();
                if (found.isPresent()) {
                    return found;
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return Optional.empty();
    }

    private static boolean ownsSocket(long pid, String inode) {
        String linkTarget = "socket:[" + inode + "]";
        Path directory = Path.of("/proc", Long.toString(pid), "fd");
        try (Stream<Path> files = Files.list(directory)) {
            return files.anyMatch(file -> {
                try {
                    return Files.readSymbolicLink(file).toString().equals(linkTarget);
                } catch (IOException closedMeanwhile) {
                    return false;
                }
            });
        } catch (IOException | UncheckedIOException processExited) {
            return false;
        }
    }

    @Override
    public void close() {
        heal();
        serverSockets.keySet().forEach(this::refuse);
        sockets.forEach(this::close);
    }
}
