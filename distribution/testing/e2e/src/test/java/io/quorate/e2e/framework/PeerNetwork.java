package io.quorate.e2e.framework;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * The network between server processes: a relay in front of the peer port of each, which knows the
 * dialler and can silence or slow any pair. What was sent into a silent link comes when the link is
 * whole again, as in a real network; so members hear what was said long ago.
 *
 * <p>The dialler of a connection is the process that holds the other end, by Linux' {@code /proc}.
 */
final class PeerNetwork implements AutoCloseable {
    private static final int BUFFER_BYTES = 1 << 16;

    private record Link(String from, String to) {}

    private final Map<String, LongSupplier> processes = new ConcurrentHashMap<>();
    private final List<ServerSocket> servers = new ArrayList<>();
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();

    private final Map<Link, Throttle> throttles = new ConcurrentHashMap<>();

    private volatile boolean noDelay;

    // Guarded by the monitor.
    private final Set<Link> blocked = new HashSet<>();

    /**
     * Opens a relay in front of a peer port; returns the relay's port.
     *
     * @param process id of the process that has the name, at any time
     */
    int addProxy(String name, int peerPort, LongSupplier process) {
        processes.put(name, process);
        try {
            ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
            servers.add(server);
            Thread.ofVirtual().start(() -> accept(server, name, peerPort));
            return server.getLocalPort();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Nothing gets from one to the other or back, until {@link #heal}. */
    synchronized void partition(String first, String second) {
        blocked.add(new Link(first, second));
        blocked.add(new Link(second, first));
    }

    /** Later connections pass small writes on at once; a one-way stream would wait for each ACK. */
    void noDelay() {
        noDelay = true;
    }

    synchronized void heal() {
        blocked.clear();
        notifyAll();
    }

    /**
     * From one to the other no more bytes get through in a second than these, on all connections
     * together: each has its turn, so that short messages get past a long one.
     *
     * @param bytesPerSecond in bytes per second, positive
     */
    void throttle(String from, String to, long bytesPerSecond) {
        throttles.put(new Link(from, to), new Throttle(bytesPerSecond));
    }

    /** How many bytes a {@linkplain #throttle slowed} way has let through. */
    long bytesTransferred(String from, String to) {
        return throttles.get(new Link(from, to)).bytesTransferred();
    }

    /** Bytes that pass in a second, from all senders. */
    private static final class Throttle {
        private final long bytesPerSecond;
        private long transferred;
        private long nextFreeNanos = System.nanoTime();

        Throttle(long bytesPerSecond) {
            this.bytesPerSecond = bytesPerSecond;
        }

        /** Comes back when so many bytes are through. */
        void acquire(int bytes) throws InterruptedException {
            TimeUnit.NANOSECONDS.sleep(reserve(bytes) - System.nanoTime());
        }

        private synchronized long reserve(int bytes) {
            transferred += bytes;
            long nanos = TimeUnit.SECONDS.toNanos(bytes) / bytesPerSecond;
            nextFreeNanos = Math.max(nextFreeNanos, System.nanoTime()) + nanos;
            return nextFreeNanos;
        }

        synchronized long bytesTransferred() {
            return transferred;
        }
    }

    private synchronized void awaitUnblocked(Link link) throws InterruptedException {
        while (blocked.contains(link)) {
            wait();
        }
    }

    private void accept(ServerSocket server, String name, int peerPort) {
        while (!server.isClosed()) {
            try {
                Socket source = server.accept();
                sockets.add(source);
                Thread.ofVirtual().start(() -> connect(source, name, peerPort));
            } catch (SocketException closed) {
                return;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private void connect(Socket source, String to, int peerPort) {
        Optional<String> from = sourceMember(source);
        try {
            // The dialler is gone already.
            if (from.isEmpty()) {
                source.close();
                return;
            }
            Socket target = new Socket(InetAddress.getLoopbackAddress(), peerPort);
            sockets.add(target);
            Link link = new Link(from.get(), to);
            Thread.ofVirtual().start(() -> pump(source, target, link));
            pump(target, source, new Link(to, from.get()));
        } catch (IOException connectionRefused) {
            close(source);
        }
    }

    private void pump(Socket source, Socket sink, Link link) {
        byte[] buffer = new byte[BUFFER_BYTES];
        try {
            sink.setTcpNoDelay(noDelay);
            InputStream in = source.getInputStream();
            OutputStream out = sink.getOutputStream();
            for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
                awaitUnblocked(link);
                Throttle throttle = throttles.get(link);
                if (throttle != null) throttle.acquire(length);
                out.write(buffer, 0, length);
            }
        } catch (IOException closed) {
            // One of the two processes is gone, or the test is over.
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        } finally {
            close(source);
            close(sink);
        }
    }

    private void close(Socket socket) {
        sockets.remove(socket);
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    // ---- the dialler of a connection

    private Optional<String> sourceMember(Socket accepted) {
        Optional<String> inode = inode(accepted.getPort(), accepted.getLocalPort());
        return inode.flatMap(found ->
                processes.entrySet().stream()
                        .filter(entry -> ownsSocket(entry.getValue().getAsLong(), found))
                        .map(Map.Entry::getKey)
                        .findFirst());
    }

    /** The inode of the socket that has these ports, as the dialler sees it. */
    private static Optional<String> inode(int localPort, int remotePort) {
        String local = ":%04X".formatted(localPort);
        String remote = ":%04X".formatted(remotePort);
        for (String table : List.of("/proc/net/tcp", "/proc/net/tcp6")) {
            try (Stream<String> lines = Files.lines(Path.of(table))) {
                Optional<String> found =
                        lines.map(line -> line.trim().split("\\s+"))
                                .filter(columns -> columns[1].endsWith(local))
                                .filter(columns -> columns[2].endsWith(remote))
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

    private static boolean ownsSocket(long process, String inode) {
        String linkTarget = "socket:[" + inode + "]";
        Path directory = Path.of("/proc", Long.toString(process), "fd");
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
        for (ServerSocket server : servers) {
            try {
                server.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        sockets.forEach(this::close);
    }
}
