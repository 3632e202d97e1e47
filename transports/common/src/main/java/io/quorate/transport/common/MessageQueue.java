package io.quorate.transport.common;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The messages that wait for one peer, bounded in number and bytes. Many threads offer, one takes.
 * The lock is held for a few instructions only.
 */
public final class MessageQueue {
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition notEmpty = lock.newCondition();
    private final Deque<byte[]> messages = new ArrayDeque<>();
    private final long maxBytes;
    private final int maxMessages;
    private long bytes;
    private boolean open = true;
    private boolean closed;
    private boolean wakeupRequested;

    public MessageQueue(long maxBytes, int maxMessages) {
        this.maxBytes = maxBytes;
        this.maxMessages = maxMessages;
    }

    /** False when the message was not taken: the queue is full or shut. */
    public boolean offer(byte[] message) {
        lock.lock();
        try {
            boolean full =
                    messages.size() >= maxMessages
                            || bytes + message.length > maxBytes && !messages.isEmpty();
            if (!open || full) return false;
            messages.add(message);
            bytes += message.length;
            notEmpty.signal();
            return true;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Moves all messages to {@code target}; waits up to {@code nanos} for one when there is none.
     *
     * @return false when the queue has ended
     */
    public boolean drainTo(List<byte[]> target, long nanos) throws InterruptedException {
        lock.lock();
        try {
            await(nanos);
            target.addAll(messages);
            messages.clear();
            bytes = 0;
            return !closed;
        } finally {
            lock.unlock();
        }
    }

    /** Waits up to {@code nanos} for a message, the end or a {@link #wakeup}. */
    public void await(long nanos) throws InterruptedException {
        lock.lock();
        try {
            long remaining = nanos;
            while (messages.isEmpty() && !closed && !wakeupRequested && remaining > 0) {
                remaining = notEmpty.awaitNanos(remaining);
            }
            wakeupRequested = false;
        } finally {
            lock.unlock();
        }
    }

    /** Ends the present or the next wait for a message. */
    public void wakeup() {
        lock.lock();
        try {
            wakeupRequested = true;
            notEmpty.signal();
        } finally {
            lock.unlock();
        }
    }

    public boolean isEmpty() {
        lock.lock();
        try {
            return messages.isEmpty();
        } finally {
            lock.unlock();
        }
    }

    /** Takes no more until {@link #resume}; returns how many messages were thrown away. */
    public int suspend() {
        lock.lock();
        try {
            open = false;
            int dropped = messages.size();
            messages.clear();
            bytes = 0;
            return dropped;
        } finally {
            lock.unlock();
        }
    }

    public void resume() {
        lock.lock();
        try {
            open = !closed;
        } finally {
            lock.unlock();
        }
    }

    /** Shuts for good and wakes the threads that wait. */
    public void close() {
        lock.lock();
        try {
            open = false;
            closed = true;
            messages.clear();
            bytes = 0;
            notEmpty.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Waits so long, or until the end; false when the queue has ended. */
    public boolean sleep(long nanos) throws InterruptedException {
        lock.lock();
        try {
            long deadline = System.nanoTime() + nanos;
            for (long remaining = nanos;
                    !closed && remaining > 0;
                    remaining = deadline - System.nanoTime()) {
                notEmpty.await(remaining, TimeUnit.NANOSECONDS);
            }
            return !closed;
        } finally {
            lock.unlock();
        }
    }
}
