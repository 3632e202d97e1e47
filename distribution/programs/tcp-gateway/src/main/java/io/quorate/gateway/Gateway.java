package io.quorate.gateway;

import io.quorate.api.common.GoFormat;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Forwards each client connection to an available cluster member. One thread accepts connections, a
 * virtual thread per connection dials a member, and up to four relay threads copy the bytes.
 */
final class Gateway implements AutoCloseable {
    private static final int MAX_RELAY_THREADS = 4;

    /** The heap per client: two channels, the least unwritten data of each, and headroom. */
    private static final int CONNECTION_BYTES = 6 << 10;

    private static final int MAX_CONNECTIONS =
            Math.clamp(Runtime.getRuntime().maxMemory() / CONNECTION_BYTES, 1, Integer.MAX_VALUE);

    private final Semaphore connectionPermits = new Semaphore(MAX_CONNECTIONS);
    private final ServerSocketChannel listener;
    private final EndpointSelector selector;
    private final Duration retryDelay;
    private final GatewayLog log;
    private final RelayThread[] relays;
    private final Thread acceptThread;
    private final Thread probeThread;

    private Gateway(
            ServerSocketChannel listener,
            EndpointSelector selector,
            Duration retryDelay,
            GatewayLog log)
            throws IOException {
        this.listener = listener;
        this.selector = selector;
        this.retryDelay = retryDelay;
        this.log = log;
        relays =
                new RelayThread
                        [Math.min(MAX_RELAY_THREADS, Runtime.getRuntime().availableProcessors())];
        for (int i = 0; i < relays.length; i++) {
            relays[i] = new RelayThread("relay-" + i, connectionPermits::release);
        }
        acceptThread = Thread.ofPlatform().name("accept").start(this::acceptLoop);
        probeThread = Thread.ofVirtual().name("probe").start(this::probeInactiveEndpoints);
    }

    /**
     * Binds the listener and starts forwarding.
     *
     * @param endpoints the members; at least one
     * @param retryDelay the interval between probes of a failed endpoint
     * @throws IOException if the address cannot be bound
     */
    static Gateway start(
            InetSocketAddress listenAddress,
            List<MemberEndpoint> endpoints,
            Duration retryDelay,
            GatewayLog log)
            throws IOException {
        ServerSocketChannel listener = ServerSocketChannel.open();
        try {
            listener.bind(listenAddress);
            EndpointSelector selector =
                    new EndpointSelector(endpoints, () -> ThreadLocalRandom.current().nextLong());
            Gateway gateway = new Gateway(listener, selector, retryDelay, log);
            log.log(
                    "info",
                    "ready to proxy client requests",
                    line ->
                            line.with(
                                    "endpoints",
                                    endpoints.stream().map(MemberEndpoint::toString).toList()));
            return gateway;
        } catch (IOException | RuntimeException e) {
            listener.close();
            throw e;
        }
    }

    /** Returns the bound address, with the actual port if port 0 was requested. */
    InetSocketAddress address() throws IOException {
        return (InetSocketAddress) listener.getLocalAddress();
    }

    /** Blocks until the gateway is closed. */
    void join() throws InterruptedException {
        acceptThread.join();
    }

    private void acceptLoop() {
        for (int acceptCount = 0; true; acceptCount++) {
            try {
                SocketChannel client = listener.accept();
                if (!connectionPermits.tryAcquire()) {
                    rejectConnection(client);
                    continue;
                }
                RelayThread relay = relays[Math.floorMod(acceptCount, relays.length)];
                Thread.startVirtualThread(() -> forward(client, relay));
            } catch (ClosedChannelException e) {
                return;
            } catch (IOException e) {
                // Probably out of file descriptors. Pending clients are accepted once other
                // connections close.
                log.log(
                        "warn",
                        "failed to accept connection",
                        line -> line.with("error", errorMessage(e)));
                sleep(Duration.ofMillis(100));
            }
        }
    }

    /** Closes a connection above the limit. The pause limits the rate of the log messages. */
    private void rejectConnection(SocketChannel client) {
        RelayThread.closeQuietly(client);
        log.log(
                "warn",
                "too many connections; add a gateway, or raise -Xmx in QUORATE_JAVA_OPTS",
                line -> line.with("limit", Integer.toString(MAX_CONNECTIONS)));
        sleep(Duration.ofMillis(100));
    }

    private void forward(SocketChannel client, RelayThread relay) {
        try {
            Dialer.setSocketOptions(client);
            for (MemberEndpoint endpoint : selector.candidates()) {
                try {
                    SocketChannel server = Dialer.dial(endpoint);
                    reactivate(endpoint);
                    relay.add(client, server);
                    return;
                } catch (IOException e) {
                    deactivate(endpoint, e);
                }
            }
        } catch (IOException e) {
            // The client has already disconnected.
        }
        RelayThread.closeQuietly(client);
        connectionPermits.release();
    }

    private void deactivate(MemberEndpoint endpoint, IOException failure) {
        if (!selector.deactivate(endpoint)) return;
        log.log(
                "warn",
                "deactivated endpoint",
                line ->
                        line.with("address", endpoint.toString())
                                .with("interval", GoFormat.formatDuration(retryDelay))
                                .with("error", errorMessage(failure)));
    }

    private void reactivate(MemberEndpoint endpoint) {
        if (!selector.reactivate(endpoint)) return;
        log.log("info", "activated", line -> line.with("address", endpoint.toString()));
    }

    private void probeInactiveEndpoints() {
        while (sleep(retryDelay)) {
            for (MemberEndpoint endpoint : selector.inactiveEndpoints()) {
                try {
                    Dialer.dial(endpoint).close();
                    reactivate(endpoint);
                } catch (IOException e) {
                    log.log(
                            "warn",
                            "failed to activate endpoint (stay inactive for another interval)",
                            line ->
                                    line.with("address", endpoint.toString())
                                            .with("interval", GoFormat.formatDuration(retryDelay))
                                            .with("error", errorMessage(e)));
                }
            }
        }
    }

    /** Sleeps, and returns false if interrupted by {@link #close}. */
    private static boolean sleep(Duration duration) {
        try {
            Thread.sleep(duration);
            return true;
        } catch (InterruptedException e) {
            return false;
        }
    }

    private static String errorMessage(IOException e) {
        return e.getMessage() == null ? e.getClass().getSimpleName() : e.getMessage();
    }

    /** Stops listening and closes all connections. */
    @Override
    public void close() throws IOException {
        listener.close();
        probeThread.interrupt();
        for (RelayThread relay : relays) relay.close();
    }
}
