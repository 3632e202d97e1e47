package io.quorate.api.client.lock;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedSet;

/** The waiters of a {@link LockQueue}, oldest first. Guarded by the queue's {@link Transitions}. */
final class QueueWaiters {
    private final LockTable table;
    private final Transitions transitions;
    private final SequencedSet<LockWaiter> waiters = new LinkedHashSet<>();
    private long lastTicket;

    QueueWaiters(LockTable table, Transitions transitions) {
        this.table = table;
        this.transitions = transitions;
    }

    boolean isEmpty() {
        return waiters.isEmpty();
    }

    LockWaiter first() {
        return waiters.getFirst();
    }

    /** Returns the number of waiters that have ever arrived. */
    long lastTicket() {
        return lastTicket;
    }

    void add(LockWaiter waiter) {
        waiter.ticket = ++lastTicket;
        waiters.add(waiter);
    }

    void remove(LockWaiter waiter) {
        if (waiters.remove(waiter)) table.onWaiterRemoved();
    }

    /** Gives the lock to the first waiter. */
    void grant(LockKey key) {
        LockWaiter first = first();
        first.grantedKey = key;
        if (!first.isQueued && first.onQueued != null) transitions.afterwards(first.onQueued);
        finish(first, () -> first.turn.complete(Optional.of(key)));
    }

    /** Tells the latest waiters that they are behind a key. */
    void markQueued() {
        List<LockWaiter> latest = new ArrayList<>();
        for (LockWaiter waiter : waiters.reversed()) {
            if (waiter.isQueued) break;
            latest.add(waiter);
        }
        for (LockWaiter waiter : latest) {
            // Set first, so that a waiter whose deadline passes now sees either it or the refusal.
            waiter.isQueued = true;
            if (waiter.isExpired()) refuse(waiter);
            else if (waiter.onQueued != null) transitions.afterwards(waiter.onQueued);
        }
    }

    /** Refuses the first waiters, up to a ticket, while their deadlines have passed. */
    void refuseExpired(long maxTicket) {
        while (!isEmpty() && first().ticket <= maxTicket && first().isExpired()) refuse(first());
    }

    private void refuse(LockWaiter waiter) {
        finish(waiter, () -> waiter.turn.complete(Optional.empty()));
    }

    void failFirst(Throwable reason) {
        LockWaiter first = first();
        finish(first, () -> first.turn.completeExceptionally(reason));
    }

    void failAll(Throwable reason) {
        while (!isEmpty()) failFirst(reason);
    }

    private void finish(LockWaiter waiter, Runnable wakeUp) {
        remove(waiter);
        transitions.afterwards(wakeUp);
    }
}
