package io.quorate.engine.node.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.MetricRegistry;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;

@Tag("ME-05")
final class HeartbeatDelayDetectorTest {
    private static final String METRIC_NAME = "etcd_server_heartbeat_send_failures_total";

    private final MetricRegistry metrics = new MetricRegistry();
    private final Counter lateHeartbeats =
            metrics.counter(METRIC_NAME, "Heartbeats that were late.");
    private final HeartbeatDelayDetector detector =
            new HeartbeatDelayDetector(Duration.ofMillis(100), lateHeartbeats);
    private long millis = 5_000;

    @Test
    void heartbeatAfterMoreThanTwoIntervalsIsLate() throws IOException {
        send(1);
        send(2);
        advanceClock(200);
        send(1);
        assertLate(0);
        advanceClock(1);
        send(2);
        assertLate(1);
        advanceClock(200);
        send(2);
        send(1);
        assertLate(2);
    }

    @Test
    void leaderChangeResetsSendTimes() throws IOException {
        send(1);
        advanceClock(10_000);
        detector.reset();
        send(1);
        assertLate(0);
    }

    private void advanceClock(long deltaMillis) {
        millis += deltaMillis;
    }

    private void send(long to) {
        detector.onHeartbeatSent(to, Duration.ofMillis(millis).toNanos());
    }

    private void assertLate(int count) throws IOException {
        StringBuilder text = new StringBuilder();
        metrics.writeText(text);
        assertEquals(
                METRIC_NAME + " " + count,
                text.toString().lines().toList().getLast(),
                text.toString());
    }
}
