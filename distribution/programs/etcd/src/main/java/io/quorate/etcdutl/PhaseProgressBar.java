package io.quorate.etcdutl;

import io.quorate.cli.terminal.Terminal;
import io.quorate.engine.backup.restore.ProgressListener;

import java.time.Duration;

/**
 * Shows a bar for each phase on standard error. On a terminal it is redrawn in place; otherwise a
 * line is printed every few seconds. Not thread-safe.
 */
final class PhaseProgressBar implements ProgressListener, AutoCloseable {
    private static final int WIDTH = 40;
    private static final Duration REDRAW_INTERVAL = Duration.ofMillis(100);
    private static final Duration LINE_INTERVAL = Duration.ofSeconds(2);

    private final Terminal terminal;
    private final boolean isInteractive;
    private String phase = "";
    private long lastDrawNanos;
    private boolean isLineOpen;

    PhaseProgressBar(Terminal terminal, boolean isInteractive) {
        this.terminal = terminal;
        this.isInteractive = isInteractive;
    }

    @Override
    public void onProgress(String currentPhase, double fraction) {
        long now = System.nanoTime();
        Duration interval = isInteractive ? REDRAW_INTERVAL : LINE_INTERVAL;
        if (!currentPhase.equals(phase)) endLine();
        else if (fraction < 1 && now - lastDrawNanos < interval.toNanos()) return;
        phase = currentPhase;
        lastDrawNanos = now;
        int filled = (int) (fraction * WIDTH);
        String bar = "=".repeat(filled) + " ".repeat(WIDTH - filled);
        String line = "%-22s [%s] %3d%%".formatted(phase, bar, (int) (fraction * 100));
        terminal.printErr(isInteractive ? "\r" + line : line + "\n");
        isLineOpen = isInteractive;
    }

    private void endLine() {
        if (isLineOpen) terminal.printErr("\n");
        isLineOpen = false;
    }

    /** Ends the line, so that a result or an error can follow. */
    @Override
    public void close() {
        endLine();
    }
}
