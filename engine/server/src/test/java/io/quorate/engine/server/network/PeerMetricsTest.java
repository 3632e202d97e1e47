package io.quorate.engine.server.network;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.metrics.MetricRegistry;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.List;

class PeerMetricsTest {
    @Test
    void peersBeyondTheLimitShareOneLabel() throws IOException {
        MetricRegistry registry = new MetricRegistry();
        PeerMetrics metrics = new PeerMetrics(registry, 1, System.Logger.Level.INFO);
        for (long id = 1; id <= 200; id++) metrics.received(id, 1);

        StringBuilder text = new StringBuilder();
        registry.writeText(text);
        assertEquals(129, text.toString().lines().filter(line -> line.contains("From=")).count());
        assertTrue(text.indexOf("{From=\"0\"} 72") >= 0, text::toString);
    }

    @Test
    @Tag("ME-26")
    void peerIsActiveUntilItsLastTransportDisconnects() throws IOException {
        MetricRegistry registry = new MetricRegistry();
        PeerMetrics metrics = new PeerMetrics(registry, 1, System.Logger.Level.INFO);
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

    @Test
    @Tag("ME-24")
    @Tag("ME-25")
    @Tag("ME-26")
    void bytesFailuresAndDisconnectionsAreCountedByPeerId() throws IOException {
        MetricRegistry registry = new MetricRegistry();
        PeerMetrics metrics = new PeerMetrics(registry, 1, System.Logger.Level.INFO);
        metrics.connected(0xab);
        metrics.sent(0xab, 10);
        metrics.received(0xab, 20);
        metrics.sendFailed(0xab, 3);
        metrics.receiveFailed(0xab);
        metrics.disconnected(0xab);

        StringBuilder text = new StringBuilder();
        registry.writeText(text);
        assertEquals(
                List.of(
                        "etcd_network_active_peers{Local=\"1\",Remote=\"ab\"} 0",
                        "etcd_network_disconnected_peers_total{Local=\"1\",Remote=\"ab\"} 1",
                        "etcd_network_peer_received_bytes_total{From=\"ab\"} 20",
                        "etcd_network_peer_received_failures_total{From=\"ab\"} 1",
                        "etcd_network_peer_sent_bytes_total{To=\"ab\"} 10",
                        "etcd_network_peer_sent_failures_total{To=\"ab\"} 3"),
                text.toString().lines().filter(line -> !line.startsWith("#")).toList());
    }
}
