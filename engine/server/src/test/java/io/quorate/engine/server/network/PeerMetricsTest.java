package io.quorate.engine.server.network;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.metrics.MetricRegistry;

import org.junit.jupiter.api.Test;

import java.io.IOException;

class PeerMetricsTest {
    @Test
    void peersBeyondTheLimitShareOneLabel() throws IOException {
        MetricRegistry registry = new MetricRegistry();
        PeerMetrics metrics = new PeerMetrics(registry, 1);
        for (long id = 1; id <= 200; id++) metrics.received(id, 1);

        StringBuilder text = new StringBuilder();
        registry.writeText(text);
        assertEquals(129, text.toString().lines().filter(line -> line.contains("From=")).count());
        assertTrue(text.indexOf("{From=\"0\"} 72") >= 0, text::toString);
    }

    @Test
    void peerIsActiveUntilItsLastTransportDisconnects() throws IOException {
        MetricRegistry registry = new MetricRegistry();
        PeerMetrics metrics = new PeerMetrics(registry, 1);
        for (long id = 2; id <= 3; id++) {
            metrics.connected(id);
            metrics.connected(id);
            metrics.disconnected(id);
        }
        metrics.disconnected(3);

        StringBuilder text = new StringBuilder();
        registry.writeText(text);
        assertTrue(text.indexOf("active_peers{Local=\"1\",Remote=\"2\"} 1") >= 0, text::toString);
        assertTrue(text.indexOf("active_peers{Local=\"1\",Remote=\"3\"} 0") >= 0, text::toString);
    }
}
