package io.quorate.engine.node.raft;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/**
 * Records when one traced proposal passes each point of the write path, as seen by the member that
 * proposes it. A proposal that is not traced has no timeline. Thread-safe.
 *
 * <pre>
 *   queue | replicate         | apply_queue | apply
 *         |   | fsync |
 * </pre>
 *
 * Either {@code replicate} or {@code fsync} may end first.
 */
public final class ProposalTimeline {
    /**
     * An interval on the timeline's clock.
     *
     * @param completed false if the proposal failed during this stage
     */
    public record Stage(String name, long startNanos, long endNanos, boolean completed) {}

    enum Point {
        CREATED,
        POSTED,
        SUBMITTED,
        APPENDED,
        DURABLE,
        COMMITTED,
        APPLYING,
        COMPLETED
    }

    private final LongSupplier nanoTime;
    private final Map<Point, Long> times = new EnumMap<>(Point.class);
    private boolean forwarded;

    /** Starts a timeline now, on a monotonic clock. */
    public ProposalTimeline(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        times.put(Point.CREATED, nanoTime.getAsLong());
    }

    /** Records the first time that a point is reached, unless the proposal has completed. */
    synchronized void mark(Point point) {
        if (!isCompleted() && !times.containsKey(point)) times.put(point, nanoTime.getAsLong());
    }

    synchronized void onSubmitted(boolean toRemoteLeader) {
        mark(Point.SUBMITTED);
        forwarded = toRemoteLeader;
    }

    /** Records that a new leader has overwritten the entry. It may be appended again. */
    synchronized void onTruncated() {
        if (isCompleted()) return;
        times.remove(Point.APPENDED);
        times.remove(Point.DURABLE);
    }

    synchronized boolean isCompleted() {
        return times.containsKey(Point.COMPLETED);
    }

    /** Returns whether the last submission was forwarded to another member. */
    public synchronized boolean isForwarded() {
        return forwarded;
    }

    /** Returns when the proposal was posted to the Raft loop; empty if it was rejected earlier. */
    public synchronized OptionalLong postedAt() {
        Long time = times.get(Point.POSTED);
        return time == null ? OptionalLong.empty() : OptionalLong.of(time);
    }

    /** Returns whether the entry has reached this member's state machine. */
    public synchronized boolean isApplied() {
        return times.containsKey(Point.APPLYING);
    }

    /** Ends the timeline, unless the proposal has completed, and returns the stages it entered. */
    public synchronized List<Stage> finish() {
        mark(Point.COMPLETED);
        List<Stage> stages = new ArrayList<>();
        addStage(stages, "queue", Point.CREATED, Point.SUBMITTED);
        addStage(stages, "replicate", Point.SUBMITTED, Point.COMMITTED);
        addStage(stages, "fsync", Point.APPENDED, Point.DURABLE);
        Long durable = times.get(Point.DURABLE);
        Long committed = times.get(Point.COMMITTED);
        if (durable != null && committed != null) {
            Point later = durable - committed > 0 ? Point.DURABLE : Point.COMMITTED;
            addStage(stages, "apply_queue", later, Point.APPLYING);
        }
        addStage(stages, "apply", Point.APPLYING, Point.COMPLETED);
        return stages;
    }

    private void addStage(List<Stage> stages, String name, Point from, Point to) {
        Long start = times.get(from);
        Long end = times.getOrDefault(to, times.get(Point.COMPLETED));
        if (start != null && end != null) {
            stages.add(new Stage(name, start, end, times.containsKey(to)));
        }
    }
}
