package io.quorate.engine.state.watch;

import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * A set of watches that share one ordered sequence of messages for a single consumer.
 *
 * <p>The consumer calls {@link #next} until it returns null, and then waits for the stream's
 * callback. Events are buffered in a bounded queue. When the queue is full, the watchers become
 * unsynced and later catch up from the history, at the consumer's pace. A slow consumer therefore
 * uses bounded memory, blocks no other thread, and misses events only if they are compacted.
 *
 * <p>Calls to {@link #next} must be serialized. All other methods are thread-safe.
 */
public final class WatchStream implements AutoCloseable {
    /**
     * The watch ID in a {@link WatchMessage.Progress} that covers all watches of the stream. etcd
     * uses the same value on the wire.
     */
    public static final long ALL_WATCHES = -1;

    /** Size limit of the queued events. The queue may exceed it by one revision. */
    static final long MAX_QUEUE_BYTES = 1 << 20;

    /** Approximate size of a message, excluding its events, which are shared. */
    private static final int MESSAGE_OVERHEAD_BYTES = 64;

    private final WatchHub hub;
    private final Runnable onAvailable;

    /** Indexed by watch ID. This and the following three fields are guarded by the hub's lock. */
    final Map<Long, Watcher> watchers = new HashMap<>();

    final Set<Watcher> unsyncedWatchers = new LinkedHashSet<>();
    private long nextId;
    private boolean closed;

    /** Guards the queue and the fields that describe it. Acquired after the hub's lock. */
    private final Object queueLock = new Object();

    private ArrayDeque<WatchMessage> queue = new ArrayDeque<>();
    private long queuedBytes;
    private long lastQueuedRevision;
    private int queuedEventCount;
    private boolean hasUnsyncedWatchers;

    /** Number of times that the consumer has drained the queue. */
    private long drainCount;

    private boolean parked = true;

    /** Messages drained from the queue or read from the history. Confined to the consumer. */
    private ArrayDeque<WatchMessage> drainedMessages = new ArrayDeque<>();

    private boolean mustReadHistory;

    WatchStream(WatchHub hub, Runnable onAvailable) {
        this.hub = hub;
        this.onAvailable = onAvailable;
    }

    /**
     * Creates a watch, and queues either {@link WatchMessage.Created} or {@link
     * WatchMessage.Rejected}.
     *
     * @param watchId an ID that is not in use on this stream, or 0 to assign one
     * @return the watch ID, or {@link #ALL_WATCHES} if the watch was rejected
     */
    public long create(long watchId, WatchQuery query) {
        return hub.create(this, watchId, query);
    }

    /**
     * Queues a {@link WatchMessage.Rejected}, for a create request that the caller has rejected.
     */
    public void reject(String reason) {
        hub.reject(this, reason);
    }

    /**
     * Cancels a watch, and queues {@link WatchMessage.Canceled} after its pending events.
     *
     * @return false if there is no watch with this ID, in which case nothing is queued
     */
    public boolean cancel(long watchId) {
        return hub.cancel(this, watchId);
    }

    /**
     * Queues one {@link WatchMessage.Progress} with the ID {@link #ALL_WATCHES}, provided that the
     * stream has watches, and all of them are synced and have reached their start revision.
     *
     * @return whether a notification was queued
     */
    public boolean requestProgress() {
        return hub.queueProgress(this);
    }

    /** Like {@link #requestProgress()}, for one watch. */
    public boolean requestProgress(long watchId) {
        return hub.queueProgress(this, watchId);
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
        while (true) {
            WatchMessage message = drainedMessages.poll();
            if (message != null) {
                hub.onDelivered(message);
                return message;
            }
            if (mustReadHistory) {
                mustReadHistory = false;
                hub.readHistory(this, drainedMessages);
            } else if (!drainQueue()) {
                return null;
            }
        }
    }

    /** Drains the queue. Returns false if there is nothing to deliver and no history to read. */
    private boolean drainQueue() {
        synchronized (queueLock) {
            ArrayDeque<WatchMessage> emptyQueue = drainedMessages;
            drainedMessages = queue;
            queue = emptyQueue;
            queuedBytes = 0;
            lastQueuedRevision = 0;
            hub.onDequeued(queuedEventCount);
            queuedEventCount = 0;
            drainCount++;
            mustReadHistory = hasUnsyncedWatchers;
            parked = drainedMessages.isEmpty() && !hasUnsyncedWatchers;
            return !parked;
        }
    }

    /**
     * Returns the number of queued messages, which callers can use to apply backpressure to new
     * requests.
     */
    public int backlog() {
        synchronized (queueLock) {
            return queue.size();
        }
    }

    /** Ends all watches and discards the queued messages. Idempotent. */
    @Override
    public void close() {
        hub.close(this);
    }

    /** Queues events, unless the queue is full. The caller must hold the hub's lock. */
    boolean offer(WatchMessage.Events message, EventHistory.Node node) {
        synchronized (queueLock) {
            if (queuedBytes >= MAX_QUEUE_BYTES) return false;
            queue.add(message);
            queuedEventCount += message.events().size();
            queuedBytes += MESSAGE_OVERHEAD_BYTES;
            if (lastQueuedRevision != node.revision) queuedBytes += node.bytes;
            lastQueuedRevision = node.revision;
            return true;
        }
    }

    /**
     * Queues a control message, regardless of the size limit. The caller must hold the hub's lock.
     */
    void enqueueControl(WatchMessage message) {
        synchronized (queueLock) {
            queue.add(message);
        }
    }

    /**
     * Records that a watcher became unsynced. The caller must hold the hub's lock.
     *
     * @return the value to pass to {@link #canReadHistory}
     */
    long onUnsynced() {
        synchronized (queueLock) {
            hasUnsyncedWatchers = true;
            return drainCount;
        }
    }

    /** Records that no watcher is unsynced. The caller must hold the hub's lock. */
    void onAllSynced() {
        synchronized (queueLock) {
            hasUnsyncedWatchers = false;
        }
    }

    /**
     * Returns whether the consumer has drained all messages that were queued before a watcher
     * became unsynced. Until then, events from the history would overtake them.
     *
     * @param unsyncedAt the result of {@link #onUnsynced}
     */
    boolean canReadHistory(long unsyncedAt) {
        synchronized (queueLock) {
            return drainCount > unsyncedAt;
        }
    }

    /**
     * Marks the consumer as active, and returns whether it was parked. If so, the caller must wake
     * it while holding no lock.
     */
    boolean clearParked() {
        synchronized (queueLock) {
            boolean wasParked = parked;
            parked = false;
            return wasParked;
        }
    }

    void wake() {
        onAvailable.run();
    }

    boolean isClosed() {
        return closed;
    }

    long nextFreeId() {
        while (watchers.containsKey(nextId)) nextId++;
        return nextId++;
    }

    /** Closes the stream and discards the queued messages. The caller must hold the hub's lock. */
    void markClosed() {
        closed = true;
        unsyncedWatchers.clear();
        watchers.clear();
        synchronized (queueLock) {
            hub.onDequeued(queuedEventCount);
            queuedEventCount = 0;
            queue.clear();
            hasUnsyncedWatchers = false;
        }
    }
}
