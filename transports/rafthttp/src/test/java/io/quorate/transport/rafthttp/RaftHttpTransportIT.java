package io.quorate.transport.rafthttp;

import io.quorate.spi.transport.TransportProvider;
import io.quorate.spi.transport.tck.TransportContract;

import org.junit.jupiter.api.Tag;

import java.util.Map;

@Tag("ci")
final class RaftHttpTransportIT extends TransportContract {
    @Override
    protected TransportProvider provider() {
        return new RaftHttpTransportProvider();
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
        return Map.of("queue-bytes", "1MiB", "ping-interval", "100ms", "backoff-max", "50ms");
    }

    /** etcd's protocol has no checksums. */
    @Override
    protected boolean hasChecksums() {
        return false;
    }
}
