package io.quorate.engine.state.watch;

import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;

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

    /** Size limit of the queued events. The queue may exceed it by one revision. */
    static final long MAX_QUEUE_BYTES = 1 << 20;

    /** Size of the queued control messages at which the stream is backlogged. */
    private static final long MAX_CONTROL_BYTES = 128 << 10;

    /** An element of the queue. */
    sealed interface Queued permits Control, PendingEvents {}

    /** A message without events, and the size that it is charged at. */
    record Control(WatchMessage message, long bytes) implements Queued {}

    private final WatchHub hub;
    private final Runnable onAvailable;

    // These collections are trees and linked lists, because arrays and hash tables would keep their
    // peak size.

    /** Indexed by watch ID. This and the following three fields are guarded by the hub's lock. */
    final Map<Long, Watcher> watchers = new TreeMap<>();

    /** In the order in which they read the history. */
    final Map<Long, Watcher> unsyncedWatchers = new TreeMap<>();

    private long nextId;

    /** Incremented when watchers are rewound, which invalidates a concurrent history read. */
    long rewindCount;

    /** Guards the queue and the fields that describe it. Acquired after the hub's lock. */
    private final Object queueLock = new Object();

    @SuppressWarnings("JdkObsolete")
    private final Deque<Queued> queue = new LinkedList<>();

    private long queuedBytes;
    private long controlBytes;
    private long lastQueuedRevision;
    private boolean hasUnsyncedWatchers;
    private boolean parked = true;

    /** The first revision of the message that is being delivered, if it has events. */
    private long deliveringRevision = Long.MAX_VALUE;

    /**
     * The number of messages to deliver before the next history read. Synced and unsynced watchers
     * take turns, so that neither starves.
     */
    private int messagesBeforeHistory;

    private volatile boolean closed;

    /** The cursor of the message that is being delivered. */
    private volatile @Nullable EventCursor cursor;

    /** Whether the consumer has made progress, or had nothing to do, since the last eviction. */
    private volatile boolean active;

    /** How often a waiting compaction has checked this stream since it last made progress. */
    private final AtomicInteger checksWithoutProgress = new AtomicInteger();

    WatchStream(WatchHub hub, Runnable onAvailable) {
        this.hub = hub;
        this.onAvailable = onAvailable;
    }

    /**
     * Creates a watch, and queues either {@link WatchMessage.Created} or {@link
     * WatchMessage.Rejected}. A watch is also rejected if the memory for watchers is exhausted.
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
        setCursor(null);
        while (true) {
            markActive();
            Queued next;
            synchronized (queueLock) {
                boolean readHistory =
                        hasUnsyncedWatchers && (messagesBeforeHistory == 0 || queue.isEmpty());
                next = readHistory ? null : dequeue();
                parked = next == null && !readHistory;
                if (parked) return null;
            }
            if (next == null) next = hub.readHistory(this);
            if (next instanceof Control control) return control.message();
            if (next instanceof PendingEvents events) {
                WatchMessage message = hub.deliver(events);
                if (message != null) return message;
            }
        }
    }

    /**
     * Returns whether so many responses to earlier requests are queued that the caller must not
     * make further requests until the consumer has taken some.
     */
    public boolean isBacklogged() {
        synchronized (queueLock) {
            return controlBytes >= MAX_CONTROL_BYTES
                    || (controlBytes > 0 && !hub.memory.hasRoomForControl());
        }
    }

    /** Ends all watches and discards the queued messages. Idempotent. */
    @Override
    public void close() {
        hub.close(this);
    }

    /** Queues events, unless the queue is full. The caller must hold the hub's lock. */
    boolean offer(PendingEvents message) {
        synchronized (queueLock) {
            if (queuedBytes >= MAX_QUEUE_BYTES) return false;
            enqueue(message);
            return true;
        }
    }

    /** Queues events, regardless of the size limit. The caller must hold the hub's lock. */
    void enqueue(PendingEvents message) {
        hub.onQueued(message);
        synchronized (queueLock) {
            // Watchers that receive the same revision usually share its events.
            boolean shared = queuedBytes > 0 && message.lastRevision == lastQueuedRevision;
            message.queuedBytes =
                    WatchMemory.MESSAGE_BYTES
                            + (shared || message.events == null ? 0 : message.eventBytes);
            lastQueuedRevision = message.lastRevision;
            queuedBytes += message.queuedBytes;
            add(message);
        }
    }

    /**
     * Queues a control message, regardless of the size limit. The caller must hold the hub's lock.
     */
    void enqueueControl(WatchMessage message) {
        long bytes = closed ? 0 : WatchMemory.MESSAGE_BYTES;
        // The message may outlive its watcher.
        if (message instanceof WatchMessage.Created created) bytes += created.query().keyBytes();
        hub.memory.addControl(bytes);
        synchronized (queueLock) {
            controlBytes += bytes;
            add(new Control(message, bytes));
        }
    }

    private void add(Queued message) {
        if (parked) markActive();
        queue.add(message);
    }

    /**
     * Ends the turn of the unsynced watchers, and removes the first message. The caller must hold
     * the hub's lock.
     */
    @Nullable Queued dequeueAfterHistory() {
        synchronized (queueLock) {
            messagesBeforeHistory = queue.size();
            return dequeue();
        }
    }

    private @Nullable Queued dequeue() {
        Queued message = queue.poll();
        if (message != null) onRemoved(message);
        deliveringRevision = firstRevision(message);
        if (messagesBeforeHistory > 0) messagesBeforeHistory--;
        return message;
    }

    private void onRemoved(Queued message) {
        switch (message) {
            case Control control -> {
                controlBytes -= control.bytes();
                hub.memory.removeControl(control.bytes());
            }
            case PendingEvents events -> {
                queuedBytes -= events.queuedBytes;
                hub.onDequeued(events);
            }
        }
    }

    /**
     * Removes all queued events, and the progress notifications that may cover them. The caller
     * must hold the hub's lock, and rewind the watchers before releasing it.
     */
    List<PendingEvents> evictQueuedEvents(boolean allProgress) {
        List<PendingEvents> evicted = new ArrayList<>();
        synchronized (queueLock) {
            for (Iterator<Queued> messages = queue.iterator(); messages.hasNext(); ) {
                Queued message = messages.next();
                if (message instanceof PendingEvents events) evicted.add(events);
                boolean evict =
                        !(message instanceof Control control)
                                || (control.message() instanceof WatchMessage.Progress
                                        && (allProgress || !evicted.isEmpty()));
                if (evict) {
                    messages.remove();
                    onRemoved(message);
                }
            }
            // Keeps the consumer from parking before the watchers are rewound.
            if (!evicted.isEmpty()) hasUnsyncedWatchers = true;
        }
        return evicted;
    }

    void evictPage() {
        EventCursor current = cursor;
        if (current != null) current.evictPage();
    }

    /** Returns the approximate size of the events that can be evicted. */
    long evictableBytes() {
        EventCursor current = cursor;
        synchronized (queueLock) {
            return queuedBytes + (current == null ? 0 : current.pageBytes());
        }
    }

    /** Closes the cursor of the previous message, and sets that of the next. */
    void setCursor(@Nullable EventCursor next) {
        EventCursor previous = cursor;
        if (previous == null && next == null) return;
        cursor = next;
        if (previous != null) previous.close();
        if (next != null && closed) next.close();
    }

    void markActive() {
        if (!active) active = true;
        if (checksWithoutProgress.get() > 0) checksWithoutProgress.set(0);
    }

    /**
     * Returns whether the consumer may have to read a revision up to the given one, and has not
     * stalled. The caller must hold the hub's lock.
     */
    boolean blocksCompaction(long revision) {
        if (checksWithoutProgress.get() > 1) return false;
        synchronized (queueLock) {
            if (deliveringRevision <= revision) return true;
            for (Queued message : queue) {
                if (firstRevision(message) <= revision) return true;
            }
        }
        return unsyncedWatchers.values().stream().anyMatch(w -> w.nextRevision <= revision);
    }

    /** See {@link WatchHub#checkProgress}. The caller must hold the hub's lock. */
    void checkProgress(long revision) {
        if (blocksCompaction(revision)) checksWithoutProgress.incrementAndGet();
    }

    private static long firstRevision(@Nullable Queued message) {
        return message instanceof PendingEvents events ? events.firstRevision : Long.MAX_VALUE;
    }

    /** Returns whether the stream has been active since the previous call. */
    boolean clearActive() {
        boolean wasActive = active;
        active = false;
        return wasActive;
    }

    /** Publishes a change of {@link #unsyncedWatchers}. The caller must hold the hub's lock. */
    void onUnsyncedWatchersChanged() {
        synchronized (queueLock) {
            // The consumer first delivers what is already queued.
            if (!hasUnsyncedWatchers) messagesBeforeHistory = Math.max(1, queue.size());
            hasUnsyncedWatchers = !unsyncedWatchers.isEmpty();
        }
    }

    /**
     * Marks the consumer as running, and returns whether it was parked. If so, the caller must wake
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
        EventCursor current = cursor;
        if (current != null) current.close();
        synchronized (queueLock) {
            queue.forEach(this::onRemoved);
            queue.clear();
            hasUnsyncedWatchers = false;
        }
    }
}
