package io.quorate.engine.node.runtime;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Something to be tried again with the next tick of raft's clock. Not at once: a member refuses
 * proposals for as long as much of its log is still to be applied, and to ask again at once would
 * keep it from applying. Any thread.
 */
public final class TickRetry {
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private final Runnable attempt;

    /**
     * @param attempt runs in the thread that ticks; may ask for the next tick again
     */
    public TickRetry(Runnable attempt) {
        this.attempt = attempt;
    }

    /** Asks for one more attempt, however often it is called before the next tick. */
    public void schedule() {
        scheduled.set(true);
    }

    /** A tick of raft's clock. */
    public void tick() {
        if (scheduled.compareAndSet(true, false)) {
            attempt.run();
        }
    }
}
