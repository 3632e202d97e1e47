package com.example.transport;

import io.quorate.spi.plugin.tck.PackagedPlugin;
import io.quorate.spi.transport.TransportProvider;
import io.quorate.spi.transport.tck.TransportContract;

import java.nio.file.Path;
import java.util.Map;

class TransportTest extends TransportContract {
    @Override
    protected TransportProvider provider() {
        return PackagedPlugin.load(Path.of("target/plugin"), TransportProvider.class);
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
}
