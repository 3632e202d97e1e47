package io.quorate.engine.backup.capture;

import java.io.IOException;

/** Runs one action at a time in the background, and reports its failure. */
final class BackgroundJob {
    private final CaptureContext context;
    private volatile boolean finished;
    private boolean started;

    interface Action {
        void run() throws IOException;
    }

    BackgroundJob(CaptureContext context) {
        this.context = context;
    }

    /** Starts an action. The job must not be {@linkplain #isBusy busy}. */
    void start(Action action) {
        finished = false;
        context.background().execute(() -> run(action));
        started = true;
    }

    private void run(Action action) {
        try {
            action.run();
        } catch (Throwable t) {
            context.onFailure().accept(t);
        } finally {
            finished = true;
        }
    }

    /**
     * Returns whether an action was started, and {@link #pollFinished} has not reported its end.
     */
    boolean isBusy() {
        return started;
    }

    /** Returns true once for each action that has ended, whether or not it succeeded. */
    boolean pollFinished() {
        if (!started || !finished) return false;
        started = false;
        return true;
    }
}
