package io.quorate.engine.simulator.trace;

/** Keeps the most recent events for failure reports, and a digest of the times of all events. */
public final class EventTrace {
    private static final int CAPACITY = 4000;

    private final long[] times = new long[CAPACITY];
    private final Object[] events = new Object[CAPACITY];
    private final StringBuilder notes = new StringBuilder();
    private long count;
    private long digest;

    public void add(long now, Object event) {
        int slot = (int) (count++ % CAPACITY);
        times[slot] = now;
        events[slot] = event;
        digest = digest * 31 + now;
    }

    /** Adds a rare event that explains the run, and is therefore never discarded. */
    public void addNote(long now, String text) {
        add(now, text);
        notes.append(now / 1_000_000).append(" ms  ").append(text).append('\n');
    }

    /** Returns one line for each note, oldest first. */
    public String formatNotes() {
        return notes.toString();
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
