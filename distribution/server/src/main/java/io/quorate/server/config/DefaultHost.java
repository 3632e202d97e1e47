package io.quorate.server.config;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;

/** Detects the local address that the default route uses. */
final class DefaultHost {
    /** A documentation address (RFC 5737): unassigned, and routed like any remote host. */
    private static final byte[] REMOTE_ADDRESS = {(byte) 198, 51, 100, 1};

    private DefaultHost() {}

    /**
     * Returns the address, or empty if there is no default route. Connecting a UDP socket selects a
     * route and a source address without sending a packet.
     */
    static Optional<String> detect() {
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(new InetSocketAddress(InetAddress.getByAddress(REMOTE_ADDRESS), 9));
            InetAddress localAddress = socket.getLocalAddress();
            return localAddress.isAnyLocalAddress() || localAddress.isLoopbackAddress()
                    ? Optional.empty()
                    : Optional.of(localAddress.getHostAddress());
        } catch (IOException | UncheckedIOException e) {
            return Optional.empty();
        }
    }
}
