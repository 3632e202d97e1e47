package io.quorate.engine.node.runtime;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Messages from many threads to one reader. A post is one compare-and-set, and wakes the reader
 * only when the box was empty; the reader takes everything at once, oldest first. That is what
 * makes batches: whatever was posted while the reader was busy comes out together.
 */
public final class Mailbox<T> {
    private final AtomicReference<Link<T>> newest = new AtomicReference<>();
    private volatile Runnable wakeup = () -> {};

    /** Called by the thread that posts into the empty box. */
    public void setWakeup(Runnable wakeup) {
        this.wakeup = wakeup;
    }

    public void post(T message) {
        Link<T> link = new Link<>(message);
        Link<T> previous;
        do {
            previous = newest.get();
            link.next = previous;
        } while (!newest.compareAndSet(previous, link));
        if (previous == null) {
            wakeup.run();
        }
    }

    public boolean isEmpty() {
        return newest.get() == null;
    }

    /** Appends everything posted; false when there was nothing. */
    public boolean drainTo(Deque<T> target) {
        Link<T> link = newest.getAndSet(null);
        if (link == null) {
            return false;
        }
        Deque<T> reversed = new ArrayDeque<>();
        for (; link != null; link = link.next) {
            reversed.push(link.message);
        }
        target.addAll(reversed);
        return true;
    }

    private static final class Link<T> {
        private final T message;
        private Link<T> next;

        private Link(T message) {
            this.message = message;
        }
    }
}
