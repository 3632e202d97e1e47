package io.quorate.engine.state.watch;

import io.quorate.api.common.Invariants;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The undelivered messages of one stream. The {@link WatchHub} adds and evicts them while it holds
 * its lock, and the {@link WatchStream} takes them without that lock. Thread-safe.
 */
final class WatchQueue {
    /** Size limit of the queued events. The queue may exceed it by one revision. */
    static final long MAX_QUEUE_BYTES = 1 << 20;

    /** Size of the queued control messages at which the stream is backlogged. */
    private static final long MAX_CONTROL_BYTES = 128 << 10;

    /** An element of the queue. */
    sealed interface Queued permits Control, PendingEvents, HistoryTurn {}

    /** A message without events, and the size that it is charged at. */
    record Control(WatchMessage message, long bytes) implements Queued {}

    /** Tells the consumer to read the history for its unsynced watchers. Never stored. */
    record HistoryTurn() implements Queued {}

    private final WatchMemory memory;
    private final Runnable onAvailable;

    /** Guards the queue and the fields that describe it. Acquired after the hub's lock. */
    private final Object queueLock = new Object();

    /** A linked list, because an array would keep its peak size. */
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
    private volatile @Nullable PagedEvents cursor;

    /** Whether the consumer has made progress, or had nothing to do, since the last eviction. */
    private volatile boolean active;

    /** How often a waiting compaction has checked this stream since it last made progress. */
    private final AtomicInteger checksWithoutProgress = new AtomicInteger();

    WatchQueue(WatchMemory memory, Runnable onAvailable) {
        this.memory = memory;
        this.onAvailable = onAvailable;
    }

    /** Returns what the consumer must do next, or parks it and returns null. */
    @Nullable Queued poll() {
        markActive();
        synchronized (queueLock) {
            boolean readHistory =
                    hasUnsyncedWatchers && (messagesBeforeHistory == 0 || queue.isEmpty());
            Queued next = readHistory ? new HistoryTurn() : dequeue();
            parked = next == null;
            return next;
        }
    }

    /** See {@link WatchHub#checkInvariants}. Returns the number of queued events. */
    long checkInvariants() {
        long eventCount = 0;
        long eventSum = 0;
        long controlSum = 0;
        synchronized (queueLock) {
            for (Queued message : queue) {
                if (message instanceof PendingEvents events) {
                    eventCount += events.count;
                    eventSum += events.queuedBytes;
                } else if (message instanceof Control control) controlSum += control.bytes();
            }
            Invariants.checkTotal("the size of the queued events", queuedBytes, eventSum);
            Invariants.checkTotal("the size of the control messages", controlBytes, controlSum);
        }
        return eventCount;
    }

    /** See {@link WatchStream#isBacklogged}. */
    boolean isBacklogged() {
        synchronized (queueLock) {
            return controlBytes >= MAX_CONTROL_BYTES
                    || (controlBytes > 0 && !memory.hasRoomForControl());
        }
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
        memory.onQueued(message);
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
        memory.addControl(bytes);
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
                memory.removeControl(control.bytes());
            }
            case PendingEvents events -> {
                queuedBytes -= events.queuedBytes;
                memory.onDequeued(events);
            }
            case HistoryTurn turn -> throw new AssertionError(turn);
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
        PagedEvents current = cursor;
        if (current != null) current.evict();
    }

    /** Returns the approximate size of the events that can be evicted. */
    long evictableBytes() {
        PagedEvents current = cursor;
        synchronized (queueLock) {
            return queuedBytes + (current == null ? 0 : current.heldBytes());
        }
    }

    /** Closes the cursor of the previous message, and sets that of the next. */
    void setCursor(@Nullable PagedEvents next) {
        PagedEvents previous = cursor;
        if (previous == null && next == null) return;
        cursor = next;
        if (previous != null) previous.close();
        if (next != null && closed) next.close();
    }

    void markActive() {
        if (!active) active = true;
        if (checksWithoutProgress.get() > 0) checksWithoutProgress.set(0);
    }

    /** Returns whether events up to a revision are queued or being delivered. */
    boolean hasEventsUpTo(long revision) {
        synchronized (queueLock) {
            return deliveringRevision <= revision
                    || queue.stream().anyMatch(message -> firstRevision(message) <= revision);
        }
    }

    /** Records that a compaction has waited for the consumer. */
    void onCompactionCheck() {
        checksWithoutProgress.incrementAndGet();
    }

    /** Returns whether the consumer has made no progress between two such checks, or since. */
    boolean isStalled() {
        return checksWithoutProgress.get() > 1;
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

    /** Sets whether the consumer has history to read. The caller must hold the hub's lock. */
    void setHasUnsyncedWatchers(boolean any) {
        synchronized (queueLock) {
            // The consumer first delivers what is already queued.
            if (!hasUnsyncedWatchers) messagesBeforeHistory = Math.max(1, queue.size());
            hasUnsyncedWatchers = any;
        }
    }

    /** Wakes the consumer if it is parked. The caller must hold no lock. */
    void wake() {
        synchronized (queueLock) {
            if (!parked) return;
            parked = false;
        }
        onAvailable.run();
    }

    boolean isClosed() {
        return closed;
    }

    /** Closes the queue and discards the queued messages. The caller must hold the hub's lock. */
    void close() {
        closed = true;
        PagedEvents current = cursor;
        if (current != null) current.close();
        synchronized (queueLock) {
            queue.forEach(this::onRemoved);
            queue.clear();
            hasUnsyncedWatchers = false;
        }
    }
}
