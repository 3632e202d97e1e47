package io.quorate.etcdctl.command.check;

import io.quorate.cli.terminal.Terminal;

import java.math.BigDecimal;
import java.math.RoundingMode;

/** A single-line progress bar on standard error. Thread-safe. */
final class ProgressBar {
    private static final int WIDTH = 60;

    private final Terminal terminal;
    private final long totalSteps;
    private final long startNanos = System.nanoTime();
    private long completedSteps;
    private int shownPermille = -1;

    /** Creates and draws a bar that is full after {@code totalSteps} steps. */
    ProgressBar(Terminal terminal, long totalSteps) {
        this.terminal = terminal;
        this.totalSteps = totalSteps;
        redraw();
    }

    /** Advances by one step, and redraws if the change is visible. */
    synchronized void step() {
        completedSteps++;
        redraw();
    }

    private void redraw() {
        int permille = (int) (completedSteps * 1000 / totalSteps);
        if (permille == shownPermille) return;
        shownPermille = permille;
        int filledWidth = (int) (completedSteps * WIDTH / totalSteps);
        String arrowHead = filledWidth == 0 || filledWidth == WIDTH ? "" : ">";
        String bar =
                "-".repeat(Math.max(0, filledWidth - arrowHead.length()))
                        + arrowHead
                        + "_".repeat(WIDTH - filledWidth);
        terminal.printErr(
                "\r"
                        + completedSteps
                        + " / "
                        + totalSteps
                        + " ["
                        + bar
                        + "] "
                        + formatPercent()
                        + "% "
                        + formatRate());
    }

    private String formatPercent() {
        return BigDecimal.valueOf(completedSteps * 100)
                .divide(BigDecimal.valueOf(totalSteps), 2, RoundingMode.HALF_UP)
                .toPlainString();
    }

    private String formatRate() {
        double elapsedSeconds = (System.nanoTime() - startNanos) / 1e9;
        return completedSteps == 0 || elapsedSeconds == 0
                ? "? p/s"
                : Math.round(completedSteps / elapsedSeconds) + " p/s";
    }

    /** Ends the progress line. */
    synchronized void finish() {
        terminal.printErr("\n");
    }
}
