package io.quorate.engine.node.apply;

import io.quorate.engine.state.StateWriter;

import java.util.concurrent.TimeUnit;

/**
 * Limits how long physical compaction waits for responses and watches that still read an older
 * revision. A stalled reader loses its revision after 15 to 30 seconds, and any reader after two
 * minutes, or after ten seconds if the member is short of space. Confined to the apply thread.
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

    /** Not zero, because a large deletion and a compaction are how a full member recovers. */
    private static final long MAX_URGENT_WAIT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final StateWriter state;
    private boolean waiting;
    private long waitStart;

    /** Changes without the end of a wait if a snapshot replaces the blocked compaction. */
    private long oldestRevision;

    private long nextIdleCheck;

    PinTimeout(StateWriter state) {
        this.state = state;
    }

    /** Returns the last result of {@link #isBlocked}. */
    boolean isWaiting() {
        return waiting;
    }

    /**
     * Returns whether compaction must wait, and revokes the pins whose time is up.
     *
     * @param urgent whether the member is short of space
     */
    boolean isBlocked(long now, boolean urgent) {
        if (!state.isCompactionBlocked()) {
            waiting = false;
            return false;
        }
        if (!waiting || oldestRevision != state.kv().pins().oldestRevision()) {
            waiting = true;
            oldestRevision = state.kv().pins().oldestRevision();
            waitStart = now;
            nextIdleCheck = now;
        }
        if (now - waitStart >= (urgent ? MAX_URGENT_WAIT_NANOS : MAX_WAIT_NANOS)) {
            state.revokeBlockingPins(/* idleOnly= */ false);
        } else if (now - nextIdleCheck >= 0) {
            state.revokeBlockingPins(/* idleOnly= */ true);
            nextIdleCheck = now + IDLE_NANOS;
        }
        return true;
    }
}
