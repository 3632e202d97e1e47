package io.quorate.engine.node.raft;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.api.metrics.Counter;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Detects heartbeats that are sent more than two intervals after the previous one to the same
 * member, which indicates an overloaded leader. Heartbeats do not wait for the disk. Confined to
 * the Raft thread.
 */
public final class HeartbeatDelayDetector {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    private final long intervalNanos;
    private final Counter lateHeartbeats;
    private final Map<Long, Long> lastSentNanos = new HashMap<>();

    public HeartbeatDelayDetector(Duration interval, Counter lateHeartbeats) {
        this.intervalNanos = interval.toNanos();
        this.lateHeartbeats = lateHeartbeats;
    }

    /** Clears the send times after a leader change. */
    void reset() {
        lastSentNanos.clear();
    }

    void onHeartbeatSent(long to, long now) {
        Long previous = lastSentNanos.put(to, now);
        long exceededNanos = previous == null ? 0 : now - previous - 2 * intervalNanos;
        if (exceededNanos <= 0) {
            return;
        }
        lateHeartbeats.increment();
        LOG.log(
                WARNING,
                "leader failed to send out heartbeat on time; took too long, leader is overloaded"
                        + " likely from a lack of CPU time",
                LogFields.of(
                        "to",
                        Long.toHexString(to),
                        "heartbeat-interval",
                        formatMillis(intervalNanos),
                        "expected-duration",
                        formatMillis(2 * intervalNanos),
                        "exceeded-duration",
                        formatMillis(exceededNanos)));
    }

    private static String formatMillis(long nanos) {
        return nanos / 1_000_000 + "ms";
    }
}
