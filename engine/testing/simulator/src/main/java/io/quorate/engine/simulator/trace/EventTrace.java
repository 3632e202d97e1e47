package io.quorate.engine.simulator.trace;

/** Keeps the most recent events for failure reports, and a digest of the times of all events. */
public final class EventTrace {
    private static final int CAPACITY = 4000;

    private final long[] times = new long[CAPACITY];
    private final Object[] events = new Object[CAPACITY];
    private long count;
    private long digest;

    public void add(long now, Object event) {
        int slot = (int) (count++ % CAPACITY);
        times[slot] = now;
        events[slot] = event;
        digest = digest * 31 + now;
    }

    /**
     * Returns the digest. It almost certainly differs between runs that differ in the time of any
     * event.
     */
    public long digest() {
        return digest;
    }

    /** Returns one line for each of the most recent events, oldest first. */
    public String formatRecent(int maxLines) {
        StringBuilder text = new StringBuilder();
        for (long i = Math.max(0, count - Math.min(maxLines, CAPACITY)); i < count; i++) {
            int slot = (int) (i % CAPACITY);
            text.append("%12.6f  %s%n".formatted(times[slot] / 1e9, events[slot]));
        }
        return text.toString();
    }
}
