package io.quorate.engine.simulator.cluster;

import io.quorate.engine.simulator.trace.EventTrace;

import java.util.PriorityQueue;

/**
 * What is going to happen, by simulated time; what is due at the same moment happens in the order
 * in which it was planned, so that a run depends on its seed alone.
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

    /** Simulated nanoseconds since the start. */
    long now() {
        return now;
    }

    /** Events so far. */
    long eventCount() {
        return eventCount;
    }

    /** Plans something for the world at large. */
    void schedule(long nanos, Action action) {
        scheduleAt(now + nanos, null, action);
    }

    /**
     * Plans something for one life of a member: it does not happen when the life is over, and waits
     * while it is paused.
     */
    void schedule(long nanos, NodeIncarnation incarnation, Action action) {
        scheduleAt(now + nanos, incarnation, action);
    }

    private void scheduleAt(long time, NodeIncarnation incarnation, Action action) {
        queue.add(new Event(time, nextSequence++, incarnation, action));
    }

    /** Lets the next thing happen. */
    void step() {
        Event event = queue.remove();
        now = Math.max(now, event.time);
        NodeIncarnation incarnation = event.incarnation;
        if (incarnation == null) {
            execute(event);
        } else if (incarnation.resumeTimeFor(event.action.source()) > now) {
            scheduleAt(incarnation.resumeTimeFor(event.action.source()), incarnation, event.action);
        } else if (!incarnation.hasCrashed()) {
            execute(event);
            incarnation.wake();
        }
    }

    private void execute(Event event) {
        eventCount++;
        trace.add(now, event.action);
        event.action.run();
    }

    /** Something that happens. Its text is made only when a trace is printed. */
    interface Action {
        void run();

        /** Whose it is, when it comes to a member from outside; 0 for what is its own. */
        default long source() {
            return 0;
        }

        @Override
        String toString();
    }

    private record Event(long time, long sequence, NodeIncarnation incarnation, Action action)
            implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            int byTime = Long.compare(time, other.time);
            return byTime != 0 ? byTime : Long.compare(sequence, other.sequence);
        }
    }
}
