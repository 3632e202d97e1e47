package io.quorate.api.listener;

import io.helidon.http.HttpPrologue;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.http1.Http1Config;
import io.helidon.webserver.http1.Http1ConnectionListener;
import io.helidon.webserver.http1.Http1ConnectionSelector;
import io.helidon.webserver.spi.ServerConnectionSelector;

/**
 * A connection on which Helidon serves exactly one request. Our parsers decide where a request
 * ends: should Helidon find the start of another one, it is stopped before routing it. Used by one
 * thread.
 */
abstract class SingleRequestContext extends ForwardingContext {
    /** Helidon's HTTP/1.1, for contexts of this class only. */
    static final ServerConnectionSelector HTTP1 =
            Http1ConnectionSelector.builder()
                    .config(Http1Config.builder().addReceiveListener(new Guard()).build())
                    .build();

    private boolean begun;

    SingleRequestContext(ConnectionContext outer) {
        super(outer);
    }

    private static final class Guard implements Http1ConnectionListener {
        @Override
        public void prologue(ConnectionContext connection, HttpPrologue prologue) {
            SingleRequestContext context = (SingleRequestContext) connection;
            if (context.begun) throw new CloseConnectionException("unexpected second request");
            context.begun = true;
        }
    }
}
