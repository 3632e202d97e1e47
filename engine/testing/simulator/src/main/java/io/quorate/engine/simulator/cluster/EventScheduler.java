package io.quorate.engine.simulator.cluster;

import io.quorate.engine.simulator.trace.EventTrace;

import org.jspecify.annotations.Nullable;

import java.util.PriorityQueue;

/**
 * A discrete-event scheduler with a simulated clock. Events with the same time run in the order in
 * which they were scheduled, so a run depends only on its seed.
 */
final class EventScheduler {
    private final PriorityQueue<Event> queue = new PriorityQueue<>();
    private final EventTrace trace;
    private long now;
    private long nextSequence;
    private long eventCount;

    EventScheduler(EventTrace trace) {
        this.trace = trace;
    }

    /** Returns the simulated time since the start, in nanoseconds. */
    long now() {
        return now;
    }

    /** Returns the number of events executed so far. */
    long eventCount() {
        return eventCount;
    }

    /** Schedules an event that belongs to no member. */
    void schedule(long delayNanos, Action action) {
        scheduleAt(now + delayNanos, null, action);
    }

    /** Schedules a task that belongs to no member. */
    void schedule(long delayNanos, String description, Runnable task) {
        schedule(delayNanos, new Task(description, task));
    }

    /** Adds a note to the trace. */
    void note(String text) {
        trace.addNote(now, text);
    }

    /**
     * Schedules an event for an incarnation. It is dropped if the incarnation has crashed, and
     * delayed while it is paused.
     */
    void schedule(long delayNanos, @Nullable NodeIncarnation incarnation, Action action) {
        scheduleAt(now + delayNanos, incarnation, action);
    }

    private void scheduleAt(long time, @Nullable NodeIncarnation incarnation, Action action) {
        queue.add(new Event(time, nextSequence++, incarnation, action));
    }

    /** Runs the next event. */
    void step() {
        Event event = queue.remove();
        now = Math.max(now, event.time);
        NodeIncarnation incarnation = event.incarnation;
        if (incarnation == null) {
            execute(event);
        } else if (incarnation.resumeTimeFor(event.action.sourceId()) > now) {
            scheduleAt(
                    incarnation.resumeTimeFor(event.action.sourceId()), incarnation, event.action);
        } else if (!incarnation.hasCrashed()) {
            execute(event);
            incarnation.scheduleReadyLoops();
        }
    }

    private void execute(Event event) {
        eventCount++;
        trace.add(now, event.action);
        event.action.run();
    }

    /** The action of an event. Its {@code toString} is called only when a trace is printed. */
    interface Action {
        void run();

        /**
         * Returns the ID of the peer or client that caused the event, or 0 if it is internal to the
         * member.
         */
        default long sourceId() {
            return 0;
        }

        @Override
        String toString();
    }

    private record Task(String description, Runnable task) implements Action {
        @Override
        public void run() {
            task.run();
        }

        @Override
        public String toString() {
            return description;
        }
    }

    private record Event(
            long time, long sequence, @Nullable NodeIncarnation incarnation, Action action)
            implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            int byTime = Long.compare(time, other.time);
            return byTime != 0 ? byTime : Long.compare(sequence, other.sequence);
        }
    }
}
