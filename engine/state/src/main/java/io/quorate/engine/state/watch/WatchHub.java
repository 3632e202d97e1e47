package io.quorate.engine.state.watch;

import io.quorate.engine.state.index.KeyRange;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.mvcc.IndexSnapshot;
import io.quorate.engine.state.mvcc.StateSeqLock;
import io.quorate.spi.storage.StateStore;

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
 * All watches of a state machine.
 *
 * <p>How an event gets to a reader: the apply thread appends each revision to the {@link
 * EventHistory}, publishes it, and starts the dispatcher, or does the dispatcher's work where that
 * is little; it never waits for the hub's lock. The dispatcher finds the watches of each event in
 * an index, queues messages with the shared event on their streams, and wakes the readers. A watch
 * that is behind, because it starts in the past or because its stream's queue was full, is not in
 * that index: its reader reads the history itself ({@link HistoryReader}) and puts the watch into
 * the index when it has reached what was dispatched.
 *
 * <p>Laws, for each watch:
 *
 * <ul>
 *   <li>It sees every event of its range from its start on, once, in order of revisions and inside
 *       a revision in the order of changes; all of a revision together (T23).
 *   <li>It ends with {@link WatchMessage.Compacted} rather than miss one.
 *   <li>A progress message never comes before an event that it covers (T5).
 *   <li>No event is told before reads see it.
 * </ul>
 *
 * <p>How a service of this process uses it:
 *
 * {@snippet :
 * Semaphore news = new Semaphore(0);
 * try (WatchStream stream = state.watches().open(news::release)) {
 *     stream.create(0, WatchQuery.key(key, revision + 1));
 *     while (true) {
 *         for (WatchMessage m = stream.next(); m != null; m = stream.next()) handle(m);
 *         news.acquire();
 *     }
 * }
 * }
 */
public final class WatchHub implements AutoCloseable {
    /** Watches times events up to which the apply thread dispatches a revision. */
    private static final int MAX_INLINE_DISPATCH_WORK = 128;

    private final StateStore store;
    private final EventHistory history;
    private final Supplier<IndexSnapshot> snapshots;
    private final StateSeqLock seqLock;
    private final Executor dispatcher;
    private final AtomicBoolean dispatching = new AtomicBoolean();

    /** Guards the fields below, the streams' watches and the watches' states. Short. */
    private final ReentrantLock lock = new ReentrantLock();

    private final Set<WatchStream> streams = new HashSet<>();
    private final WatcherIndex synced = new WatcherIndex();

    /** Watches; read without the lock by the apply thread. */
    private volatile int watcherCount;

    // These two are read without the lock, which is held while a snapshot is put in place.
    private volatile int unsyncedCount;
    private volatile int streamCount;

    private volatile boolean closed;

    /** The last revision dispatched; null while there are no watches, to keep no history alive. */
    private EventHistory.Node lastDispatched;

    /** The watchers that the revision being dispatched concerns. */
    private final List<Watcher> matchedWatchers = new ArrayList<>();

    private WatchEvent event;
    private final Consumer<Watcher> collect = this::collect;

    private final LongAdder queuedEvents = new LongAdder();
    private final LongAdder deliveredEvents = new LongAdder();

    /**
     * @param dispatcher runs a short task soon, never rejects, and may run it at once
     */
    public WatchHub(
            StateStore store,
            EventHistory history,
            Supplier<IndexSnapshot> snapshots,
            StateSeqLock seqLock,
            Executor dispatcher) {
        this.store = store;
        this.history = history;
        this.snapshots = snapshots;
        this.seqLock = seqLock;
        this.dispatcher = dispatcher;
    }

