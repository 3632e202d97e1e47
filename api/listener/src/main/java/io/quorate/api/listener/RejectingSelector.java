package io.quorate.api.listener;

import io.helidon.common.buffers.BufferData;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.spi.ServerConnection;
import io.helidon.webserver.spi.ServerConnectionSelector;

import java.util.Set;

/**
 * Accepts no connection. Its presence makes Helidon read from a connection before it chooses a
 * protocol, which Helidon skips on a listener with a single selector.
 *
 * <p>That first read performs the TLS handshake. Before it, the client certificate is unknown, and
 * Helidon 4.5.0 silently discards the bytes of a write. An HTTP/2 server writes first, and a client
 * that misses its SETTINGS and WINDOW_UPDATE stalls after 64 KiB.
 */
final class RejectingSelector implements ServerConnectionSelector {
    @Override
    public int bytesToIdentifyConnection() {
        return 0;
    }

    @Override
    public Support supports(BufferData data) {
        return Support.UNSUPPORTED;
    }

    @Override
    public Set<String> supportedApplicationProtocols() {
        return Set.of();
    }

    @Override
    public ServerConnection connection(ConnectionContext context) {
        throw new CloseConnectionException("no protocol is served on this listener");
    }
}
