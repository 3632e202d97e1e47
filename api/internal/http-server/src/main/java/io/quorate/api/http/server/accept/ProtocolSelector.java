package io.quorate.api.http.server.accept;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.buffers.DataReader;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.spi.ServerConnectionSelector;
import io.helidon.webserver.spi.ServerConnectionSelector.Support;
import io.quorate.api.http.server.helidon.ClientSocket;

import org.jspecify.annotations.Nullable;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;

/**
 * Sets up TLS on the connections of a listener, and detects their protocol from the first bytes.
 * Thread-safe.
 */
public final class ProtocolSelector {
    /**
     * The first byte of a TLS connection (RFC 8446, section 5.1). No HTTP request begins with it.
     */
    private static final int TLS_HANDSHAKE_RECORD = 22;

    private final Optional<SSLContext> tls;
    private final boolean acceptsPlaintext;
    private final String address;
    private final List<ServerConnectionSelector> selectors;
    private final Set<String> alpnProtocols = new TreeSet<>();

    /**
     * Creates a selector.
     *
     * @param tls creates an engine for each connection; empty for plaintext
     * @param acceptsPlaintext whether a listener with TLS also serves clients that do not use it
     * @param address the listener's address, which is logged for clients that have no IP address
     * @param selectors the protocol selectors, in order of preference
     */
    public ProtocolSelector(
            Optional<SSLContext> tls,
            boolean acceptsPlaintext,
            String address,
            List<ServerConnectionSelector> selectors) {
        this.tls = tls;
        this.acceptsPlaintext = acceptsPlaintext;
        this.address = address;
        this.selectors = List.copyOf(selectors);
        for (ServerConnectionSelector candidate : selectors) {
            alpnProtocols.addAll(candidate.supportedApplicationProtocols());
        }
    }

    boolean isSecure() {
        return tls.isPresent();
    }

    /**
     * Enables TLS on a new connection, if the listener requires it or the client begins a
     * handshake. Must be called on the connection's thread, which the handshake timeout interrupts.
     *
     * @param essential whether the handshake may use the server's reserve
     * @throws java.io.UncheckedIOException if the certificate is unusable; the cause has been
     *     logged
     */
    void startTls(ClientSocket socket, boolean essential) {
        if (tls.isEmpty() || acceptsPlaintext && socket.peek() != TLS_HANDSHAKE_RECORD) return;
        SSLEngine engine =
                socket.remotePeer().address() instanceof InetSocketAddress client
                        ? tls.get()
                                .createSSLEngine(
                                        client.getAddress().getHostAddress(), client.getPort())
                        : tls.get().createSSLEngine(address, -1);
        engine.setHandshakeApplicationProtocolSelector((_, offered) -> selectProtocol(offered));
        socket.startTls(engine, essential);
    }

    /**
     * Returns the first supported protocol, or null to fail the handshake (RFC 7301, section 3.2).
     * A listener without HTTP/2 selects none instead: it may stand in for a member that has not
     * started, and the peers' attempts to connect are not errors.
     */
    private @Nullable String selectProtocol(List<String> offered) {
        return offered.stream()
                .filter(alpnProtocols::contains)
                .findFirst()
                .orElse(alpnProtocols.contains("h2") ? null : "");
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
}
