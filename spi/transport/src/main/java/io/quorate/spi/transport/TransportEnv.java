package io.quorate.spi.transport;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.plugin.Stable;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** The configuration and services that the server provides to a transport. */
@Stable(since = "1.0")
public interface TransportEnv {
    /** Returns the unsigned cluster ID. Members with another cluster ID must be rejected. */
    long clusterId();

    /** Returns the local member, as it identifies itself to the peers that it connects to. */
    Peer self();

    /**
     * Returns the server version, such as {@code 3.7.1}. Members with different major versions must
     * reject each other.
     */
    String version();

    /** Returns the TCP addresses to bind. Port 0 selects an ephemeral port. */
    List<InetSocketAddress> listenAddresses();

    /**
     * Returns the Unix domain sockets to bind in addition: {@code unix://PATH}, or {@code
     * unixs://PATH} for TLS. Empty unless the provider {@linkplain
     * TransportProvider#supportsUnixSockets supports them}.
     */
    default List<String> unixListenUrls() {
        return List.of();
    }

    /**
     * Returns whether to bind the addresses of {@link #listenAddresses()} with {@code
     * SO_REUSEPORT}.
     */
    default boolean reusePort() {
        return false;
    }

    /**
     * Returns whether a listen address accepts only TLS connections. Otherwise it accepts plaintext
     * connections. If {@link #tls} is present, it should then also accept TLS, so that a running
     * cluster can move to TLS.
     *
     * @param index the index of the address in {@link #listenAddresses()}
     */
    default boolean secure(int index) {
        return tls().isPresent();
    }

    /**
     * Returns how many bytes of messages the transport should queue for one peer at most, unless
     * its settings say otherwise. The server derives this from its memory budget.
     */
    default long sendQueueBytes() {
        return 64 << 20;
    }

    /**
     * Returns how many inbound connections the transport should serve at most, unless its settings
     * say otherwise. Peers, HTTP clients and unfinished handshakes, including those of TLS, all
     * count. The server derives this from its memory budget.
     */
    default int maxInboundConnections() {
        return 1024;
    }

    /**
     * Returns how many bytes of large messages the transport should be receiving at a time, on all
     * connections together. A message counts from the allocation of its buffer until the handler
     * returns; those of up to 64 KiB may be exempt. A message that is larger by itself should be
     * rejected. The server derives this from its memory budget.
     */
    default int maxReceiveBytes() {
        return 512 << 20;
    }

    /**
     * Returns the member's instance of a type, and creates it on first use. A member opens a second
     * transport for the peers that do not use its own; this lets the two share a limit.
     */
    default <T> T shared(Class<T> type, Supplier<T> factory) {
        return factory.get();
    }

    /**
     * Wraps a periodic task that the transport cannot work without, such as the repair of a
     * library. The server's wrapper logs an exception instead of throwing it. After two runs in a
     * row have thrown, the member fails its health checks until a run succeeds. An unreachable peer
     * is no reason to throw. The runs must not overlap.
     *
     * <p>The default implementation returns the task.
     *
     * @param name identifies the task in the health checks and the log
     */
    default Runnable supervise(String name, Runnable task) {
        return task;
    }

    /** Returns the settings of this plugin. */
    Settings settings();

    /**
     * Returns the TLS configuration, or empty if TLS is not configured. In that case, connections
     * to peers with {@code https} URLs fail.
     */
    Optional<TransportTls> tls();

    /** Returns the sink for the transport's metrics. */
    TransportMetrics metrics();

    /**
     * Returns the handler for HTTP connections, for transports whose own protocol is not HTTP. If
     * empty, such connections are closed.
     */
    default Optional<HttpFallback> httpFallback() {
        return Optional.empty();
    }
}
