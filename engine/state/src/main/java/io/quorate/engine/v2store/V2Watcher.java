package io.quorate.engine.v2store;

import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;

/**
 * A watch on a path of the v2 store. Events are retrieved with {@link #poll}. Thread-safe.
 *
 * <pre>
 * active --a matching event-------------&gt; ended (a streaming watcher stays active)
 * active --more than 100 queued events--&gt; ended
 * any    --lags far behind the history-&gt; ended, and its queue is discarded
 * active --events were missed-----------&gt; ended
 * any    --close------------------------&gt; unregistered
 * </pre>
 */
public final class V2Watcher implements V2WatchResult, AutoCloseable {
    /**
     * The queue limit. A streaming watcher is ended if its consumer falls further behind than this.
     */
    private static final int MAX_QUEUED_EVENTS = 100;

    /** A queue of this size is kept however old its events are. */
    private static final int NEGLIGIBLE_QUEUE_BYTES = 2 << 10;

    private final V2WatchHub hub;
    private final Runnable listener;
    private final Queue<V2StoreEvent> queue = new ArrayDeque<>(1);
    private int capacity = MAX_QUEUED_EVENTS;
    private boolean ended;

    final String path;
    final boolean recursive;
    final boolean stream;
    final long sinceIndex;
    private final long startIndex;

    V2Watcher(
            V2WatchHub hub,
            String path,
            boolean recursive,
            boolean stream,
            long sinceIndex,
            long startIndex,
            Runnable listener) {
        this.hub = hub;
        this.path = path;
        this.recursive = recursive;
        this.stream = stream;
        this.sinceIndex = sinceIndex;
        this.startIndex = startIndex;
        this.listener = listener;
    }

    /** Returns the store index at the time when the watch started. */
    public long startIndex() {
        return startIndex;
    }

    /** Removes and returns the next queued event, if there is one. */
    public Optional<V2StoreEvent> poll() {
        synchronized (queue) {
            return Optional.ofNullable(queue.poll());
        }
    }

    /**
     * Returns the {@link V2StoreEvent#memoryBytes} of the next queued event, or 0 if there is none.
     */
    public long nextEventBytes() {
        V2StoreEvent next;
        synchronized (queue) {
            next = queue.peek();
        }
        return next == null ? 0 : next.memoryBytes();
    }

    /**
     * Returns whether no more events will be queued. Events that are already queued can still be
     * polled.
     */
    public boolean isEnded() {
        synchronized (queue) {
            return ended;
        }
    }

    /**
     * Queues an event, or ends the watcher if its queue is full.
     *
     * @return whether the watcher is still active
     */
    boolean offer(V2StoreEvent event) {
        boolean active;
        synchronized (queue) {
            boolean fits = queue.size() < capacity;
            if (fits) {
                queue.add(event);
            }
            ended = !(stream && fits);
            active = !ended;
        }
        listener.run();
        return active;
    }

    /**
     * Like {@link #offer}, for an event from the history. The event does not count against the
     * queue limit, because the consumer has had no chance to poll it.
     */
    boolean offerFromHistory(V2StoreEvent event) {
        synchronized (queue) {
            capacity++;
        }
        return offer(event);
    }

    /**
     * Ends the watcher and discards its queue if that retains events before an index.
     *
     * @return whether the queue was discarded
     */
    boolean endIfLagging(long index) {
        synchronized (queue) {
            if (queue.isEmpty() || queue.element().index() >= index || isQueueNegligible()) {
                return false;
            }
            queue.clear();
            ended = true;
        }
        listener.run();
        return true;
    }

    private boolean isQueueNegligible() {
        long bytes = 0;
        for (V2StoreEvent event : queue) {
            bytes += event.memoryBytes();
            if (bytes > NEGLIGIBLE_QUEUE_BYTES) return false;
        }
        return true;
    }

    void end() {
        synchronized (queue) {
            ended = true;
        }
        listener.run();
    }

    /** Unregisters the watcher. */
    @Override
    public void close() {
        hub.remove(this);
    }
}
