package io.quorate.api.client.lock;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;

import io.grpc.Deadline;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.client.call.Futures;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** One caller's wait in a {@link LockQueue}. Thread-safe. */
final class LockWaiter {
    /** How long a caller that stops waiting still waits for the deletion of its key. */
    static final Duration WITHDRAWAL_WAIT = Duration.ofSeconds(1);

    /** Completes with the key that holds the lock, or with empty if the deadline has passed. */
    final CompletableFuture<Optional<LockKey>> turn = new CompletableFuture<>();

    /** The value of the key, if that is created for this waiter. */
    final ByteString value;

    /** Null for none. */
    private final @Nullable Deadline deadline;

    /** Runs once the waiter holds the lock, or is known to be behind a key. It does not block. */
    final @Nullable Runnable onQueued;

    // Written by the queue, under its monitor.
    volatile @Nullable LockQueue queue;
    volatile boolean isQueued;
    long ticket;
    @Nullable LockKey grantedKey;

    LockWaiter(ByteString value, @Nullable Deadline deadline, @Nullable Runnable onQueued) {
        this.value = value;
        this.deadline = deadline;
        this.onQueued = onQueued;
    }

    /** Returns whether the waiter takes the lock only if it is free. */
    boolean isExpired() {
        return deadline != null && deadline.isExpired();
    }

    /**
     * Blocks until the waiter holds the lock, or until its deadline.
     *
     * @param responseDeadline applies instead while it is unknown whether the lock is free
     * @throws RequestFailedException if the wait has failed; CANCELLED after an interrupt
     */
    Optional<LockKey> await(@Nullable Deadline responseDeadline) {
        boolean isDecided =
                Futures.awaitDone(turn, deadline)
                        || (!isQueued && Futures.awaitDone(turn, responseDeadline));
        return isDecided ? Futures.resultOf(turn) : Optional.empty();
    }

    /**
     * Leaves the queue, and releases the lock if it was granted.
     *
     * @return a future for the deletion of the key, if no other waiter needs it
     */
    CompletableFuture<?> leave() {
        return requireNonNull(queue).remove(this);
    }

    /** Leaves, and waits briefly, because the application may exit next. */
    void withdraw() {
        Futures.awaitUninterruptibly(leave(), WITHDRAWAL_WAIT);
    }
}
