package io.quorate.engine.state.watch;

import io.quorate.spi.storage.StorageException;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * Watches that share one ordered sequence of messages, for one reader (WA-01).
 *
 * <p>The reader calls {@link #next} until it answers null, then waits to be woken. What happens
 * while it reads waits in a queue of bounded size. When that is full, its watches get no more
 * events; later they get from the history what they missed, as fast as the reader asks. So a reader
 * may be as slow as it likes: it misses nothing unless that is compacted, costs a bounded amount of
 * memory, and holds up nobody (WA-33).
 *
 * <p>{@link #next} is for one thread at a time; all other methods are for any.
 */
public final class WatchStream implements AutoCloseable {
    /** In {@link WatchMessage.Progress}: all watches of the stream. On the wire it is this too. */
    public static final long ALL = -1;

    /** Event bytes that may wait, beyond those of one more revision. */
    static final long MAX_QUEUE_BYTES = 1 << 20;

    /** What a message costs beside its events, which messages share. */
    private static final int MESSAGE_OVERHEAD_BYTES = 64;

    private final WatchHub hub;
    private final Runnable onAvailable;

    /** By id; guarded by the hub's lock, as is all that follows up to the queue. */
    final Map<Long, Watcher> watchers = new HashMap<>();

    final Set<Watcher> unsynced = new LinkedHashSet<>();
    private long nextId;
    private boolean closed;

    /** Guards the queue; taken after the hub's. */
    private final Object queueLock = new Object();

    private ArrayDeque<WatchMessage> queue = new ArrayDeque<>();
    private long queuedBytes;
    private long queuedRevision;
    private int queuedEvents;
    private boolean hasUnsynced;

    /** How often the queue was taken. */
    private long drainCount;

    private boolean parked = true;

    /** The reader's: what it took from the queue, or read from the history. */
    private ArrayDeque<WatchMessage> drained = new ArrayDeque<>();

    private boolean mustReadHistory;

    WatchStream(WatchHub hub, Runnable onAvailable) {
        this.hub = hub;
        this.onAvailable = onAvailable;
    }

    /**
     * Creates a watch. {@link WatchMessage.Created} or {@link WatchMessage.Rejected} follows on the
     * stream.
     *
     * @param watchId 0 for any that is free (WA-12); else an id not in use on this stream (WA-13)
     * @return the id, or {@link #ALL} when it was refused
     */
    public long create(long watchId, WatchQuery query) {
        return hub.create(this, watchId, query);
    }

    /** Answers a request for a watch with {@link WatchMessage.Rejected}. */
    public void reject(String reason) {
        hub.reject(this, reason);
    }

    /**
     * Ends a watch. {@link WatchMessage.Canceled} follows on the stream, after what it was given
     * before.
     *
     * @return false when there is none with this id; then nothing follows
     */
    public boolean cancel(long watchId) {
        return hub.cancel(this, watchId);
    }

    /**
     * Asks how far all watches of the stream are (WA-25). {@link WatchMessage.Progress} with {@link
     * #ALL} follows if each of them is told of changes as they happen and has reached its start.
     *
     * @return whether it follows
     */
    public boolean requestProgress() {
        return hub.progress(this);
    }

    /** As {@link #requestProgress()} for one watch (WA-24). */
    public boolean requestProgress(long watchId) {
        return hub.progress(this, watchId);
    }

    /**
     * The next message, or null when there is none now: then the stream's {@code wake} is called
     * when there is one, once. Never waits for writers, but may read the store.
     *
     * @throws StorageException when history cannot be read
     */
    public WatchMessage next() {
        try {
            return nextOrNull();
        } catch (StorageException e) {
            if (!hub.isClosed() && !(e instanceof StorageException.ClosedException)) throw e;
            // The state closed while its store was read, which may be that of another state now;
            // the message that says so is on its way.
            return new WatchMessage.Closed();
        }
    }

    private WatchMessage nextOrNull() {
        while (true) {
            WatchMessage message = drained.poll();
            if (message != null) {
                hub.onDelivered(message);
                return message;
            }
            if (mustReadHistory) {
                mustReadHistory = false;
                hub.readHistory(this, drained);
            } else if (!drainQueue()) {
                return null;
            }
        }
    }

    /** False when there is nothing to do. */
    private boolean drainQueue() {
        synchronized (queueLock) {
            ArrayDeque<WatchMessage> empty = drained;
            drained = queue;
            queue = empty;
            queuedBytes = 0;
            queuedRevision = 0;
            hub.onDequeued(queuedEvents);
            queuedEvents = 0;
            drainCount++;
            mustReadHistory = hasUnsynced;
            parked = drained.isEmpty() && !hasUnsynced;
            return !parked;
        }
    }

    /** Messages that wait; a reader of requests may use it to hold the next ones back. */
    public int backlog() {
        synchronized (queueLock) {
            return queue.size();
        }
    }

    /** Ends all watches; nothing more is told. A second call does nothing. */
    @Override
    public void close() {
        hub.close(this);
    }

    /** Under the hub's lock: queues events unless too much waits already. */
    boolean offer(WatchMessage.Events message, EventHistory.Node node) {
        synchronized (queueLock) {
            if (queuedBytes >= MAX_QUEUE_BYTES) return false;
            queue.add(message);
            queuedEvents += message.events().size();
            queuedBytes += MESSAGE_OVERHEAD_BYTES;
            if (queuedRevision != node.revision) queuedBytes += node.bytes;
            queuedRevision = node.revision;
            return true;
        }
    }

    /** Under the hub's lock: queues an answer, whatever waits. */
    void enqueueControl(WatchMessage message) {
        synchronized (queueLock) {
            queue.add(message);
        }
    }

    /**
     * Under the hub's lock: a watch fell behind, so the reader has history to read.
     *
     * @return see {@link #canReadHistory}
     */
    long onUnsynced() {
        synchronized (queueLock) {
            hasUnsynced = true;
            return drainCount;
        }
    }

    /** Under the hub's lock: no watch is behind any more. */
    void onAllSynced() {
        synchronized (queueLock) {
            hasUnsynced = false;
        }
    }

    /**
     * Whether the reader has taken from the queue all that was told to a watch before it fell
     * behind. Until then what it missed must not overtake that.
     *
     * @param unsyncedAt the answer of {@link #onUnsynced}
     */
    boolean canReadHistory(long unsyncedAt) {
        synchronized (queueLock) {
            return drainCount > unsyncedAt;
        }
    }

    /** Whether the reader sleeps and has to be woken, which the caller does without any lock. */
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

    /** Under the hub's lock; what still waits is dropped. */
    void markClosed() {
        closed = true;
        unsynced.clear();
        watchers.clear();
        synchronized (queueLock) {
            hub.onDequeued(queuedEvents);
            queuedEvents = 0;
            queue.clear();
            hasUnsynced = false;
        }
    }
}
