package io.quorate.engine.node.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.MetricRegistry;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;

final class HeartbeatDelayDetectorTest {
    private static final String METRIC_NAME = "etcd_server_heartbeat_send_failures_total";

    private final MetricRegistry metrics = new MetricRegistry();
    private final Counter lateHeartbeats =
            metrics.counter(METRIC_NAME, "Heartbeats that were late.");
    private final HeartbeatDelayDetector detector =
            new HeartbeatDelayDetector(Duration.ofMillis(100), lateHeartbeats);
    private long nowMillis = 5_000;

    @Test
    @Tag("ME-05")
    void heartbeatAfterMoreThanTwoIntervalsIsLate() throws IOException {
        sendHeartbeat(1);
        sendHeartbeat(2);
        advanceClock(200);
        sendHeartbeat(1);
        assertLateCount(0);
        advanceClock(1);
        sendHeartbeat(2);
        assertLateCount(1);
        advanceClock(200);
        sendHeartbeat(2);
        sendHeartbeat(1);
        assertLateCount(2);
    }

    @Test
    void leaderChangeResetsSendTimes() throws IOException {
        sendHeartbeat(1);
        advanceClock(10_000);
        detector.reset();
        sendHeartbeat(1);
        assertLateCount(0);
    }

    private void advanceClock(long deltaMillis) {
        nowMillis += deltaMillis;
    }

    private void sendHeartbeat(long to) {
        detector.onHeartbeatSent(to, Duration.ofMillis(nowMillis).toNanos());
    }

    private void assertLateCount(int count) throws IOException {
        StringBuilder text = new StringBuilder();
        metrics.writeText(text);
        assertEquals(
                METRIC_NAME + " " + count,
                text.toString().lines().toList().getLast(),
                text.toString());
    }
}
