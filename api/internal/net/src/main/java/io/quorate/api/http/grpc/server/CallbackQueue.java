package io.quorate.api.http.grpc.server;

import io.quorate.api.common.FairYield;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;

/**
 * The pending callbacks of a {@link HandlerCall} or an {@link InProcessCall}. They run one at a
 * time: first the signals, then the requested messages, then the end. The ready callback takes
 * turns with the messages, so that neither can starve the other. Thread-safe. No callback runs
 * under the monitor, and none may throw.
 */
final class CallbackQueue {
    private static final int CALLBACKS_PER_YIELD = 256;

    private record Message(Runnable delivery, int bytes) {}

    private final int capacityBytes;
    private final Runnable onWritable;

    // Guarded by this.
    private final Queue<Runnable> signals = new ArrayDeque<>(2);
    private final Queue<Message> messages = new ArrayDeque<>(2);
    private @Nullable Runnable ready;
    private @Nullable Runnable end;
    private @Nullable Executor executor;
    private long demand;
    private long queuedBytes;
    private boolean readyRanLast;
    private boolean isRunning;
    private boolean isAborted;

    /**
     * Creates a queue that runs nothing before {@link #open}.
     *
     * @param onWritable runs among the callbacks, each time that a full queue has room again
     */
    CallbackQueue(int capacityBytes, Runnable onWritable) {
        this.capacityBytes = capacityBytes;
        this.onWritable = onWritable;
    }

    /** Starts the delivery. Only the first call has an effect. */
    void open(Executor callbacks) {
        synchronized (this) {
            if (executor == null) executor = callbacks;
        }
        schedule();
    }

    void signal(Runnable callback) {
        synchronized (this) {
            if (!isAborted) signals.add(callback);
        }
        schedule();
    }

    /** Sets the ready callback. It runs once, however often it has been set in the meantime. */
    void ready(Runnable callback) {
        synchronized (this) {
            if (!isAborted) ready = callback;
        }
        schedule();
    }

    /** Adds a message, after waiting for room. Returns false after an interrupt, which is kept. */
    boolean add(Runnable delivery, int bytes) {
        synchronized (this) {
            if (!awaitRoom()) return false;
            if (isAborted) return true;
            messages.add(new Message(delivery, bytes));
            queuedBytes += bytes;
        }
        schedule();
        return true;
    }

    /** Waits for room or an abort. Returns false after an interrupt, which is kept. */
    synchronized boolean awaitRoom() {
        try {
            while (!isAborted && !hasRoom()) wait();
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    synchronized boolean hasRoom() {
        return queuedBytes < capacityBytes;
    }

    /** Returns whether the next message would be delivered without waiting for a request. */
    synchronized boolean hasDemand() {
        return demand > messages.size();
    }

    synchronized long queuedBytes() {
        return queuedBytes;
    }

    void request(int count) {
        synchronized (this) {
            demand += count;
        }
        schedule();
    }

    /** Sets the callback that follows the last message. */
    void end(Runnable callback) {
        synchronized (this) {
            if (!isAborted) end = callback;
        }
        schedule();
    }

    /** Replaces all pending and later callbacks with one. Only the first call has an effect. */
    void abort(Runnable last) {
        synchronized (this) {
            if (isAborted) return;
            isAborted = true;
            signals.clear();
            messages.clear();
            ready = null;
            end = last;
            notifyAll();
        }
        schedule();
    }

    private void schedule() {
        Executor callbacks;
        synchronized (this) {
            callbacks = executor;
            if (callbacks == null || isRunning || !hasNext()) return;
            isRunning = true;
        }
        callbacks.execute(this::drain);
    }

    private void drain() {
        int count = 0;
        for (Runnable callback = next(); callback != null; callback = next()) {
            callback.run();
            if (++count % CALLBACKS_PER_YIELD == 0) FairYield.yieldCarrier();
        }
    }

    private boolean hasNext() {
        return !signals.isEmpty() || ready != null || hasMessageOrEnd();
    }

    private boolean hasMessageOrEnd() {
        return messages.isEmpty() ? end != null : demand > 0;
    }

    private synchronized @Nullable Runnable next() {
        isRunning = hasNext();
        if (!isRunning) return null;
        if (!signals.isEmpty()) return signals.remove();
        readyRanLast = ready != null && !(readyRanLast && hasMessageOrEnd());
        if (readyRanLast) {
            Runnable callback = ready;
            ready = null;
            return callback;
        }
        if (messages.isEmpty()) {
            Runnable last = end;
            end = null;
            return last;
        }
        boolean wasFull = !hasRoom();
        Message message = messages.remove();
        demand--;
        queuedBytes -= message.bytes();
        if (wasFull && hasRoom()) {
            signals.add(onWritable);
            notifyAll();
        }
        return message.delivery();
    }
}
