package io.quorate.engine.node.metrics;

import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Statistics of append messages, for the {@code /v2/stats} endpoints. Thread-safe. */
public final class AppendStatistics {
    private static final double NANOS_PER_MILLI = TimeUnit.MILLISECONDS.toNanos(1);
    private static final double NANOS_PER_SECOND = TimeUnit.SECONDS.toNanos(1);

    /** Bounds {@link #followers}, because a message can name any sender. */
    private static final int MAX_FOLLOWERS = 256;

    private final LongSupplier nanoTime;
    private final RateWindow sentWindow;
    private final RateWindow receivedWindow;
    private final Map<Long, LatencyTracker> followers = new ConcurrentHashMap<>();

    public AppendStatistics(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.sentWindow = new RateWindow(nanoTime);
        this.receivedWindow = new RateWindow(nanoTime);
    }

    public void sent(Message message, int bytes) {
        if (message.type() == MessageType.APP) {
            sentWindow.add(bytes);
            if (message.isCommitNotice()) return;
            long lastIndex = message.index() + message.entries().size();
            trackerFor(message.to()).sent(lastIndex, nanoTime.getAsLong());
        }
    }

    public void received(Message message, int bytes) {
        switch (message.type()) {
            case APP -> receivedWindow.add(bytes);
            case APP_RESP -> {
                if (!message.reject()) {
                    trackerFor(message.from())
                            .recordAcknowledged(message.index(), nanoTime.getAsLong());
                }
            }
            default -> {}
        }
    }

    public void recordFailure(long followerId) {
        trackerFor(followerId).recordFailure();
    }

    private LatencyTracker trackerFor(long followerId) {
        if (followers.size() > MAX_FOLLOWERS) followers.clear();
        return followers.computeIfAbsent(followerId, key -> new LatencyTracker());
    }

    /** Returns the rate of append messages sent as leader. */
    public Rate sent() {
        return sentWindow.rate();
    }

    /** Returns the rate of append messages received as follower. */
    public Rate received() {
        return receivedWindow.rate();
    }

    /** Returns the latency and counts of append messages to one member. */
    public FollowerStats followerStats(long memberId) {
        return trackerFor(memberId).followerStats();
    }

    /**
     * The traffic in one direction.
     *
     * @param count messages since the member started
     * @param perSecond recent messages per second; 0 after one idle second
     * @param bytesPerSecond recent bytes per second; 0 after one idle second
     */
    public record Rate(long count, double perSecond, double bytesPerSecond) {}

    /**
     * Statistics for one follower. Latencies are round-trip times in milliseconds, and 0 before the
     * first sample.
     *
     * @param failures messages that could not be delivered
     * @param successes messages that were acknowledged
     */
    public record FollowerStats(
            double current,
            double average,
            double standardDeviation,
            double minimum,
            double maximum,
            long failures,
            long successes) {}

    /** A sliding window over the most recent messages in one direction. */
    private static final class RateWindow {
        private static final int MAX_SAMPLES = 200;

        private final LongSupplier nanoTime;
        private final Deque<Sample> samples = new ArrayDeque<>(MAX_SAMPLES);
        private long count;
        private long bytes;

        private record Sample(long time, int bytes) {}

        RateWindow(LongSupplier nanoTime) {
            this.nanoTime = nanoTime;
        }

        synchronized void add(int size) {
            count++;
            bytes += size;
            samples.add(new Sample(nanoTime.getAsLong(), size));
            if (samples.size() > MAX_SAMPLES) {
                bytes -= samples.remove().bytes;
            }
        }

        synchronized Rate rate() {
            boolean idle =
                    samples.isEmpty()
                            || nanoTime.getAsLong() - samples.getLast().time > NANOS_PER_SECOND;
            long nanos = idle ? 0 : samples.getLast().time - samples.getFirst().time;
            if (nanos == 0) {
                return new Rate(count, 0, 0);
            }
            double seconds = nanos / NANOS_PER_SECOND;
            return new Rate(count, samples.size() / seconds, bytes / seconds);
        }
    }

    /**
     * Samples the latency of one message at a time; messages sent in the meantime are only counted.
     */
    private static final class LatencyTracker {
        private boolean sampling;
        private long sampledIndex;
        private long sampleStartNanos;
        private double current;
        private double sum;
        private double sumOfSquares;
        private double minimum = Double.MAX_VALUE;
        private double maximum;
        private long sampleCount;
        private long failures;
        private long successes;

        synchronized void sent(long index, long now) {
            if (!sampling) {
                sampling = true;
                sampledIndex = index;
                sampleStartNanos = now;
            }
        }

        synchronized void recordAcknowledged(long index, long now) {
            successes++;
            if (sampling && index >= sampledIndex) {
                sampling = false;
                sampleCount++;
                current = (now - sampleStartNanos) / NANOS_PER_MILLI;
                sum += current;
                sumOfSquares += current * current;
                minimum = Math.min(minimum, current);
                maximum = Math.max(maximum, current);
            }
        }

        synchronized void recordFailure() {
            failures++;
            sampling = false;
        }

        synchronized FollowerStats followerStats() {
            if (sampleCount == 0) {
                return new FollowerStats(0, 0, 0, 0, 0, failures, successes);
            }
            double average = sum / sampleCount;
            double variance = Math.max(0, sumOfSquares / sampleCount - average * average);
            return new FollowerStats(
                    current, average, Math.sqrt(variance), minimum, maximum, failures, successes);
        }
    }
}
