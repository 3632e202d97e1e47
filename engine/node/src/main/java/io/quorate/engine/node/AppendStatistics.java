package io.quorate.engine.node;

import io.quorate.engine.raft.Message;
import io.quorate.engine.raft.MessageType;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The messages by which a leader extends the logs of the others, counted as etcd's v2 API tells
 * them (VM-12, VM-13). Any thread.
 */
public final class AppendStatistics {
    private static final double NANOS_A_MILLI = TimeUnit.MILLISECONDS.toNanos(1);
    private static final double NANOS_A_SECOND = TimeUnit.SECONDS.toNanos(1);

    private final LongSupplier nanoTime;
    private final Flow sent;
    private final Flow received;
    private final Map<Long, Follower> followers = new ConcurrentHashMap<>();

    AppendStatistics(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.sent = new Flow(nanoTime);
        this.received = new Flow(nanoTime);
    }

    void sent(Message message, int bytes) {
        if (message.type() == MessageType.APP) {
            sent.add(bytes);
            if (message.isCommitNotice()) return;
            long last = message.index() + message.entries().size();
            follower(message.to()).sent(last, nanoTime.getAsLong());
        }
    }

    void received(Message message, int bytes) {
        switch (message.type()) {
            case APP -> received.add(bytes);
            case APP_RESP -> {
                if (!message.reject()) {
                    follower(message.from()).answered(message.index(), nanoTime.getAsLong());
                }
            }
            default -> {}
        }
    }

    void failed(long follower) {
        follower(follower).failed();
    }

    private Follower follower(long id) {
        return followers.computeIfAbsent(id, key -> new Follower());
    }

    /** What this member has sent as a leader. */
    public Rate sent() {
        return sent.rate();
    }

    /** What this member has received as a follower. */
    public Rate received() {
        return received.rate();
    }

    /** How another member has answered. */
    public Answers answers(long member) {
        return follower(member).answers();
    }

    /**
     * Messages in one direction.
     *
     * @param count since the start
     * @param perSecond of late; 0 when there was none for a second
     * @param bytesPerSecond likewise
     */
    public record Rate(long count, double perSecond, double bytesPerSecond) {}

    /**
     * Messages to one member. Times are milliseconds from a message to its answer, and 0 before the
     * first.
     *
     * @param failures messages that did not get through
     * @param successes messages that were answered
     */
    public record Answers(
            double current,
            double average,
            double standardDeviation,
            double minimum,
            double maximum,
            long failures,
            long successes) {}

    /** The last messages in one direction. */
    private static final class Flow {
        private static final int KEPT = 200;

        private final LongSupplier nanoTime;
        private final Deque<Sample> last = new ArrayDeque<>(KEPT);
        private long count;
        private long bytes;

        private record Sample(long time, int bytes) {}

        Flow(LongSupplier nanoTime) {
            this.nanoTime = nanoTime;
        }

        synchronized void add(int size) {
            count++;
            bytes += size;
            last.add(new Sample(nanoTime.getAsLong(), size));
            if (last.size() > KEPT) {
                bytes -= last.remove().bytes;
            }
        }

        synchronized Rate rate() {
            boolean quiet =
                    last.isEmpty() || nanoTime.getAsLong() - last.getLast().time > NANOS_A_SECOND;
            long nanos = quiet ? 0 : last.getLast().time - last.getFirst().time;
            if (nanos == 0) {
                return new Rate(count, 0, 0);
            }
            double seconds = nanos / NANOS_A_SECOND;
            return new Rate(count, last.size() / seconds, bytes / seconds);
        }
    }

    /** One message at a time is timed; those that are sent meanwhile are only counted. */
    private static final class Follower {
        private boolean timed;
        private long timedIndex;
        private long timedSince;
        private double current;
        private double sum;
        private double sumOfSquares;
        private double minimum = Double.MAX_VALUE;
        private double maximum;
        private long times;
        private long failures;
        private long successes;

        synchronized void sent(long index, long now) {
            if (!timed) {
                timed = true;
                timedIndex = index;
                timedSince = now;
            }
        }

        synchronized void answered(long index, long now) {
            successes++;
            if (timed && index >= timedIndex) {
                timed = false;
                times++;
                current = (now - timedSince) / NANOS_A_MILLI;
                sum += current;
                sumOfSquares += current * current;
                minimum = Math.min(minimum, current);
                maximum = Math.max(maximum, current);
            }
        }

        synchronized void failed() {
            failures++;
            timed = false;
        }

        synchronized Answers answers() {
            if (times == 0) {
                return new Answers(0, 0, 0, 0, 0, failures, successes);
            }
            double average = sum / times;
            double variance = Math.max(0, sumOfSquares / times - average * average);
            return new Answers(
                    current, average, Math.sqrt(variance), minimum, maximum, failures, successes);
        }
    }
}