    /**
     * A new stream without watches.
     *
     * @param onAvailable called when there is something to read after {@link WatchStream#next} has
     *     answered null, and for the first message; by any thread that changes the state or the
     *     stream, so it must only start or notify the reader
     */
    public WatchStream streamCount(Runnable onAvailable) {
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

    /** Ends all streams with {@link WatchMessage.Closed}. A second call does nothing. */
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

    /** Streams open now (ME-31). */
    public int streamCount() {
        return streamCount;
    }

    /** Watches now (ME-31). */
    public int watcherCount() {
        return watcherCount;
    }

    /** Watches that are behind now (ME-31). */
    public int slowWatcherCount() {
        return unsyncedCount;
    }

    /** Events that wait for their readers now, counted for each watch (ME-31). */
    public long pendingEventCount() {
        return queuedEvents.sum();
    }

    /** Events handed to readers since the start, counted for each watch (ME-31). */
    public long deliveredEventCount() {
        return deliveredEvents.sum();
    }

    // ---- the apply thread

    /** A revision was published. */
    public void onPublished() {
        // A watch that is created after this look starts after the revision, or reads it itself.
        if (watcherCount == 0 || dispatching.get() || tryDispatchInline()) return;
        if (dispatching.compareAndSet(false, true)) dispatcher.execute(this::dispatch);
    }

    /** Dispatches the newest revision in this thread, if that costs less than to wake another. */
    private boolean tryDispatchInline() {
        EventHistory.Node newest = history.newest();
        if ((long) watcherCount * newest.events.size() > MAX_INLINE_DISPATCH_WORK
                || !lock.tryLock()) return false;
        Set<WatchStream> toWake = new LinkedHashSet<>();
        try {
            if (lastDispatched == null || lastDispatched.next != newest) return false;
            dispatchPending(toWake);
        } finally {
            lock.unlock();
        }
        if (toWake.size() > 1) dispatcher.execute(() -> wake(toWake));
        else wake(toWake);
        return true;
    }

    /**
     * Replaces the state under the watches: those that had all of the old state read what the new
     * one has beyond it, as if they had fallen behind (T6).
     *
     * @param replacement puts the new state into the store, restarts the history and publishes
     */
    public void replaceState(Runnable replacement) {
        Set<WatchStream> toWake = new LinkedHashSet<>();
        lock.lock();
        try {
            dispatchPending(toWake);
            for (WatchStream stream : streams) {
                for (Watcher watcher : stream.watchers.values()) markUnsynced(watcher);
                toWake.add(stream);
            }
            // Over before the lock is free: whoever gets that reads the new state, or is woken.
            seqLock.write(replacement);
            if (watcherCount > 0) setLastDispatched(history.newest());
        } finally {
            lock.unlock();
        }
        wake(toWake);
    }

    private void markUnsynced(Watcher watcher) {
        if (watcher.state != Watcher.State.SYNCED) return;
        watcher.nextRevision = Math.max(watcher.nextRevision, lastDispatched.revision + 1);
        synced.remove(watcher);
        addUnsynced(watcher);
    }

    // ---- the dispatcher

    private void dispatch() {
        dispatching.set(false);
        Set<WatchStream> toWake = new LinkedHashSet<>();
        lock.lock();
        try {
            dispatchPending(toWake);
        } finally {
            lock.unlock();
        }
        wake(toWake);
    }

    /** Gives all that is published to the watches in the index. */
    private void dispatchPending(Set<WatchStream> toWake) {
        if (lastDispatched == null) return;
        long revision = snapshots.get().revision();
        for (EventHistory.Node node = lastDispatched.next;
                node != null && node.revision <= revision;
                node = lastDispatched.next) {
            if (synced.size() > 0) dispatch(node, toWake);
            lastDispatched = node;
        }
        history.retainAfter(lastDispatched.revision);
    }

    private void setLastDispatched(EventHistory.Node dispatched) {
        lastDispatched = dispatched;
        history.retainAfter(lastDispatched == null ? Long.MAX_VALUE : lastDispatched.revision);
    }

    private void dispatch(EventHistory.Node node, Set<WatchStream> toWake) {
        for (WatchEvent candidate : node.events) {
            event = candidate;
            synced.visit(candidate.key(), collect);
        }
        for (Watcher watcher : matchedWatchers) {
            List<WatchEvent> events = watcher.takeCollected();
            // Mostly all of them: then the messages share the list too.
            if (events.size() == node.events.size()) events = node.events;
            enqueue(watcher, events, node);
            toWake.add(watcher.stream);
        }
        matchedWatchers.clear();
    }

    private void collect(Watcher watcher) {
        if (watcher.accepts(event) && watcher.collect(event)) matchedWatchers.add(watcher);
    }

    private void enqueue(Watcher watcher, List<WatchEvent> events, EventHistory.Node node) {
        var message = new WatchMessage.Events(watcher.id, node.revision, events, watcher.query);
        if (watcher.stream.offer(message, node)) {
            watcher.nextRevision = node.revision + 1;
            queuedEvents.add(events.size());
        } else {
            synced.remove(watcher);
            watcher.nextRevision = node.revision;
            addUnsynced(watcher);
        }
    }

    private void addUnsynced(Watcher watcher) {
        watcher.state = Watcher.State.UNSYNCED;
        watcher.stream.unsynced.add(watcher);
        watcher.unsyncedAt = watcher.stream.onUnsynced();
        unsyncedCount = unsyncedCount + 1;
    }

    private void addSynced(Watcher watcher) {
        watcher.state = Watcher.State.SYNCED;
        synced.add(watcher);
    }

    private static void wake(Iterable<WatchStream> toWake) {
        for (WatchStream stream : toWake) wake(stream);
    }

    private static void wake(WatchStream stream) {
        if (stream.clearParked()) stream.wake();
    }

    // ---- the streams

    long create(WatchStream stream, long watchId, WatchQuery query) {
        long id;
        lock.lock();
        try {
            if (stream.isClosed()) return WatchStream.ALL;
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
            stream.enqueueControl(new WatchMessage.Rejected(snapshots.get().revision(), reason));
        } finally {
            lock.unlock();
        }
        wake(stream);
    }

    private long createLocked(WatchStream stream, long watchId, WatchQuery query) {
        KeyRange range = range(query);
        String rejection = rejectionReason(stream, watchId, query, range);
        if (rejection != null) {
            stream.enqueueControl(new WatchMessage.Rejected(snapshots.get().revision(), rejection));
            return WatchStream.ALL;
        }
        long id = watchId == 0 ? stream.nextFreeId() : watchId;
        Watcher watcher = new Watcher(stream, id, query, range);
        stream.watchers.put(id, watcher);
        // Before the look at what is published, see published().
        watcherCount++;
        if (lastDispatched == null) history.retainAfter(0);
        EventHistory.Node oldest = history.oldest();
        long revision = snapshots.get().revision();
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

    /** An empty key stands for the smallest one, which is one zero byte (WA-04). */
    private static KeyRange range(WatchQuery query) {
        byte[] key = query.key().length == 0 ? new byte[1] : query.key();
        return KeyRange.of(key, query.rangeEnd());
    }

    /** Null when there is nothing against it. */
    private static String rejectionReason(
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
     * @param oldest taken before the revision was
     */
    private EventHistory.Node findNode(EventHistory.Node oldest, long revision) {
        EventHistory.Node newest = history.newest();
        if (newest.revision <= revision) return newest;
        EventHistory.Node node = oldest;
        while (node.next.revision <= revision) node = node.next;
        return node;
    }

    boolean cancel(WatchStream stream, long watchId) {
        lock.lock();
        try {
            Watcher watcher = stream.watchers.remove(watchId);
            if (watcher == null) return false;
            end(watcher);
            stream.enqueueControl(new WatchMessage.Canceled(watchId, snapshots.get().revision()));
        } finally {
            lock.unlock();
        }
        wake(stream);
        return true;
    }

    /** Takes a watch out of wherever it is, apart from its stream's map. */
    private void end(Watcher watcher) {
        switch (watcher.state) {
            case SYNCED -> synced.remove(watcher);
            case UNSYNCED -> {
                watcher.stream.unsynced.remove(watcher);
                if (watcher.stream.unsynced.isEmpty()) watcher.stream.onAllSynced();
                unsyncedCount = unsyncedCount - 1;
            }
            case ENDED -> {
                return;
            }
        }
        watcher.state = Watcher.State.ENDED;
        watcherCount--;
        if (watcherCount == 0) setLastDispatched(null);
    }

    boolean progress(WatchStream stream) {
        return progress(
                stream,
                revision -> {
                    if (stream.watchers.isEmpty() || !stream.unsynced.isEmpty()) return null;
                    for (Watcher watcher : stream.watchers.values()) {
                        if (watcher.query.startRevision() > revision) return null;
                    }
                    return new WatchMessage.Progress(WatchStream.ALL, revision);
                });
    }

    boolean progress(WatchStream stream, long watchId) {
        return progress(
                stream,
                revision -> {
                    Watcher watcher = stream.watchers.get(watchId);
                    boolean toWake =
                            watcher != null
                                    && watcher.state == Watcher.State.SYNCED
                                    && watcher.query.startRevision() <= revision;
                    return toWake ? new WatchMessage.Progress(watchId, revision) : null;
                });
    }

    private interface ProgressFactory {
        /** Null when it cannot be told. */
        WatchMessage.Progress create(long revision);
    }

    private boolean progress(WatchStream stream, ProgressFactory progress) {
        Set<WatchStream> toWake = new LinkedHashSet<>();
        boolean queued;
        lock.lock();
        try {
            // All that is published is queued before the message that covers it.
            dispatchPending(toWake);
            WatchMessage.Progress message =
                    lastDispatched == null ? null : progress.create(lastDispatched.revision);
            queued = message != null;
            if (queued) {
                stream.enqueueControl(message);
                toWake.add(stream);
            }
        } finally {
            lock.unlock();
        }
        wake(toWake);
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

    // ---- the readers

    /** Counts what a reader takes. */
    void onDelivered(WatchMessage message) {
        if (message instanceof WatchMessage.Events events) {
            deliveredEvents.add(events.events().size());
            if (events.prevKv()) loadPrevKvs(events);
        }
    }

    private void loadPrevKvs(WatchMessage.Events events) {
        seqLock.read(() -> {
            HistoryReader.loadPrevKvs(events, store, snapshots);
            return events;
        });
    }

    /** From then on the store may be somebody else's. */
    boolean isClosed() {
        return closed;
    }

    void onDequeued(int events) {
        queuedEvents.add(-events);
    }

    /** Gives the watches of a stream that are behind a piece of what they miss. */
    void readHistory(WatchStream stream, ArrayDeque<WatchMessage> output) {
        List<Watcher> unsynced;
        lock.lock();
        try {
            unsynced = new ArrayList<>(stream.unsynced.size());
            for (Watcher watcher : stream.unsynced) {
                if (stream.canReadHistory(watcher.unsyncedAt)) unsynced.add(watcher);
            }
        } finally {
            lock.unlock();
        }
        if (unsynced.isEmpty()) return;
        long sequence = seqLock.sequence();
        HistoryReader.Batch batch = new HistoryReader(store, history, snapshots).read(unsynced);
        // Read from two states; the reader is woken when there is one again.
        if (!seqLock.validate(sequence)) return;
        output.addAll(batch.messages());
        lock.lock();
        try {
            for (Watcher watcher : batch.compacted()) endCompacted(watcher, batch, output);
            for (Watcher watcher : unsynced) advance(watcher, batch);
            if (stream.unsynced.isEmpty()) stream.onAllSynced();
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
     * The watch has all up to the end of the piece; if that was dispatched, it joins the others.
     */
    private void advance(Watcher watcher, HistoryReader.Batch batch) {
        if (watcher.state != Watcher.State.UNSYNCED) return;
        watcher.nextRevision = Math.max(watcher.nextRevision, batch.endRevision() + 1);
        if (batch.endRevision() < lastDispatched.revision) return;
        watcher.stream.unsynced.remove(watcher);
        unsyncedCount = unsyncedCount - 1;
        addSynced(watcher);
    }
}
