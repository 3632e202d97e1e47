package io.quorate.etcdctl.command.check;

import io.quorate.cli.terminal.Terminal;

import java.math.BigDecimal;
import java.math.RoundingMode;

/** A single-line progress bar on standard error. Thread-safe. */
final class ProgressBar {
    private static final int WIDTH = 60;

    private final Terminal terminal;
    private final long total;
    private final long startNanos = System.nanoTime();
    private long completedSteps;
    private int shownPermille = -1;

    /** Creates and draws a bar that is full after {@code total} steps. */
    ProgressBar(Terminal terminal, long total) {
        this.terminal = terminal;
        this.total = total;
        redraw();
    }

    /** Advances by one step, and redraws if the change is visible. */
    synchronized void step() {
        completedSteps++;
        redraw();
    }

    private void redraw() {
        int permille = (int) (completedSteps * 1000 / total);
        if (permille == shownPermille) return;
        shownPermille = permille;
        int filled = (int) (completedSteps * WIDTH / total);
        String arrowHead = filled == 0 || filled == WIDTH ? "" : ">";
        String bar =
                "-".repeat(Math.max(0, filled - arrowHead.length()))
                        + arrowHead
                        + "_".repeat(WIDTH - filled);
        terminal.printErr(
                "\r"
                        + completedSteps
                        + " / "
                        + total
                        + " ["
                        + bar
                        + "] "
                        + percent()
                        + "% "
                        + speed());
    }

    private String percent() {
        return BigDecimal.valueOf(completedSteps * 100)
                .divide(BigDecimal.valueOf(total), 2, RoundingMode.HALF_UP)
                .toPlainString();
    }

    private String speed() {
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        return completedSteps == 0 || seconds == 0
                ? "? p/s"
                : Math.round(completedSteps / seconds) + " p/s";
    }

    /** Ends the progress line. */
    synchronized void finish() {
        terminal.printErr("\n");
    }
}
