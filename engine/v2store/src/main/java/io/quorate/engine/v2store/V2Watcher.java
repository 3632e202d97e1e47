package io.quorate.engine.v2store;

import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;

/**
 * A wait for changes at a path. Any thread; what is waited for comes through {@link #poll}.
 *
 * <pre>
 * waiting   --a change-->                       told     (over, unless it is a stream)
 * waiting   --more than 100 changes unread-->   over
 * waiting   --changes were missed-->            over
 * any       --close-->                          over
 * </pre>
 */
public final class V2Watcher implements V2WatchResult, AutoCloseable {
    /** A stream that is read more slowly than that many changes come is ended. */
    private static final int MAX_QUEUED_EVENTS = 100;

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

    /** Index of the tree when it began. */
    public long startIndex() {
        return startIndex;
    }

    /** The next change, if there is one to tell. */
    public Optional<V2StoreEvent> poll() {
        synchronized (queue) {
            return Optional.ofNullable(queue.poll());
        }
    }

    /** Whether no change will come beside those that {@link #poll} still has. */
    public boolean isEnded() {
        synchronized (queue) {
            return ended;
        }
    }

    /**
     * Takes a change, or ends when there are too many.
     *
     * @return whether it goes on waiting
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

    /** As {@link #offer}, of a change of the past, which nobody could have read before. */
    boolean replay(V2StoreEvent event) {
        synchronized (queue) {
            capacity++;
        }
        return offer(event);
    }

    void end() {
        synchronized (queue) {
            ended = true;
        }
        listener.run();
    }

    /** Nobody reads it any more. */
    @Override
    public void close() {
        hub.remove(this);
    }
}
