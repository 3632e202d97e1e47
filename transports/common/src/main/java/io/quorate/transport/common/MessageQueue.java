package io.quorate.transport.common;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The send queue for one peer, bounded in messages and bytes. Thread-safe, for many producers and
 * one consumer. The lock is held only briefly.
 */
public final class MessageQueue {
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition notEmpty = lock.newCondition();
    private final Deque<byte[]> messages = new ArrayDeque<>();
    private final long maxBytes;
    private final int maxMessages;
    private long queuedBytes;
    private boolean accepting = true;
    private boolean closed;
    private boolean wakeupRequested;

    public MessageQueue(long maxBytes, int maxMessages) {
        this.maxBytes = maxBytes;
        this.maxMessages = maxMessages;
    }

    /** Adds a message. Returns false if the queue is full, suspended or closed. */
    public boolean offer(byte[] message) {
        lock.lock();
        try {
            boolean full =
                    messages.size() >= maxMessages
                            || queuedBytes + message.length > maxBytes && !messages.isEmpty();
            if (!accepting || full) return false;
            messages.add(message);
            queuedBytes += message.length;
            notEmpty.signal();
            return true;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Moves all messages to {@code target}, waiting up to {@code timeoutNanos} if there are none.
     *
     * @return false if the queue is closed
     */
    public boolean drainTo(List<byte[]> target, long timeoutNanos) throws InterruptedException {
        lock.lock();
        try {
            awaitMessage(timeoutNanos);
            target.addAll(messages);
            messages.clear();
            queuedBytes = 0;
            return !closed;
        } finally {
            lock.unlock();
        }
    }

    /** Waits up to {@code timeoutNanos} for a message, a {@link #wakeup}, or the queue to close. */
    public void awaitMessage(long timeoutNanos) throws InterruptedException {
        lock.lock();
        try {
            long remainingNanos = timeoutNanos;
            while (messages.isEmpty() && !closed && !wakeupRequested && remainingNanos > 0) {
                remainingNanos = notEmpty.awaitNanos(remainingNanos);
            }
            wakeupRequested = false;
        } finally {
            lock.unlock();
        }
    }

    /** Makes the current or the next wait for a message return early. */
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

    /**
     * Discards the queued messages and rejects new ones until {@link #resume}. Returns the number
     * discarded.
     */
    public int suspend() {
        lock.lock();
        try {
            accepting = false;
            int droppedCount = messages.size();
            messages.clear();
            queuedBytes = 0;
            return droppedCount;
        } finally {
            lock.unlock();
        }
    }

    public void resume() {
        lock.lock();
        try {
            accepting = !closed;
        } finally {
            lock.unlock();
        }
    }

    /** Closes the queue permanently and wakes all waiting threads. */
    public void close() {
        lock.lock();
        try {
            accepting = false;
            closed = true;
            messages.clear();
            queuedBytes = 0;
            notEmpty.signalAll();
        } finally {
            lock.unlock();
        }
    }
}
