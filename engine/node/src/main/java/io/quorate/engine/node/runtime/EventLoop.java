package io.quorate.engine.node.runtime;

/**
 * An event loop that owns part of a member's state. {@link Workers} decides when, and on which
 * thread, each iteration runs.
 */
public interface EventLoop {
    /**
     * Runs one iteration: processes the pending work without waiting for more. Iterations of one
     * loop never overlap.
     *
     * @return false if the loop has terminated
     */
    boolean runOnce();

    /** Returns whether work is pending. */
    boolean hasWork();

    /**
     * Registers a callback that the submitting thread invokes when the queue becomes non-empty.
     * Takes effect after the first iteration.
     */
    void setWakeup(Runnable wakeup);

    /**
     * Returns whether the next iteration may run on the thread that submits work, because it is
     * short and does not block. Called between iterations.
     */
    default boolean canRunInline() {
        return false;
    }

    /**
     * Returns whether an iteration may wait for minutes. The watchdog ignores such a loop, so it
     * needs its own stall detection.
     */
    default boolean mayBlock() {
        return false;
    }
}
