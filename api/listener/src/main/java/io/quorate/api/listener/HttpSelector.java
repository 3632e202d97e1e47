package io.quorate.api.listener;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.socket.HelidonSocket;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.spi.ServerConnection;
import io.helidon.webserver.spi.ServerConnectionSelector;
import io.quorate.api.grpc.HttpCalls;

import java.util.Set;

/** Takes the connections of a listener that speak HTTP/1.1, or 1.0. */
final class HttpSelector implements ServerConnectionSelector {
    /** How a connection of HTTP/2 begins. */
    private static final String PREFACE = "PRI * HTTP/2.0";

    private final HttpCalls calls;
    private final HeadTimeout heads;
    private final ServerConnectionSelector pages = SingleRequestContext.HTTP1;

    /**
     * @param calls what is served before Helidon's routing is asked
     */
    HttpSelector(HttpCalls calls, HeadTimeout heads) {
        this.calls = calls;
        this.heads = heads;
    }

    @Override
    public int bytesToIdentifyConnection() {
        return 0;
    }

    @Override
    public Support supports(BufferData data) {
        String begin = data.readString(Math.min(data.available(), PREFACE.length()));
        if (!PREFACE.startsWith(begin)) {
            return Support.SUPPORTED;
        }
        return begin.equals(PREFACE) ? Support.UNSUPPORTED : Support.UNKNOWN;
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
        return new HttpConnection(context, calls, pages, heads);
    }
}
