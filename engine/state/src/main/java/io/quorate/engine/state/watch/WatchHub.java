package io.quorate.engine.state.watch;

import static java.util.Objects.requireNonNull;

import io.quorate.engine.state.index.KeyRange;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.mvcc.IndexSnapshot;
import io.quorate.engine.state.mvcc.StateSeqLock;
import io.quorate.spi.storage.StateStore;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Manages all watches of a state machine; the equivalent of etcd's {@code watchableStore}.
 * Thread-safe.
 *
 * <p>The apply thread appends each revision to the {@link EventHistory}, publishes it and schedules
 * the dispatcher. If there is little to do, it dispatches inline instead; it never blocks on the
 * hub's lock. The dispatcher looks up the synced watchers for each event, queues messages on their
 * streams, and wakes the consumers.
 *
 * <p>A watcher is unsynced if it starts at a past revision or its stream's queue was full. The
 * dispatcher ignores it. Instead, its consumer reads the missed events with a {@link
 * HistoryReader}, and marks the watcher as synced once it has caught up.
 *
 * <p>Guarantees for each watch:
 *
 * <ul>
 *   <li>It receives every event in its range from its start revision onward, exactly once and in
 *       order. The events of one revision are delivered together.
 *   <li>If it cannot receive an event because of compaction, it ends with {@link
 *       WatchMessage.Compacted}.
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

    private final StateStore store;
    private final EventHistory history;
    private final Supplier<IndexSnapshot> snapshotSupplier;
    private final StateSeqLock seqLock;
    private final Executor dispatcher;
    private final AtomicBoolean dispatchScheduled = new AtomicBoolean();

    /**
     * Guards the fields below, each stream's watchers, and the watchers' states. Normally held only
     * briefly.
     */
    private final ReentrantLock lock = new ReentrantLock();

    private final Set<WatchStream> streams = new HashSet<>();
    private final WatcherIndex syncedWatchers = new WatcherIndex();

    /** The apply thread reads this without the lock. */
    private volatile int watcherCount;

    // These two counters are volatile so that reading them does not need the lock, which is held
    // throughout a snapshot install.
    private volatile int unsyncedWatcherCount;
    private volatile int streamCount;

    private volatile boolean closed;

    /**
     * The history node of the last dispatched revision. Null while there are no watchers, so that
     * no history is retained.
     */
    private EventHistory.@Nullable Node lastDispatched;

    /** The watchers that match the revision being dispatched. */
    private final List<Watcher> matchedWatchers = new ArrayList<>();

    /** The event that {@link #collector} matches against. */
    @SuppressWarnings("NullAway.Init")
    private WatchEvent currentEvent;

    private final Consumer<Watcher> collector = this::collectIfAccepted;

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
            Executor dispatcher) {
        this.store = store;
        this.history = history;
        this.snapshotSupplier = snapshotSupplier;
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
            } else stream.enqueueControl(new WatchMessage.Closed());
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
                || !lock.tryLock()) return false;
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
            for (WatchStream stream : streams) {
                for (Watcher watcher : stream.watchers.values()) markUnsynced(watcher);
                streamsToWake.add(stream);
            }
            // The replacement finishes before the lock is released, so the next holder of the lock
            // either reads the new state or is woken.
            seqLock.write(replacement);
            if (watcherCount > 0) setLastDispatched(history.newest());
        } finally {
            lock.unlock();
        }
        wake(streamsToWake);
    }

    private void markUnsynced(Watcher watcher) {
        if (watcher.state != Watcher.State.SYNCED) return;
        watcher.nextRevision =
                Math.max(watcher.nextRevision, requireNonNull(lastDispatched).revision + 1);
        syncedWatchers.remove(watcher);
        addUnsynced(watcher);
    }

    // ---- dispatcher ----

    private void dispatch() {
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
        long revision = snapshotSupplier.get().revision();
        for (EventHistory.Node node = lastDispatched.next;
                node != null && node.revision <= revision;
                node = lastDispatched.next) {
            if (syncedWatchers.size() > 0) dispatch(node, streamsToWake);
            lastDispatched = node;
        }
        history.retainAfter(lastDispatched.revision);
    }

    private void setLastDispatched(EventHistory.@Nullable Node dispatched) {
        lastDispatched = dispatched;
        history.retainAfter(lastDispatched == null ? Long.MAX_VALUE : lastDispatched.revision);
    }

    private void dispatch(EventHistory.Node node, Set<WatchStream> streamsToWake) {
        for (WatchEvent event : node.events) {
            currentEvent = event;
            syncedWatchers.visit(event.key(), collector);
        }
        for (Watcher watcher : matchedWatchers) {
            List<WatchEvent> events = watcher.takeCollected();
            // If all events match, which is common, share the list as well.
            if (events.size() == node.events.size()) events = node.events;
            enqueue(watcher, events, node);
            streamsToWake.add(watcher.stream);
        }
        matchedWatchers.clear();
    }

    private void collectIfAccepted(Watcher watcher) {
        if (watcher.accepts(currentEvent) && watcher.collect(currentEvent)) {
            matchedWatchers.add(watcher);
        }
    }

    private void enqueue(Watcher watcher, List<WatchEvent> events, EventHistory.Node node) {
        var message = new WatchMessage.Events(watcher.id, node.revision, events, watcher.query);
        if (watcher.stream.offer(message, node)) {
            watcher.nextRevision = node.revision + 1;
            queuedEvents.add(events.size());
        } else {
            syncedWatchers.remove(watcher);
            watcher.nextRevision = node.revision;
            addUnsynced(watcher);
        }
    }

    private void addUnsynced(Watcher watcher) {
        watcher.state = Watcher.State.UNSYNCED;
        watcher.stream.unsyncedWatchers.add(watcher);
        watcher.unsyncedAtDrainCount = watcher.stream.onUnsynced();
        unsyncedWatcherCount = unsyncedWatcherCount + 1;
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
            stream.enqueueControl(
                    new WatchMessage.Rejected(snapshotSupplier.get().revision(), reason));
        } finally {
            lock.unlock();
        }
        wake(stream);
    }

    private long createLocked(WatchStream stream, long watchId, WatchQuery query) {
        KeyRange range = keyRangeOf(query);
        String rejectionReason = rejectionReason(stream, watchId, query, range);
        if (rejectionReason != null) {
            stream.enqueueControl(
                    new WatchMessage.Rejected(snapshotSupplier.get().revision(), rejectionReason));
            return WatchStream.ALL_WATCHES;
        }
        long id = watchId == 0 ? stream.nextFreeId() : watchId;
        Watcher watcher = new Watcher(stream, id, query, range);
        stream.watchers.put(id, watcher);
        // Must precede reading the published revision; see onPublished().
        watcherCount++;
        if (lastDispatched == null) history.retainAfter(0);
        EventHistory.Node oldest = history.oldest();
        long revision = snapshotSupplier.get().revision();
        if (lastDispatched == null) setLastDispatched(findNode(oldest, revision));
        stream.enqueueControl(new WatchMessage.Created(id, revision, query));
        boolean startsInPast = query.startRevision() != 0 && query.startRevision() <= revision;
        watcher.nextRevision =
                startsInPast
                        ? query.startRevision()
                        : Math.max(revision + 1, query.startRevision());
        if (startsInPast) addUnsynced(watcher);
        else addSynced(watcher);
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

    /**
     * Returns the history node of a revision.
     *
     * @param oldest must have been obtained before {@code revision}
     */
    private EventHistory.Node findNode(EventHistory.Node oldest, long revision) {
        EventHistory.Node newest = history.newest();
        if (newest.revision <= revision) return newest;
        EventHistory.Node node = oldest;
        // The list is retained, and continues past the revision.
        while (requireNonNull(node.next).revision <= revision) node = requireNonNull(node.next);
        return node;
    }

    boolean cancel(WatchStream stream, long watchId) {
        lock.lock();
        try {
            Watcher watcher = stream.watchers.remove(watchId);
            if (watcher == null) return false;
            end(watcher);
            stream.enqueueControl(
                    new WatchMessage.Canceled(watchId, snapshotSupplier.get().revision()));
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
            case UNSYNCED -> {
                watcher.stream.unsyncedWatchers.remove(watcher);
                if (watcher.stream.unsyncedWatchers.isEmpty()) watcher.stream.onAllSynced();
                unsyncedWatcherCount = unsyncedWatcherCount - 1;
            }
            case ENDED -> {
                return;
            }
        }
        watcher.state = Watcher.State.ENDED;
        watcherCount--;
        if (watcherCount == 0) setLastDispatched(null);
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
     * Counts the events of a message that is being delivered, and loads their previous key-values
     * if requested.
     */
    void onDelivered(WatchMessage message) {
        if (message instanceof WatchMessage.Events events) {
            deliveredEvents.add(events.events().size());
            if (events.prevKv()) loadPrevKvs(events);
        }
    }

    private void loadPrevKvs(WatchMessage.Events events) {
        seqLock.read(() -> {
            HistoryReader.loadPrevKvs(events, store, snapshotSupplier);
            return events;
        });
    }

    /** Returns whether the hub is closed, after which the store may be closed or reused. */
    boolean isClosed() {
        return closed;
    }

    void onDequeued(int eventCount) {
        queuedEvents.add(-eventCount);
    }

    /** Reads one batch of missed events for the unsynced watchers of a stream. */
    void readHistory(WatchStream stream, ArrayDeque<WatchMessage> output) {
        List<Watcher> unsyncedWatchers;
        lock.lock();
        try {
            unsyncedWatchers = new ArrayList<>(stream.unsyncedWatchers.size());
            for (Watcher watcher : stream.unsyncedWatchers) {
                if (stream.canReadHistory(watcher.unsyncedAtDrainCount)) {
                    unsyncedWatchers.add(watcher);
                }
            }
        } finally {
            lock.unlock();
        }
        if (unsyncedWatchers.isEmpty()) return;
        long sequence = seqLock.sequence();
        HistoryReader.Batch batch =
                new HistoryReader(store, history, snapshotSupplier).read(unsyncedWatchers);
        // The read overlapped a snapshot install. The consumer is woken again when the install
        // completes.
        if (!seqLock.validate(sequence)) return;
        output.addAll(batch.messages());
        lock.lock();
        try {
            for (Watcher watcher : batch.compactedWatchers()) endCompacted(watcher, batch, output);
            for (Watcher watcher : unsyncedWatchers) advanceWatcher(watcher, batch);
            if (stream.unsyncedWatchers.isEmpty()) stream.onAllSynced();
        } finally {
            lock.unlock();
        }
    }

    private void endCompacted(
            Watcher watcher, HistoryReader.Batch batch, ArrayDeque<WatchMessage> output) {
        if (watcher.state != Watcher.State.UNSYNCED) return;
        end(watcher);
        watcher.stream.watchers.remove(watcher.id);
        output.add(new WatchMessage.Compacted(watcher.id, batch.compactRevision()));
    }

    /**
     * Advances a watcher past a batch, and marks it as synced if it has caught up with the
     * dispatcher.
     */
    private void advanceWatcher(Watcher watcher, HistoryReader.Batch batch) {
        if (watcher.state != Watcher.State.UNSYNCED) return;
        watcher.nextRevision = Math.max(watcher.nextRevision, batch.endRevision() + 1);
        if (batch.endRevision() < requireNonNull(lastDispatched).revision) return;
        watcher.stream.unsyncedWatchers.remove(watcher);
        unsyncedWatcherCount = unsyncedWatcherCount - 1;
        addSynced(watcher);
    }
}
