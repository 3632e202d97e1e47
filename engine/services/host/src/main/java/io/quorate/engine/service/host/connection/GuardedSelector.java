package io.quorate.engine.service.host.connection;

import io.helidon.common.buffers.BufferData;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.spi.ServerConnection;
import io.helidon.webserver.spi.ServerConnectionSelector;
import io.quorate.engine.service.host.memory.ListenerMemory;

import java.security.cert.Certificate;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * The only connection selector of an extension listener. Helidon then hands over a connection
 * before it reads from it, so the timeouts also cover clients that send nothing.
 *
 * @param stallTimeout the limit for an operation that waits for the client; a connection without
 *     requests is closed after twice that time
 * @param isRevoked tests whether the certificates of a connection have been revoked
 * @param ready connections wait until this completes
 */
public record GuardedSelector(
        ServerConnectionSelector http1,
        ServerConnectionSelector http2,
        ListenerMemory memory,
        Duration stallTimeout,
        Predicate<Certificate[]> isRevoked,
        CompletableFuture<Void> ready)
        implements ServerConnectionSelector {
    /** The maximum size of a request's header fields. */
    public static final int MAX_HEADER_BYTES = 16 << 10;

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
        return Set.of("h2", "http/1.1");
    }

    @Override
    public ServerConnection connection(ConnectionContext context) {
        return new GuardedConnection(this, context);
    }
}
