package io.quorate.engine.state.watch;

import static java.util.Objects.requireNonNull;

import io.quorate.api.common.FairYield;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.engine.state.index.KeyRange;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.mvcc.IndexSnapshot;
import io.quorate.engine.state.mvcc.RevisionPins;
import io.quorate.engine.state.mvcc.StateSeqLock;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * Manages all watches of a state machine; the equivalent of etcd's {@code watchableStore}.
 * Thread-safe.
 *
 * <p>The apply thread appends each revision to the {@link EventHistory}, publishes it and schedules
 * the dispatcher. If there is little to do and the hub's lock is free, it dispatches inline
 * instead. The dispatcher looks up the synced watchers for each event, queues messages on their
 * streams, and wakes the consumers.
 *
 * <p>A watcher is unsynced if it starts at a past revision or its events did not fit in its
 * stream's queue. The dispatcher ignores it. Instead, its consumer reads the missed events with a
 * {@link HistoryBatch}, and marks the watcher as synced once it has caught up.
 *
 * <p>The compact revision only limits where a new watch can start. Existing watchers, synced or
 * not, read whatever is still stored, and physical compaction {@linkplain #blocksCompaction waits}
 * for them for a bounded time.
 *
 * <p>All streams share one memory limit; see {@link WatchMemory}. Above it, the hub evicts the
 * undelivered events of the slowest streams, and rewinds their watchers, which become unsynced. No
 * stream waits for the client of another, and none is closed to free memory.
 *
 * <p>Guarantees for each watch:
 *
 * <ul>
 *   <li>It receives every event in its range from its start revision onward, exactly once and in
 *       order. The events of one revision are delivered together.
 *   <li>It ends with {@link WatchMessage.Compacted} if it starts before the compact revision, or if
 *       physical compaction or a snapshot has removed revisions that it has yet to read.
 *   <li>A progress notification never precedes an event that it covers.
 *   <li>No event is delivered before it is visible to reads.
 * </ul>
 *
 * <p>Usage:
 *
 * <pre>{@code
 * Semaphore available = new Semaphore(0);
 * try (WatchStream stream = state.watches().open(available::release)) {
 *     stream.create(0, WatchQuery.key(key, revision + 1));
 *     while (true) {
 *         for (WatchMessage m = stream.next(); m != null; m = stream.next()) handle(m);
 *         available.acquire();
 *     }
 * }
 * }</pre>
 */
public final class WatchHub implements AutoCloseable {
    /**
     * The apply thread dispatches a revision inline if the number of watchers times the number of
     * events is at most this value.
     */
    private static final int MAX_INLINE_DISPATCH_WORK = 128;

    /** The dispatcher leaves a revision to the consumers if its lists would exceed this size. */
    private static final long MAX_DISPATCH_BYTES = 2 << 20;

    /** Messages above this size are {@link WatchMessage.LargeEvents}. */
    private static final int MAX_SMALL_MESSAGE_BYTES = 32 << 10;

    final HistoryReader reader;
    final WatchMemory memory;
    final StateSeqLock seqLock;

    private final EventHistory history;
    private final Executor dispatcher;
    private final AtomicBoolean dispatchScheduled = new AtomicBoolean();
    private final CatchUpPacer pacer = new CatchUpPacer();

    /**
     * Guards the fields below, each stream's watchers, and the watchers' states. Held only briefly,
     * except during a snapshot install and while the dispatcher reads the store.
     */
    private final ReentrantLock lock = new ReentrantLock();

    private final Set<WatchStream> streams = new LinkedHashSet<>();
    private final WatcherIndex syncedWatchers = new WatcherIndex();
    private final EventMatcher matcher = new EventMatcher(syncedWatchers);
    private long nextUnsyncedOrder;

    /** The apply thread reads this without the lock. */
    private volatile int watcherCount;

    // These two counters are volatile so that reading them does not need the lock, which is held
    // throughout a snapshot install.
    private volatile int unsyncedWatcherCount;
    private volatile int streamCount;

    private volatile boolean closed;

    /**
     * The history node of the last dispatched revision. Null while there are no watchers, so that
     * no history is retained. The apply thread reads this without the lock.
     */
    private volatile EventHistory.@Nullable Node lastDispatched;

    private final LongAdder queuedEvents = new LongAdder();
    private final LongAdder deliveredEvents = new LongAdder();

    /**
     * Creates a hub.
     *
     * @param dispatcher runs short tasks promptly, possibly on the calling thread, and never
     *     rejects a task
     */
    public WatchHub(
            StateStore store,
            EventHistory history,
            Supplier<IndexSnapshot> snapshotSupplier,
            StateSeqLock seqLock,
            RevisionPins pins,
            MemoryBudget budget,
            Executor dispatcher) {
        this.reader = new HistoryReader(store, history, snapshotSupplier, pins);
        this.memory = new WatchMemory(budget);
        this.history = history;
        this.seqLock = seqLock;
        this.dispatcher = dispatcher;
    }

    /**
     * Opens a stream without watches.
     *
     * @param onAvailable called for the first message, and whenever a message becomes available
     *     after {@link WatchStream#next} has returned null. It runs on any thread that changes the
     *     state or the stream, so it must only schedule or signal the consumer
     */
    public WatchStream open(Runnable onAvailable) {
        WatchStream stream = new WatchStream(this, onAvailable);
        boolean accepted;
        lock.lock();
        try {
            accepted = !closed;
            if (accepted) {
                streams.add(stream);
                this.streamCount = streams.size();
            } else {
                stream.markClosed();
                stream.enqueueControl(new WatchMessage.Closed());
            }
        } finally {
            lock.unlock();
        }
        if (!accepted) wake(stream);
        return stream;
    }

    /** Ends all streams with {@link WatchMessage.Closed}. Idempotent. */
    @Override
    public void close() {
        List<WatchStream> closedStreams;
        lock.lock();
        try {
            closed = true;
            closedStreams = List.copyOf(streams);
            for (WatchStream stream : closedStreams) {
                end(stream);
                stream.enqueueControl(new WatchMessage.Closed());
            }
        } finally {
            lock.unlock();
        }
        wake(closedStreams);
    }

    /** Returns the number of open streams. */
    public int openStreamCount() {
        return streamCount;
    }

    /** Returns the number of watchers. */
    public int watcherCount() {
        return watcherCount;
    }

    /** Returns the number of unsynced watchers. */
    public int slowWatcherCount() {
        return unsyncedWatcherCount;
    }

    /** Returns the number of queued events, counted once per watcher. */
    public long pendingEventCount() {
        return queuedEvents.sum();
    }

    /** Returns the total number of delivered events, counted once per watcher. */
    public long deliveredEventCount() {
        return deliveredEvents.sum();
    }

    // ---- called by the apply thread ----

    /** Signals that a revision has been published. */
    public void onPublished() {
        // A watcher that is created after this check either starts after the revision or reads it
        // from the history.
        if (watcherCount == 0 || dispatchScheduled.get() || tryDispatchInline()) return;
        if (dispatchScheduled.compareAndSet(false, true)) dispatcher.execute(this::dispatch);
    }

    /**
     * Dispatches the newest revision on this thread if that is cheaper than waking the dispatcher.
     */
    private boolean tryDispatchInline() {
        EventHistory.Node newest = history.newest();
        if ((long) watcherCount * newest.events.size() > MAX_INLINE_DISPATCH_WORK
                || !lock.tryLock()) {
            return false;
        }
        Set<WatchStream> streamsToWake = new LinkedHashSet<>();
        try {
            if (lastDispatched == null || lastDispatched.next != newest) return false;
            dispatchPending(streamsToWake);
        } finally {
            lock.unlock();
        }
        if (streamsToWake.size() > 1) dispatcher.execute(() -> wake(streamsToWake));
        else wake(streamsToWake);
        return true;
    }

    /**
     * Returns whether physical compaction to a revision must wait, because that revision or an
     * earlier one has yet to be dispatched, or to be delivered to a stream that has not stalled.
     * Takes time proportional to the number of streams, queued messages and unsynced watchers.
     */
    public boolean blocksCompaction(long revision) {
        // The dispatcher holds the lock for long while it scans a large revision.
        if (isUndispatched(revision)) return true;
        lock.lock();
        try {
            return isUndispatched(revision)
                    || streams.stream().anyMatch(stream -> stream.blocksCompaction(revision));
        } finally {
            lock.unlock();
        }
    }

    /**
     * Checks the streams that block physical compaction to a revision. One that has made no
     * progress since the previous check has stalled, and blocks no compaction until it reads again.
     */
    public void checkProgress(long revision) {
        if (isUndispatched(revision)) return;
        lock.lock();
        try {
            streams.forEach(stream -> stream.checkProgress(revision));
        } finally {
            lock.unlock();
        }
    }

    private boolean isUndispatched(long revision) {
        EventHistory.Node dispatched = lastDispatched;
        return dispatched != null && dispatched.revision < revision;
    }

    /**
     * Replaces the state for a snapshot install. All watchers become unsynced, and then read the
     * revisions that the new state adds.
     *
     * @param replacement installs the new state, resets the history and publishes the new snapshot
     */
    public void replaceState(Runnable replacement) {
        Set<WatchStream> streamsToWake = new LinkedHashSet<>();
        lock.lock();
        try {
            dispatchPending(streamsToWake);
            markAllUnsynced(streamsToWake);
            // The replacement finishes before the lock is released, so the next holder of the lock
            // either reads the new state or is woken.
            seqLock.write(replacement);
            if (watcherCount > 0) setLastDispatched(history.newest());
        } finally {
            lock.unlock();
        }
        wake(streamsToWake);
    }

    private void markAllUnsynced(Set<WatchStream> streamsToWake) {
        for (WatchStream stream : streams) {
            for (Watcher watcher : stream.watchers.values()) {
                if (watcher.state != Watcher.State.SYNCED) continue;
                long undispatched = requireNonNull(lastDispatched).revision + 1;
                markUnsynced(watcher, Math.max(watcher.nextRevision, undispatched));
            }
            streamsToWake.add(stream);
        }
    }

    private void markUnsynced(Watcher watcher, long nextRevision) {
        syncedWatchers.remove(watcher);
        watcher.nextRevision = nextRevision;
        addUnsynced(watcher);
    }

    // ---- dispatcher ----

    /** Dispatches all published revisions on the calling thread. */
    public void dispatch() {
        dispatchScheduled.set(false);
        Set<WatchStream> streamsToWake = new LinkedHashSet<>();
        lock.lock();
        try {
            dispatchPending(streamsToWake);
        } finally {
            lock.unlock();
        }
        wake(streamsToWake);
    }

    /** Dispatches all published revisions to the synced watchers. */
    private void dispatchPending(Set<WatchStream> streamsToWake) {
        if (lastDispatched == null) return;
        long revision = reader.revision();
        while (lastDispatched.revision < revision) {
            EventHistory.Node node = lastDispatched.next;
            if (node != null) {
                if (syncedWatchers.size() > 0) dispatch(node, streamsToWake);
            } else {
                node = findNode(Math.min(history.oldest().revision, revision));
                dispatchFromStore(lastDispatched.revision + 1, node.revision, streamsToWake);
            }
            lastDispatched = node;
            if (memory.isOverLimit()) evictSlowest(null);
        }
        history.retainAfter(lastDispatched.revision);
    }

    private void setLastDispatched(EventHistory.@Nullable Node dispatched) {
        lastDispatched = dispatched;
        history.retainAfter(lastDispatched == null ? Long.MAX_VALUE : lastDispatched.revision);
    }

    private void dispatch(EventHistory.Node node, Set<WatchStream> streamsToWake) {
        for (WatchEvent event : node.events) {
            matcher.match(event);
            if (matcher.referenceBytes() > MAX_DISPATCH_BYTES) markMatchedUnsynced(streamsToWake);
        }
        for (PendingEvents message : matcher.take()) {
            // If all events match, which is common, share the list as well.
            if (message.count == node.events.size()) message.events = node.events;
            message.storeRevision = node.revision;
            Watcher watcher = message.watcher;
            if (watcher.stream.offer(message)) watcher.nextRevision = node.revision + 1;
            else markUnsynced(watcher, node.revision);
            streamsToWake.add(watcher.stream);
        }
    }

    /**
     * Handles revisions that the history does not have, because they were too large or the
     * dispatcher fell behind. One scan finds the affected watchers, which then read the events
     * themselves.
     */
    private void dispatchFromStore(long first, long last, Set<WatchStream> streamsToWake) {
        if (syncedWatchers.size() == 0) return;
        try {
            reader.scan(
                    first,
                    0,
                    last,
                    event -> {
                        if (matcher.match(event)) markMatchedUnsynced(streamsToWake);
                        return syncedWatchers.size() > 0;
                    });
        } catch (StorageException e) {
            // The consumers repeat the read, and report the failure to their clients.
            markAllUnsynced(streamsToWake);
        }
    }

    private void markMatchedUnsynced(Set<WatchStream> streamsToWake) {
        for (PendingEvents message : matcher.take()) {
            markUnsynced(message.watcher, message.firstRevision);
            streamsToWake.add(message.watcher.stream);
        }
    }

    /** Marks a watcher as unsynced, behind the other unsynced watchers of its stream. */
    private void addUnsynced(Watcher watcher) {
        watcher.state = Watcher.State.UNSYNCED;
        watcher.unsyncedOrder = nextUnsyncedOrder++;
        watcher.stream.unsyncedWatchers.put(watcher.unsyncedOrder, watcher);
        watcher.stream.onUnsyncedWatchersChanged();
        unsyncedWatcherCount = unsyncedWatcherCount + 1;
    }

    private void removeUnsynced(Watcher watcher) {
        watcher.stream.unsyncedWatchers.remove(watcher.unsyncedOrder);
        watcher.stream.onUnsyncedWatchersChanged();
        unsyncedWatcherCount = unsyncedWatcherCount - 1;
    }

    private void addSynced(Watcher watcher) {
        watcher.state = Watcher.State.SYNCED;
        syncedWatchers.add(watcher);
    }

    private static void wake(Iterable<WatchStream> streamsToWake) {
        for (WatchStream stream : streamsToWake) wake(stream);
    }

    private static void wake(WatchStream stream) {
        if (stream.clearParked()) stream.wake();
    }

    // ---- eviction ----

    /**
     * Evicts all undelivered events if other responses are waiting for memory. Should be called
     * about once per second while streams are open.
     */
    public void evictIfContended() {
        if (!memory.isContended() || !lock.tryLock()) return;
        try {
            streams.forEach(this::evict);
        } finally {
            lock.unlock();
        }
    }

    /** Enforces the memory limit after a consumer has read events, which are spared. */
    void evictIfOverLimit(WatchStream consumer) {
        if (!memory.isOverLimit()) return;
        lock.lock();
        try {
            if (memory.isOverLimit()) evictSlowest(consumer);
        } finally {
            lock.unlock();
        }
    }

    /** Evicts from stalled streams first, and then from those that hold the most. */
    private void evictSlowest(@Nullable WatchStream spared) {
        record Candidate(WatchStream stream, boolean active, long bytes) {}
        List<Candidate> candidates = new ArrayList<>();
        for (WatchStream stream : streams) {
            long bytes = stream.evictableBytes();
            if (bytes > 0 && stream != spared) {
                candidates.add(new Candidate(stream, stream.clearActive(), bytes));
            }
        }
        candidates.sort(
                Comparator.comparing(Candidate::active)
                        .thenComparingLong(candidate -> -candidate.bytes()));
        for (Candidate candidate : candidates) {
            if (memory.hasHeadroom()) return;
            evict(candidate.stream());
        }
    }

    private void evict(WatchStream stream) {
        stream.evictPage();
        rewind(stream, stream.evictQueuedEvents(/* allProgress= */ false));
    }

    /** Makes watchers read undelivered events again. Their consumer is not parked. */
    private void rewind(WatchStream stream, List<PendingEvents> undelivered) {
        if (undelivered.isEmpty()) return;
        stream.rewindCount++;
        for (PendingEvents message : undelivered) {
            Watcher watcher = message.watcher;
            long nextRevision = Math.min(watcher.nextRevision, message.firstRevision);
            if (watcher.state == Watcher.State.SYNCED) markUnsynced(watcher, nextRevision);
            else watcher.nextRevision = nextRevision;
        }
        stream.onUnsyncedWatchersChanged();
    }

    // ---- called by streams ----

    long create(WatchStream stream, long watchId, WatchQuery query) {
        long id;
        lock.lock();
        try {
            if (stream.isClosed()) return WatchStream.ALL_WATCHES;
            id = createLocked(stream, watchId, query);
        } finally {
            lock.unlock();
        }
        wake(stream);
        return id;
    }

    void reject(WatchStream stream, String reason) {
        lock.lock();
        try {
            if (stream.isClosed()) return;
            stream.enqueueControl(new WatchMessage.Rejected(reader.revision(), reason));
        } finally {
            lock.unlock();
        }
        wake(stream);
    }

    private long createLocked(WatchStream stream, long watchId, WatchQuery query) {
        KeyRange range = keyRangeOf(query);
        String rejectionReason = rejectionReason(stream, watchId, query, range);
        if (rejectionReason == null && !memory.tryAddWatcher(query)) {
            rejectionReason = EtcdError.OVERLOADED.message();
        }
        if (rejectionReason != null) {
            stream.enqueueControl(new WatchMessage.Rejected(reader.revision(), rejectionReason));
            return WatchStream.ALL_WATCHES;
        }
        long id = watchId == 0 ? stream.nextFreeId() : watchId;
        Watcher watcher = new Watcher(stream, id, query, range, reader.compactRevision());
        stream.watchers.put(id, watcher);
        // Must precede reading the published revision; see onPublished().
        watcherCount++;
        long revision = reader.revision();
        if (lastDispatched == null) setLastDispatched(findNode(revision));
        stream.enqueueControl(new WatchMessage.Created(id, revision, query));
        boolean startsInPast = query.startRevision() != 0 && query.startRevision() <= revision;
        watcher.nextRevision =
                startsInPast
                        ? query.startRevision()
                        : Math.max(revision + 1, query.startRevision());
        if (startsInPast) addUnsynced(watcher);
        else addSynced(watcher);
        if (startsInPast && watcher.nextRevision < watcher.compactRevision) endCompacted(watcher);
        return id;
    }

    /**
     * Returns the range of a query. As in etcd, an empty key means the smallest key, a single zero
     * byte.
     */
    private static KeyRange keyRangeOf(WatchQuery query) {
        byte[] key = query.key().length == 0 ? new byte[1] : query.key();
        return KeyRange.of(key, query.rangeEnd());
    }

    /** Returns why a watch cannot be created, or null if it can. */
    private static @Nullable String rejectionReason(
            WatchStream stream, long watchId, WatchQuery query, KeyRange range) {
        if (query.startRevision() < 0) return EtcdError.COMPACTED.message();
        boolean bounded = !range.single() && range.to() != null;
        if (bounded && Arrays.compareUnsigned(range.from(), range.to()) >= 0) {
            return "mvcc: watcher range is empty";
        }
        if (watchId != 0 && stream.watchers.containsKey(watchId)) {
            return "mvcc: duplicate watch ID provided on the WatchStream";
        }
        return null;
    }

    /** Returns the history node of a published revision, or an unlinked node if it is trimmed. */
    private EventHistory.Node findNode(long revision) {
        EventHistory.Node node = history.newest();
        while (node.revision != revision) {
            EventHistory.Node next = node.next;
            node = next != null && node.revision < revision ? next : history.oldest();
            if (node.revision > revision) return new EventHistory.Node(revision, List.of());
        }
        return node;
    }

    boolean cancel(WatchStream stream, long watchId) {
        lock.lock();
        try {
            Watcher watcher = stream.watchers.remove(watchId);
            if (watcher == null) return false;
            end(watcher);
            stream.enqueueControl(new WatchMessage.Canceled(watchId, reader.revision()));
        } finally {
            lock.unlock();
        }
        wake(stream);
        return true;
    }

    /** Ends a watcher and removes it from everything except its stream's map. */
    private void end(Watcher watcher) {
        switch (watcher.state) {
            case SYNCED -> syncedWatchers.remove(watcher);
            case UNSYNCED -> removeUnsynced(watcher);
            case ENDED -> {
                return;
            }
        }
        watcher.state = Watcher.State.ENDED;
        memory.removeWatcher(watcher.query);
        watcherCount--;
        if (watcherCount == 0) setLastDispatched(null);
    }

    private void endCompacted(Watcher watcher) {
        end(watcher);
        watcher.stream.watchers.remove(watcher.id);
        watcher.stream.enqueueControl(
                new WatchMessage.Compacted(watcher.id, reader.compactRevision()));
    }

    boolean queueProgress(WatchStream stream) {
        return queueProgress(
                stream,
                revision -> {
                    if (stream.watchers.isEmpty() || !stream.unsyncedWatchers.isEmpty()) {
                        return null;
                    }
                    for (Watcher watcher : stream.watchers.values()) {
                        if (watcher.query.startRevision() > revision) return null;
                    }
                    return new WatchMessage.Progress(WatchStream.ALL_WATCHES, revision);
                });
    }

    boolean queueProgress(WatchStream stream, long watchId) {
        return queueProgress(
                stream,
                revision -> {
                    Watcher watcher = stream.watchers.get(watchId);
                    boolean upToDate =
                            watcher != null
                                    && watcher.state == Watcher.State.SYNCED
                                    && watcher.query.startRevision() <= revision;
                    return upToDate ? new WatchMessage.Progress(watchId, revision) : null;
                });
    }

    private interface ProgressFactory {
        /** Returns the notification for a revision, or null if progress cannot be reported. */
        WatchMessage.@Nullable Progress create(long revision);
    }

    private boolean queueProgress(WatchStream stream, ProgressFactory factory) {
        Set<WatchStream> streamsToWake = new LinkedHashSet<>();
        boolean queued;
        lock.lock();
        try {
            // Queue all published events before the notification that covers them.
            dispatchPending(streamsToWake);
            WatchMessage.Progress message =
                    lastDispatched == null ? null : factory.create(lastDispatched.revision);
            queued = message != null;
            if (message != null) {
                stream.enqueueControl(message);
                streamsToWake.add(stream);
            }
        } finally {
            lock.unlock();
        }
        wake(streamsToWake);
        return queued;
    }

    void close(WatchStream stream) {
        lock.lock();
        try {
            if (!stream.isClosed()) end(stream);
        } finally {
            lock.unlock();
        }
    }

    private void end(WatchStream stream) {
        stream.watchers.values().forEach(this::end);
        stream.markClosed();
        streams.remove(stream);
        streamCount = streams.size();
    }

    // ---- called by consumers ----

    /**
     * Turns dequeued events into a message, with their previous key-values if requested.
     *
     * @return null if the events could not be read because of compaction; the watcher is rewound
     */
    @Nullable WatchMessage deliver(PendingEvents pending) {
        Watcher watcher = pending.watcher;
        List<WatchEvent> events = smallEvents(pending);
        if (events != null) {
            deliveredEvents.add(pending.count);
            return new WatchMessage.Events(
                    watcher.id, pending.storeRevision, events, watcher.query);
        }
        EventCursor cursor = new EventCursor(this, pending);
        pending.events = null;
        watcher.stream.setCursor(cursor);
        try {
            cursor.peek();
        } catch (EtcdException compacted) {
            watcher.stream.setCursor(null);
            putBack(pending);
            return null;
        }
        evictIfOverLimit(watcher.stream);
        deliveredEvents.add(pending.count);
        return new WatchMessage.LargeEvents(
                watcher.id, pending.storeRevision, cursor, watcher.query);
    }

    private void putBack(PendingEvents pending) {
        WatchStream stream = pending.watcher.stream;
        lock.lock();
        try {
            rewind(stream, stream.evictQueuedEvents(/* allProgress= */ true));
            rewind(stream, List.of(pending));
        } finally {
            lock.unlock();
        }
    }

    /** Returns the events as they are delivered, or null if they are large. */
    private @Nullable List<WatchEvent> smallEvents(PendingEvents pending) {
        List<WatchEvent> events = pending.events;
        WatchQuery query = pending.watcher.query;
        if (events == null || pending.eventBytes > MAX_SMALL_MESSAGE_BYTES) return null;
        if (!query.prevKv()) return events;
        while (true) {
            long compactRevision = reader.oldestRevision(pending.watcher);
            List<WatchEvent> loaded =
                    seqLock.read(() -> withPrevious(events, query, compactRevision));
            if (compactRevision != reader.oldestRevision(pending.watcher)) continue;
            return loaded.isEmpty() ? null : loaded;
        }
    }

    /** Adds the previous key-values, or returns an empty list if they make the message large. */
    private List<WatchEvent> withPrevious(
            List<WatchEvent> events, WatchQuery query, long compactRevision) {
        List<WatchEvent> loaded = new ArrayList<>(events.size());
        long remainingBytes = MAX_SMALL_MESSAGE_BYTES;
        try (var previous = reader.previousLoader(query, compactRevision)) {
            for (WatchEvent event : events) {
                WatchEvent complete = previous.load(event, remainingBytes);
                if (complete == null || complete.bytes() > remainingBytes) return List.of();
                remainingBytes -= complete.bytes();
                loaded.add(complete);
            }
        }
        return loaded;
    }

    /** Returns whether the hub is closed, after which the store may be closed or reused. */
    boolean isClosed() {
        return closed;
    }

    void onQueued(PendingEvents message) {
        memory.retain(message.events);
        queuedEvents.add(message.count);
    }

    void onDequeued(PendingEvents message) {
        memory.release(message.events);
        queuedEvents.add(-message.count);
    }

    /**
     * Queues one batch of missed events for the unsynced watchers of a stream.
     *
     * @return the stream's first message, if any. It is dequeued before another thread can evict
     *     it, which guarantees progress
     */
    WatchStream.@Nullable Queued readHistory(WatchStream stream) {
        memory.batchReads.acquireUninterruptibly();
        try {
            if (pacer.claimYield()) FairYield.yieldCarrier();
            List<Watcher> watchers;
            long rewindCount;
            lock.lock();
            try {
                watchers =
                        stream.unsyncedWatchers.values().stream()
                                .limit(HistoryBatch.MAX_WATCHERS)
                                .toList();
                rewindCount = stream.rewindCount;
            } finally {
                lock.unlock();
            }
            HistoryBatch batch = seqLock.read(() -> HistoryBatch.read(reader, watchers));
            pacer.recordBatch(watchers.size(), batch.scannedBytes);
            lock.lock();
            try {
                if (rewindCount == stream.rewindCount) enqueue(batch, watchers);
                if (memory.isOverLimit()) evictSlowest(stream);
                return stream.dequeueAfterHistory();
            } finally {
                lock.unlock();
            }
        } finally {
            memory.batchReads.release();
        }
    }

    private void enqueue(HistoryBatch batch, List<Watcher> watchers) {
        for (PendingEvents message : batch.messages) {
            if (message.watcher.state == Watcher.State.UNSYNCED) {
                message.watcher.stream.enqueue(message);
            }
        }
        for (Watcher watcher : batch.compactedWatchers) {
            if (watcher.state == Watcher.State.UNSYNCED) endCompacted(watcher);
        }
        for (Watcher watcher : watchers) {
            if (watcher.state != Watcher.State.UNSYNCED) continue;
            watcher.nextRevision = Math.max(watcher.nextRevision, batch.endRevision + 1);
            removeUnsynced(watcher);
            if (batch.endRevision < requireNonNull(lastDispatched).revision) addUnsynced(watcher);
            else addSynced(watcher);
        }
    }
}
