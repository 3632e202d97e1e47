package io.quorate.api.client;

import java.util.Optional;

/**
 * The responses of a streaming RPC, in order. One thread at a time may read; any thread may call
 * {@link #close}. Messages are requested on demand, so a slow reader applies backpressure to the
 * server.
 */
public interface ResponseStream<RespT> extends AutoCloseable {
    /**
     * Blocks until the next message arrives.
     *
     * @return the message, or empty if the server has completed the stream successfully
     * @throws RequestFailedException if the stream failed; CANCELLED after {@code close} or an
     *     interrupt
     */
    Optional<RespT> next();

    /** Cancels the RPC unless it has completed. Idempotent. */
    @Override
    void close();
}
