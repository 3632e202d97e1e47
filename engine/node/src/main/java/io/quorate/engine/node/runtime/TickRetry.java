package io.quorate.engine.node.runtime;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Retries an action at the next Raft tick. A member rejects proposals while its apply backlog is
 * long, and retrying immediately would prevent it from draining that backlog. Thread-safe.
 */
public final class TickRetry {
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private final Runnable action;

    /**
     * Creates an idle retry.
     *
     * @param action runs on the ticker thread and may schedule another retry
     */
    public TickRetry(Runnable action) {
        this.action = action;
    }

    /** Schedules one attempt. Further calls before the next tick have no effect. */
    public void schedule() {
        scheduled.set(true);
    }

    /** Runs the attempt if it is scheduled. */
    public void tick() {
        if (scheduled.compareAndSet(true, false)) {
            action.run();
        }
    }
}
