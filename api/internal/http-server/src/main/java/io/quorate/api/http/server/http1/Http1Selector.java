package io.quorate.api.http.server.http1;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.socket.HelidonSocket;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.spi.ServerConnection;
import io.helidon.webserver.spi.ServerConnectionSelector;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.memory.ServerMemory;

import java.util.Set;

/** Selects the HTTP/1.1 and HTTP/1.0 connections of a listener. */
public final class Http1Selector implements ServerConnectionSelector {
    /** The start of the HTTP/2 connection preface. */
    private static final String HTTP2_PREFIX = "PRI * HTTP/2.0";

    private final HttpHandler handler;
    private final ReadHeaderTimeout headerTimeout;
    private final ServerMemory memory;

    /**
     * Creates a selector.
     *
     * @param handler handles the requests that it accepts; all others go to Helidon's routing
     */
    public Http1Selector(
            HttpHandler handler, ReadHeaderTimeout headerTimeout, ServerMemory memory) {
        this.handler = handler;
        this.headerTimeout = headerTimeout;
        this.memory = memory;
    }

    @Override
    public int bytesToIdentifyConnection() {
        return 0;
    }

    @Override
    public Support supports(BufferData data) {
        String prefix = data.readString(Math.min(data.available(), HTTP2_PREFIX.length()));
        if (!HTTP2_PREFIX.startsWith(prefix)) {
            return Support.SUPPORTED;
        }
        return prefix.equals(HTTP2_PREFIX) ? Support.UNSUPPORTED : Support.UNKNOWN;
    }

    @Override
    public Set<String> supportedApplicationProtocols() {
        return Set.of("http/1.1");
    }

    @Override
    public ServerConnection connection(ConnectionContext context) {
        HelidonSocket socket = context.serverSocket();
        if (socket.protocolNegotiated() && socket.protocol().equals("h2")) {
            throw new CloseConnectionException("invalid HTTP/2 preface (RFC 9113 §3.4)");
        }
        return new Http1ServerConnection(context, handler, headerTimeout, memory);
    }
}
