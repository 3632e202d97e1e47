package io.quorate.engine.node.apply;

import io.quorate.engine.state.StateMachine;

import java.util.concurrent.TimeUnit;

/**
 * Limits how long physical compaction waits for responses that are still being read from an older
 * revision. A stalled reader loses its revision after 15 to 30 seconds, and any reader after two
 * minutes. Confined to the apply thread.
 */
final class PinTimeout {
    /** How often a blocked compaction is retried. */
    static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /**
     * Socket buffers hide a reader's progress: Linux wakes a blocked writer only when a third of
     * the send buffer (up to 4 MiB by default) is free, which takes 14 seconds at 100 kB/s.
     */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(15);

    private static final long MAX_WAIT_NANOS = TimeUnit.MINUTES.toNanos(2);

    private final StateMachine state;
    private boolean waiting;
    private long deadline;
    private long nextIdleCheck;

    PinTimeout(StateMachine state) {
        this.state = state;
    }

    /** Returns whether compaction must wait, and revokes the pins whose time is up. */
    boolean isBlocked(long now) {
        if (!state.isCompactionBlocked()) {
            waiting = false;
            return false;
        }
        if (!waiting) {
            waiting = true;
            deadline = now + MAX_WAIT_NANOS;
            nextIdleCheck = now;
        }
        if (now - nextIdleCheck >= 0) {
            state.revokeBlockingPins(/* idleOnly= */ now - deadline < 0);
            nextIdleCheck = now + IDLE_NANOS;
        }
        return true;
    }
}
