package io.quorate.embedded;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The network between some clients and a test server. A test can cut it off, while other clients
 * keep working. It relays TCP, so it suits any client and TLS. Thread-safe.
 *
 * <pre>{@code
 * ClientLink link = server.newLink();
 * connectTo(link.endpoints());
 * link.cutOff();
 * link.reconnect();
 * }</pre>
 */
public final class ClientLink implements AutoCloseable {
    private final List<ServerSocket> listeners = new ArrayList<>();
    private final List<String> endpoints = new ArrayList<>();

    // Guarded by this.
    private final Set<Socket> sockets = new HashSet<>();
    private boolean isCutOff;

    ClientLink(List<String> memberEndpoints) {
        try {
            for (String endpoint : memberEndpoints) listen(URI.create(endpoint));
        } catch (IOException e) {
            close();
            throw new UncheckedIOException("cannot open a port for the link", e);
        }
    }

    private void listen(URI member) throws IOException {
        var listener = new ServerSocket(0, 0, InetAddress.getByName(PortAllocator.HOST));
        listeners.add(listener);
        endpoints.add(
                member.getScheme() + "://" + member.getHost() + ":" + listener.getLocalPort());
        startThread(() -> {
            while (!listener.isClosed()) {
                try {
                    Socket client = listener.accept();
                    startThread(() -> relay(client, member));
                } catch (IOException closed) {
                    // The loop's condition decides.
                }
            }
        });
    }

    private void relay(Socket client, URI member) {
        try (client;
                var server = new Socket(member.getHost(), member.getPort())) {
            if (!admit(client)) return;
            startThread(() -> copy(server, client));
            copy(client, server);
        } catch (IOException stopped) {
            // The client sees the end of its connection.
        } finally {
            forget(client);
        }
    }

    private static void copy(Socket from, Socket to) {
        try (from;
                to) {
            to.setTcpNoDelay(true);
            from.getInputStream().transferTo(to.getOutputStream());
        } catch (IOException ended) {
            // Closing both sockets passes that on.
        }
    }

    private synchronized boolean admit(Socket client) {
        return !isCutOff && sockets.add(client);
    }

    private synchronized void forget(Socket client) {
        sockets.remove(client);
    }

    private static void startThread(Runnable task) {
        Thread.ofPlatform().daemon().name("quorate-client-link").start(task);
    }

    /** Returns the URL for each member, in the order of {@link EmbeddedCluster#endpoints}. */
    public List<String> endpoints() {
        return List.copyOf(endpoints);
    }

    /** Returns the first of the {@link #endpoints}, which is the only one of a single server. */
    public String endpoint() {
        return endpoints.getFirst();
    }

    /**
     * Closes the connections of this link, and each new one until {@link #reconnect}. A client's
     * session expires if that lasts for its TTL. Idempotent.
     */
    public synchronized void cutOff() {
        isCutOff = true;
        sockets.forEach(ClientLink::closeQuietly);
    }

    /** Lets the clients connect again, which they do by themselves. Idempotent. */
    public synchronized void reconnect() {
        isCutOff = false;
    }

    /** Closes the link for good. Closing the server does that too. Idempotent. */
    @Override
    public void close() {
        listeners.forEach(ClientLink::closeQuietly);
        cutOff();
    }

    private static void closeQuietly(Closeable socket) {
        try {
            socket.close();
        } catch (IOException e) {
            // The socket is closed regardless.
        }
    }
}
