package io.quorate.engine.backup.capture;

import java.io.IOException;

/** Runs one action at a time in the background, and reports its failure. */
final class BackgroundJob {
    private final Environment environment;
    private volatile boolean finished;
    private boolean started;

    interface Action {
        void run() throws IOException;
    }

    BackgroundJob(Environment environment) {
        this.environment = environment;
    }

    /** Starts an action. The job must not be {@linkplain #isBusy busy}. */
    void start(Action action) {
        finished = false;
        environment.background().execute(() -> run(action));
        started = true;
    }

    private void run(Action action) {
        try {
            action.run();
        } catch (Throwable t) {
            environment.onFailure().accept(t);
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
