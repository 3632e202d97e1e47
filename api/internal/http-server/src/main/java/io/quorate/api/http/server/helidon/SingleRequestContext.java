package io.quorate.api.http.server.helidon;

import io.helidon.http.HttpPrologue;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.http1.Http1Config;
import io.helidon.webserver.http1.Http1ConnectionListener;
import io.helidon.webserver.http1.Http1ConnectionSelector;
import io.helidon.webserver.spi.ServerConnectionSelector;

/**
 * The context of a connection on which Helidon serves exactly one request. Quorate's parsers, not
 * Helidon's, determine where a request ends. To prevent request smuggling, the connection is closed
 * if Helidon finds a second request, before that request is routed. Not thread-safe.
 */
public abstract class SingleRequestContext extends ForwardingConnectionContext {
    /** Helidon's HTTP/1.1 implementation. Use it only with contexts of this class. */
    public static final ServerConnectionSelector HELIDON_HTTP1_SELECTOR =
            Http1ConnectionSelector.builder()
                    .config(
                            Http1Config.builder()
                                    .addReceiveListener(new SecondRequestGuard())
                                    .build())
                    .build();

    /** The routes read at most this much of a body into memory. */
    private static final int MAX_BUFFERED_BODY_BYTES = 1 << 20;

    private boolean requestSeen;

    public SingleRequestContext(ConnectionContext delegate) {
        super(delegate);
    }

    /** Returns the memory to reserve for a route that has read a part of a body, and parses it. */
    protected static long bodyReservationBytes(long bytesRead) {
        // Grows geometrically, because a reservation that grows may have to wait again.
        return 4 * Long.highestOneBit(Math.min(bytesRead, MAX_BUFFERED_BODY_BYTES));
    }

    private static final class SecondRequestGuard implements Http1ConnectionListener {
        @Override
        public void prologue(ConnectionContext connection, HttpPrologue prologue) {
            SingleRequestContext context = (SingleRequestContext) connection;
            if (context.requestSeen) {
                throw new CloseConnectionException("unexpected second request");
            }
            context.requestSeen = true;
        }
    }
}
