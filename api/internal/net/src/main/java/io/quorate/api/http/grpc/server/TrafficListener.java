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
                public void recordBytesReceived(int bytes) {}

                @Override
                public void recordBytesSent(int bytes) {}
            };

    /** Records a positive number of bytes read from a client. */
    void recordBytesReceived(int bytes);

    /** Records a positive number of bytes written to a client. */
    void recordBytesSent(int bytes);
}
