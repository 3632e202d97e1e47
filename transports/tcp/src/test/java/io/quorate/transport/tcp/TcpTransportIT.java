package io.quorate.transport.tcp;

import io.quorate.spi.transport.TransportProvider;
import io.quorate.spi.transport.tck.TransportContract;

import java.util.Map;

class TcpTransportIT extends TransportContract {
    @Override
    protected TransportProvider provider() {
        return new TcpTransportProvider();
    }

    @Override
    protected boolean reportsPeerDown() {
        return true;
    }

    @Override
    protected boolean needsOnlyOneDialer() {
        return true;
    }

    @Override
    protected Map<String, String> shortTimeoutSettings() {
        return Map.of(
                "connect-timeout", "2s",
                "ping-interval", "100ms",
                "idle-timeout", "2s",
                "backoff-min", "5ms",
                "backoff-max", "50ms");
    }

    @Override
    protected Map<String, String> smallQueueSettings() {
        // This transport writes on the sender's thread. With these long intervals, no timeout can
        // hide a blocked sender by closing its connection, and no ping forces messages into the
        // queue.
        return Map.of(
                "queue-bytes",
                "1MiB",
                "idle-timeout",
                "10m",
                "ping-interval",
                "4m",
                "backoff-max",
                "50ms");
    }
}
