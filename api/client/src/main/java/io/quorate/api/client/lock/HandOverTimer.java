package io.quorate.api.client.lock;

import static java.util.Objects.requireNonNull;

import org.jspecify.annotations.Nullable;

import java.time.Duration;

/**
 * Sends the release of a key by itself if its hand-over is slow. A hand-over also creates a key, so
 * it can wait behind other work, and a release must not. One timer serves a series of quick
 * hand-overs. Guarded by the queue's {@link Transitions}.
 */
final class HandOverTimer {
    private static final Duration WAIT = Duration.ofMillis(100);

    private final LockTable table;
    private final Transitions transitions;

    /** The key that the latest hand-over releases; null while the timer does not run. */
    private @Nullable LockKey latest;

    HandOverTimer(LockTable table, Transitions transitions) {
        this.table = table;
        this.transitions = transitions;
    }

    void onHandOver(LockKey held) {
        if (latest == null) transitions.after(WAIT, () -> onExpiry(held));
        latest = held;
    }

    private void onExpiry(LockKey timed) {
        LockKey held = requireNonNull(latest);
        latest = null;
        if (held.released.isDone()) return;
        if (held == timed) {
            held.onHandOverUnanswered();
            transitions.afterwards(() -> table.hastenRelease(held));
        } else {
            onHandOver(held);
        }
    }
}
