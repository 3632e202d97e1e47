package io.quorate.benchmarks.report;

import io.quorate.benchmarks.timing.Sleep;

import java.io.PrintStream;
import java.util.Locale;

/**
 * A bar on the terminal that shows how much of the expected time is over; where there is no
 * terminal, a line for each part. Parts are begun by one thread.
 */
public final class ProgressDisplay implements AutoCloseable {
    private static final int WIDTH = 30;
    private static final long REPAINT_MILLIS = 500;

    private final PrintStream out;
    private final boolean interactive;
    private final double totalSeconds;
    private final double budgetSeconds;
    private final long startNanos = System.nanoTime();
    private double doneSeconds;
    private double stepSeconds;
    private long stepStartNanos = startNanos;
    private String text = "";
    private boolean closed;

    /**
     * @param totalSeconds what all parts are expected to take
     * @param budgetSeconds after which those that are left will be skipped
     */
    ProgressDisplay(
            PrintStream out, boolean interactive, double totalSeconds, double budgetSeconds) {
        this.budgetSeconds = budgetSeconds;
        this.out = out;
        this.interactive = interactive;
        this.totalSeconds = totalSeconds;
        if (interactive) Thread.ofVirtual().start(this::repaint);
    }

    /** On standard error, where it does not mix with the results. */
    public static ProgressDisplay of(double totalSeconds, double budgetSeconds) {
        boolean interactive = System.console() != null && System.console().isTerminal();
        return new ProgressDisplay(System.err, interactive, totalSeconds, budgetSeconds);
    }

    /** Ends the part before, and begins one that is expected to take so long. */
    public synchronized void startStep(double seconds, String text) {
        doneSeconds += stepSeconds;
        stepSeconds = seconds;
        stepStartNanos = System.nanoTime();
        this.text = text;
        if (interactive) paint();
        else out.println(line());
    }

    /** Parts that will not be begun. */
    public synchronized void skip(double seconds) {
        doneSeconds += seconds;
    }

    private void repaint() {
        while (paintUnlessClosed()) Sleep.millis(REPAINT_MILLIS);
    }

    private synchronized boolean paintUnlessClosed() {
        if (!closed) paint();
        return !closed;
    }

    private void paint() {
        // "Erase to the end of the line": the text before may have been longer.
        out.print("\r" + line() + "\u001b[K");
        out.flush();
    }

    /** The share that is over: a part that takes longer than expected stands still. */
    private double fractionDone(long now) {
        double stepElapsed = Math.min(stepSeconds, (now - stepStartNanos) / 1e9);
        return Math.clamp((doneSeconds + stepElapsed) / Math.max(totalSeconds, 1e-9), 0, 1);
    }

    private String line() {
        long now = System.nanoTime();
        double fraction = fractionDone(now);
        int filled = (int) (fraction * WIDTH);
        double elapsed = (now - startNanos) / 1e9;
        double remaining = totalSeconds - doneSeconds - (now - stepStartNanos) / 1e9;
        remaining = Math.max(0, Math.min(remaining, budgetSeconds - elapsed));
        return String.format(
                Locale.ROOT,
                "[%s%s] %3.0f %% %s, %s left: %s",
                "#".repeat(filled),
                "-".repeat(WIDTH - filled),
                fraction * 100,
                formatTime(elapsed),
                formatTime(remaining),
                text);
    }

    private static String formatTime(double seconds) {
        long rounded = Math.round(seconds);
        return String.format(Locale.ROOT, "%d:%02d", rounded / 60, rounded % 60);
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (interactive) out.print("\r\u001b[K");
    }
}
