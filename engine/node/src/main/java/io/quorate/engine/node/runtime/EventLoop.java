package io.quorate.engine.node.runtime;

/**
 * One of the loops of a replica, each of which owns a part of its state, cut into turns: its {@link
 * Workers} decide when a turn happens, and in which thread.
 */
public interface EventLoop {
    /**
     * Does what has come up, without waiting for more. Turns of one loop never overlap.
     *
     * @return false when this was the last one
     */
    boolean runOnce();

    /** Whether a turn would find something to do. */
    boolean hasWork();

    /**
     * Whom to tell, after the first turn, that there is work where there was none. Told by the
     * thread that brings it.
     */
    void setWakeup(Runnable wakeup);

    /**
     * Whether the next turn may happen in any thread that brings work: it does little and waits for
     * nobody. Asked between turns.
     */
    default boolean canRunInline() {
        return false;
    }
}
