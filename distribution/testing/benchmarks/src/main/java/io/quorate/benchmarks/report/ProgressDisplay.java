package io.quorate.benchmarks.report;

import io.quorate.benchmarks.timing.Sleep;

import java.io.PrintStream;
import java.util.Locale;

/**
 * Shows progress against the estimated total time: a progress bar on a terminal, otherwise one line
 * per step. Steps are started by a single thread.
 */
public final class ProgressDisplay implements AutoCloseable {
    private static final int BAR_WIDTH = 30;
    private static final long REPAINT_MILLIS = 500;

    private final PrintStream out;
    private final boolean interactive;
    private final double totalSeconds;
    private final double budgetSeconds;
    private final long startNanos = System.nanoTime();
    private double doneSeconds;
    private double stepSeconds;
    private long stepStartNanos = startNanos;
    private String stepDescription = "";
    private boolean closed;

    /**
     * Creates a progress display.
     *
     * @param totalSeconds the estimated duration of all steps
     * @param budgetSeconds the time budget, after which the remaining steps are skipped
     */
    ProgressDisplay(
            PrintStream out, boolean interactive, double totalSeconds, double budgetSeconds) {
        this.budgetSeconds = budgetSeconds;
        this.out = out;
        this.interactive = interactive;
        this.totalSeconds = totalSeconds;
        if (interactive) Thread.ofVirtual().start(this::repaintUntilClosed);
    }

    /** Creates a progress display on standard error, where it does not mix with the results. */
    public static ProgressDisplay onStandardError(double totalSeconds, double budgetSeconds) {
        boolean interactive = System.console() != null && System.console().isTerminal();
        return new ProgressDisplay(System.err, interactive, totalSeconds, budgetSeconds);
    }

    /** Finishes the previous step and starts one with the given estimated duration. */
    public synchronized void startStep(double seconds, String stepDescription) {
        doneSeconds += stepSeconds;
        stepSeconds = seconds;
        stepStartNanos = System.nanoTime();
        this.stepDescription = stepDescription;
        if (interactive) paint();
        else out.println(statusLine());
    }

    /** Accounts for steps that will not run. */
    public synchronized void skip(double seconds) {
        doneSeconds += seconds;
    }

    private void repaintUntilClosed() {
        while (paintUnlessClosed()) Sleep.millis(REPAINT_MILLIS);
    }

    private synchronized boolean paintUnlessClosed() {
        if (!closed) paint();
        return !closed;
    }

    private void paint() {
        // ANSI "erase to end of line", because the previous text may have been longer.
        out.print("\r" + statusLine() + "\u001b[K");
        out.flush();
    }

    /** Returns the completed fraction. It stops advancing while a step overruns its estimate. */
    private double fractionDone(long now) {
        double stepElapsed = Math.min(stepSeconds, (now - stepStartNanos) / 1e9);
        return Math.clamp((doneSeconds + stepElapsed) / Math.max(totalSeconds, 1e-9), 0, 1);
    }

    private String statusLine() {
        long now = System.nanoTime();
        double fraction = fractionDone(now);
        int filled = (int) (fraction * BAR_WIDTH);
        double elapsed = (now - startNanos) / 1e9;
        double remaining = totalSeconds - doneSeconds - (now - stepStartNanos) / 1e9;
        remaining = Math.max(0, Math.min(remaining, budgetSeconds - elapsed));
        return String.format(
                Locale.ROOT,
                "[%s%s] %3.0f %% %s, %s left: %s",
                "#".repeat(filled),
                "-".repeat(BAR_WIDTH - filled),
                fraction * 100,
                formatTime(elapsed),
                formatTime(remaining),
                stepDescription);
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
