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
}
