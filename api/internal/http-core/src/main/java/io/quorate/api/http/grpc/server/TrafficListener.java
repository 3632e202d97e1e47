package io.quorate.api.http.grpc.server;

/**
 * Counts the bytes of client connections at the HTTP/2 layer, excluding TLS overhead.
 * Implementations must be thread-safe and cheap, and must not block.
 */
public interface TrafficListener {
    /** Discards all counts. */
    TrafficListener NONE =
            new TrafficListener() {
                @Override
                public void received(int bytes) {}

                @Override
                public void sent(int bytes) {}
            };

    /** Records a positive number of bytes read from a client. */
    void received(int bytes);

    /** Records a positive number of bytes written to a client. */
    void sent(int bytes);
}
