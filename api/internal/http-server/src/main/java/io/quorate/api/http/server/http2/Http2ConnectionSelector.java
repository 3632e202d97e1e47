package io.quorate.api.http.server.http2;

import io.helidon.common.buffers.BufferData;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.spi.ServerConnection;
import io.helidon.webserver.spi.ServerConnectionSelector;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.grpc.server.GrpcServer;

import java.util.Optional;
import java.util.Set;

/** Selects the HTTP/2 connections of a listener, negotiated by ALPN or with prior knowledge. */
public final class Http2ConnectionSelector implements ServerConnectionSelector {
    /** The client connection preface (RFC 9113 §3.4). */
    public static final String PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

    private final GrpcServer server;
    private final Optional<HttpHandler> httpHandler;

    /**
     * Creates a selector.
     *
     * @param httpHandler handles plain HTTP requests ahead of the listener's routing; empty for a
     *     gRPC-only listener
     */
    public Http2ConnectionSelector(GrpcServer server, Optional<HttpHandler> httpHandler) {
        this.server = server;
        this.httpHandler = httpHandler;
    }

    @Override
    public int bytesToIdentifyConnection() {
        return 0;
    }

    @Override
    public Support supports(BufferData data) {
        String prefix = data.readString(Math.min(data.available(), PREFACE.length()));
        if (!PREFACE.startsWith(prefix)) {
            return Support.UNSUPPORTED;
        }
        return prefix.equals(PREFACE) ? Support.SUPPORTED : Support.UNKNOWN;
    }

    @Override
    public Set<String> supportedApplicationProtocols() {
        return Set.of("h2");
    }

    @Override
    public ServerConnection connection(ConnectionContext context) {
        HttpHandler plainHttpHandler =
                httpHandler
                        .<HttpHandler>map(handler -> new RoutingFallbackHandler(handler, context))
                        .orElse(HttpHandler.NONE);
        return new HelidonHttp2Connection(server, plainHttpHandler, context);
    }
}
