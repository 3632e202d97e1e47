package io.quorate.api.http.server.accept;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.buffers.DataReader;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.WebServerConfig;
import io.helidon.webserver.spi.ServerConnection;
import io.helidon.webserver.spi.ServerConnectionSelector;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

import javax.net.ssl.SSLContext;

/**
 * The only connection selector that is registered with Helidon on a listener. It terminates TLS, if
 * configured, and detects the protocol from the first bytes. Thread-safe.
 *
 * <p>Helidon 4.5.0 can do both, but each of the following would stall a connection:
 *
 * <ul>
 *   <li>With a single protocol, it does not read first. A write that starts the TLS handshake is
 *       discarded, so an HTTP/2 client misses the server's SETTINGS and WINDOW_UPDATE.
 *   <li>It does a reverse DNS lookup of the client before each TLS handshake.
 *   <li>It inspects only one more byte after each read, and so can wait for the rest of an HTTP/2
 *       preface that has already arrived.
 * </ul>
 *
 * Helidon also lacks TLS on Unix domain sockets ({@code unixs://}).
 */
public final class ProtocolSelector implements ServerConnectionSelector {
    private final Optional<SSLContext> tls;
    private final String address;
    private final List<ServerConnectionSelector> selectors;
    private final Set<String> alpnProtocols = new TreeSet<>();

    /**
     * Creates a selector.
     *
     * @param tls creates an engine for each connection; empty for plaintext
     * @param address the listener's address, which is logged for clients that have no IP address
     * @param selectors the protocol selectors, in order of preference
     */
    public ProtocolSelector(
            Optional<SSLContext> tls, String address, List<ServerConnectionSelector> selectors) {
        this.tls = tls;
        this.address = address;
        this.selectors = List.copyOf(selectors);
        for (ServerConnectionSelector candidate : selectors) {
            alpnProtocols.addAll(candidate.supportedApplicationProtocols());
        }
    }

    /** Replaces the selectors that were added to the listener with one that chooses among them. */
    public static void install(
            WebServerConfig.Builder listener, Optional<SSLContext> tls, String address) {
        var selector = new ProtocolSelector(tls, address, listener.connectionSelectors());
        listener.clearConnectionSelectors()
                .addConnectionSelector(selector)
                .protocolsDiscoverServices(false);
    }

    /** Returns the protocols that ALPN may negotiate. */
    Set<String> alpnProtocols() {
        return alpnProtocols;
    }

    Optional<SSLContext> tls() {
        return tls;
    }

    String address() {
        return address;
    }

    /**
     * Selects the protocol from the first bytes of a connection, without consuming them. Always
     * reads, which completes the TLS handshake before anything is written.
     *
     * @throws CloseConnectionException if no protocol matches, or the client disconnects first
     */
    public ServerConnectionSelector detectProtocol(DataReader reader) {
        List<ServerConnectionSelector> candidates = new ArrayList<>(selectors);
        try {
            reader.ensureAvailable();
            while (true) {
                BufferData bytes = reader.getBuffer(reader.available());
                Iterator<ServerConnectionSelector> iterator = candidates.iterator();
                while (iterator.hasNext()) {
                    ServerConnectionSelector candidate = iterator.next();
                    int requiredBytes = candidate.bytesToIdentifyConnection();
                    if (requiredBytes > 0 && requiredBytes >= bytes.available()) continue;
                    Support support = candidate.supports(bytes);
                    bytes.rewind();
                    if (support == Support.SUPPORTED) return candidate;
                    if (support == Support.UNSUPPORTED || requiredBytes > 0) iterator.remove();
                }
                if (candidates.isEmpty()) {
                    throw new CloseConnectionException("unsupported protocol");
                }
                reader.pullData();
            }
        } catch (DataReader.InsufficientDataAvailableException e) {
            throw new CloseConnectionException("the client disconnected", e);
        }
    }

    @Override
    public ServerConnection connection(ConnectionContext plainContext) {
        return new AcceptedConnection(this, plainContext);
    }

    // As the only selector of its listener, this one accepts every connection.

    @Override
    public int bytesToIdentifyConnection() {
        return 0;
    }

    @Override
    public Support supports(BufferData data) {
        return Support.SUPPORTED;
    }

    @Override
    public Set<String> supportedApplicationProtocols() {
        return Set.of();
    }
}
