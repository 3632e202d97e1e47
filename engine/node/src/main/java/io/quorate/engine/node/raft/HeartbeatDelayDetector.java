package io.quorate.engine.node.raft;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.api.metrics.Counter;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Whether a leader's heartbeats leave in time (ME-05): one that leaves more than two intervals
 * after the last to the same member tells of a machine that is overloaded. Raft thread only.
 */
public final class HeartbeatDelayDetector {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    private final long intervalNanos;
    private final Counter lateHeartbeats;
    private final Map<Long, Long> lastSentNanos = new HashMap<>();

    public HeartbeatDelayDetector(Duration interval, Counter lateHeartbeats) {
        this.intervalNanos = interval.toNanos();
        this.lateHeartbeats = lateHeartbeats;
    }

    /** The leader is another one; only its own pace counts. */
    void reset() {
        lastSentNanos.clear();
    }

    void sent(long to, long now) {
        Long previous = lastSentNanos.put(to, now);
        long exceededNanos = previous == null ? 0 : now - previous - 2 * intervalNanos;
        if (exceededNanos <= 0) {
            return;
        }
        lateHeartbeats.increment();
        LOG.log(
                WARNING,
                "leader failed to send out heartbeat on time; took too long, leader is overloaded"
                        + " likely from slow disk",
                LogFields.of(
                        "to",
                        Long.toHexString(to),
                        "heartbeat-interval",
                        millis(intervalNanos),
                        "expected-duration",
                        millis(2 * intervalNanos),
                        "exceeded-duration",
                        millis(exceededNanos)));
    }

    private static String millis(long nanos) {
        return nanos / 1_000_000 + "ms";
    }
}
