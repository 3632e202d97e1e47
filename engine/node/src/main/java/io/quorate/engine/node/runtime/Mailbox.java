package io.quorate.engine.node.runtime;

import org.jspecify.annotations.Nullable;

import java.util.Deque;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A lock-free multi-producer, single-consumer queue. Posting takes one compare-and-set and wakes
 * the consumer only if the mailbox was empty. The consumer drains all messages at once, oldest
 * first, so messages posted while it is busy form a batch.
 */
public final class Mailbox<T> {
    private final AtomicReference<Link<T>> newestLink = new AtomicReference<>();
    private volatile Runnable wakeup = () -> {};

    /** Registers the callback that a producer invokes when it posts to an empty mailbox. */
    public void setWakeup(Runnable wakeup) {
        this.wakeup = wakeup;
    }

    public void post(T message) {
        Link<T> link = new Link<>(message);
        Link<T> previous;
        do {
            previous = newestLink.get();
            link.next = previous;
        } while (!newestLink.compareAndSet(previous, link));
        if (previous == null) {
            wakeup.run();
        }
    }

    public boolean isEmpty() {
        return newestLink.get() == null;
    }

    /** Appends all posted messages to {@code target}. Returns false if there were none. */
    public boolean drainTo(Deque<T> target) {
        Link<T> link = newestLink.getAndSet(null);
        if (link == null) {
            return false;
        }
        // Reverses the list in place. No producer accesses a link after it has been posted.
        Link<T> oldest = null;
        while (link != null) {
            Link<T> older = link.next;
            link.next = oldest;
            oldest = link;
            link = older;
        }
        for (; oldest != null; oldest = oldest.next) target.add(oldest.message);
        return true;
    }

    private static final class Link<T> {
        private final T message;
        private @Nullable Link<T> next;

        private Link(T message) {
            this.message = message;
        }
    }
}
