package io.quorate.engine.state.watch;

import static java.util.Objects.requireNonNull;

import io.quorate.api.common.FairYield;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.util.Map;

/**
 * A set of watches that share one ordered sequence of messages for a single consumer.
 *
 * <p>The consumer calls {@link #next} until it returns null, and then waits for the stream's
 * callback. Events are buffered in a bounded queue. When the queue is full, or its events are
 * evicted, the watchers become unsynced and later catch up from the history, at the consumer's
 * pace. A slow consumer therefore uses bounded memory, blocks no other thread, and misses events
 * only if physical compaction stops waiting for it.
 *
 * <p>Calls to {@link #next} must be serialized. All other methods are thread-safe.
 */
public final class WatchStream implements AutoCloseable {
    /**
     * The watch ID in a {@link WatchMessage.Progress} that covers all watches of the stream. etcd
     * uses the same value on the wire.
     */
    public static final long ALL_WATCHES = -1;

    private final WatchHub hub;
    private final WatcherGroup group;
    private final HistoryReader reader;
    private final WatchMemory memory;

    WatchStream(WatchHub hub, WatcherGroup group, HistoryReader reader, WatchMemory memory) {
        this.hub = hub;
        this.group = group;
        this.reader = reader;
        this.memory = memory;
    }

    /**
     * Creates a watch, and queues either {@link WatchMessage.Created} or {@link
     * WatchMessage.Rejected}. A watch is also rejected if the memory for watchers is exhausted.
     *
     * @param watchId an ID that is not in use on this stream, or 0 to assign one
     * @return the watch ID, or {@link #ALL_WATCHES} if the watch was rejected
     */
    public long create(long watchId, WatchQuery query) {
        return hub.create(group, watchId, query);
    }

    /**
     * Queues a {@link WatchMessage.Rejected}, for a create request that the caller has rejected.
     */
    public void reject(String reason) {
        hub.reject(group, reason);
    }

    /**
     * Cancels a watch, and queues {@link WatchMessage.Canceled} after its pending events.
     *
     * @return false if there is no watch with this ID, in which case nothing is queued
     */
    public boolean cancel(long watchId) {
        return hub.cancel(group, watchId, _ -> true);
    }

    /** Like {@link #cancel(long)}, unless the ID has been reused for another query. */
    public void cancel(long watchId, WatchQuery query) {
        hub.cancel(group, watchId, query::equals);
    }

    /** Returns the queries of the watches that have not ended, by watch ID. */
    public Map<Long, WatchQuery> queries() {
        return hub.queries(group);
    }

    /**
     * Ends all watches so that they can resume on another stream. Discards their queued events.
     * Then queues a {@link WatchMessage.Progress} for each watch that has reached its start
     * revision, and {@link WatchMessage.Closed}. Must be serialized with {@link #next}.
     *
     * @param undelivered the last message, if the consumer has read none of its events
     */
    public void suspend(WatchMessage.@Nullable Events undelivered) {
        Map<Long, Long> limits = Map.of();
        if (undelivered != null) {
            long first = requireNonNull(undelivered.events().peek()).revision();
            limits = Map.of(undelivered.watchId(), first - 1);
        }
        hub.suspend(group, limits);
    }

    /**
     * Queues one {@link WatchMessage.Progress} with the ID {@link #ALL_WATCHES}, provided that the
     * stream has watches, and all of them are synced and have reached their start revision.
     *
     * @return whether a notification was queued
     */
    public boolean requestProgress() {
        return hub.queueProgress(group);
    }

    /** Like {@link #requestProgress()}, for one watch. */
    public boolean requestProgress(long watchId) {
        return hub.queueProgress(group, watchId);
    }

    /**
     * Returns the next message, or null if none is available. After a null, the stream's callback
     * is invoked once when a message becomes available. Does not wait for new events, but may read
     * from the store.
     *
     * @throws StorageException if the history cannot be read
     */
    public @Nullable WatchMessage next() {
        try {
            return poll();
        } catch (StorageException e) {
            if (!hub.isClosed() && !(e instanceof StorageException.ClosedException)) throw e;
            // The state machine was closed during the read, and its store may have been reused. The
            // Closed message is about to be queued anyway.
            return new WatchMessage.Closed();
        }
    }

    private @Nullable WatchMessage poll() {
        group.queue.setCursor(null);
        // The history turns of many watchers may produce no message.
        for (var fairYield = new FairYield(); ; fairYield.yieldIfDue()) {
            WatchQueue.Queued next = group.queue.poll();
            if (next == null) return null;
            if (next instanceof WatchQueue.HistoryTurn) next = hub.readHistory(group);
            if (next instanceof WatchQueue.Control control) return control.message();
            if (next instanceof PendingEvents pending) {
                EventCursor events = open(pending);
                if (events == null) continue;
                memory.onDelivered(pending);
                Watcher watcher = pending.watcher;
                return new WatchMessage.Events(
                        watcher.id, pending.headerRevision, events, watcher.query);
            }
        }
    }

    /**
     * Returns a cursor over dequeued events, with its first page loaded.
     *
     * @return null if the events could not be read because of compaction; the watcher is rewound
     */
    private @Nullable EventCursor open(PendingEvents pending) {
        EventCursor resident = ResidentEvents.tryLoad(pending, reader);
        if (resident != null) return resident;
        var cursor = new PagedEvents(pending, reader, memory, () -> hub.evictIfOverLimit(group));
        pending.events = null;
        group.queue.setCursor(cursor);
        try {
            cursor.peek();
        } catch (EtcdException compacted) {
            group.queue.setCursor(null);
            hub.putBack(pending);
            return null;
        }
        hub.evictIfOverLimit(group);
        return cursor;
    }

    /**
     * Returns whether so many responses to earlier requests are queued that the caller must not
     * make further requests until the consumer has taken some.
     */
    public boolean isBacklogged() {
        return group.queue.isBacklogged();
    }

    /** Ends all watches and discards the queued messages. Idempotent. */
    @Override
    public void close() {
        hub.close(group);
    }
}
