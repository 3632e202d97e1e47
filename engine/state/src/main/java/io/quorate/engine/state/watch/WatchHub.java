package io.quorate.engine.state.watch;

import static java.util.Objects.requireNonNull;

import io.quorate.api.common.Invariants;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.engine.state.index.KeyRange;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.mvcc.IndexSnapshot;
import io.quorate.engine.state.mvcc.RevisionPins;
import io.quorate.engine.state.mvcc.StateSeqLock;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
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
 * <p>The hub knows a stream only as a {@link WatcherGroup} with its {@link WatchQueue}.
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
 *   <li>The revision of a progress notification, or of a message with events, is lower than that of
 *       any event that the watch has yet to receive.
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

    final HistoryReader reader;
    final WatchMemory memory;
    private final CatchUpCache cache;
    private final StateSeqLock seqLock;
    private final EventHistory history;
    private final Executor dispatcher;
    private final AtomicBoolean dispatchScheduled = new AtomicBoolean();

    /**
     * Guards the fields below, each stream's watchers, and the watchers' states. Held only briefly,
     * except during a snapshot install and while the dispatcher reads the store.
     */
    private final ReentrantLock lock = new ReentrantLock();

    private final Set<WatcherGroup> groups = new LinkedHashSet<>();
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
        this.memory = new WatchMemory(budget);
        this.cache = new CatchUpCache(memory);
        this.reader = new HistoryReader(store, history, cache, snapshotSupplier, seqLock, pins);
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
        WatcherGroup group = new WatcherGroup(new WatchQueue(memory, onAvailable));
        boolean accepted;
        lock.lock();
        try {
            accepted = !closed;
            if (accepted) {
                groups.add(group);
                this.streamCount = groups.size();
            } else {
                group.queue.close();
                group.queue.enqueueControl(new WatchMessage.Closed());
            }
        } finally {
            lock.unlock();
        }
        if (!accepted) group.queue.wake();
        return new WatchStream(this, group, reader, memory);
    }

    /** Ends all streams with {@link WatchMessage.Closed}. Idempotent. */
    @Override
    public void close() {
        List<WatcherGroup> closedGroups;
        lock.lock();
        try {
            closed = true;
            closedGroups = List.copyOf(groups);
            for (WatcherGroup group : closedGroups) {
                end(group);
                group.queue.enqueueControl(new WatchMessage.Closed());
            }
        } finally {
            lock.unlock();
        }
        wake(closedGroups);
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
        return memory.queuedEventCount();
    }

    /** Returns the total number of delivered events, counted once per watcher. */
    public long deliveredEventCount() {
        return memory.deliveredEventCount();
    }

    /**
     * Checks that each watcher is in exactly the collections for its state, and that the counters
     * and the charged memory match the watchers and their queues. No consumer may be running.
     *
     * @throws AssertionError if an invariant is violated
     */
    public void checkInvariants() {
        lock.lock();
        try {
            List<Watcher> watchers =
                    groups.stream().flatMap(group -> group.watchers.values().stream()).toList();
            long unsynced = groups.stream().mapToLong(WatcherGroup::checkInvariants).sum();
            Invariants.checkTotal("the stream count", streamCount, groups.size());
            Invariants.checkTotal("the watcher count", watcherCount, watchers.size());
            Invariants.checkTotal("the unsynced watcher count", unsyncedWatcherCount, unsynced);
            Invariants.checkTotal(
                    "the synced watcher count", syncedWatchers.size(), watchers.size() - unsynced);
            Invariants.check(
                    (lastDispatched == null) == watchers.isEmpty(),
                    "history is retained exactly while there are watchers");
            memory.checkInvariants(
                    watchers,
                    groups.stream().mapToLong(group -> group.queue.checkInvariants()).sum());
        } finally {
            lock.unlock();
        }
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
        Set<WatcherGroup> groupsToWake = new LinkedHashSet<>();
        try {
            if (lastDispatched == null || lastDispatched.next != newest) return false;
            dispatchPending(groupsToWake);
        } finally {
            lock.unlock();
        }
        if (groupsToWake.size() > 1) dispatcher.execute(() -> wake(groupsToWake));
        else wake(groupsToWake);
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
                    || groups.stream().anyMatch(group -> group.blocksCompaction(revision));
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
            for (WatcherGroup group : groups) {
                if (group.blocksCompaction(revision)) group.queue.onCompactionCheck();
            }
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
        Set<WatcherGroup> groupsToWake = new LinkedHashSet<>();
        lock.lock();
        try {
            dispatchPending(groupsToWake);
            markAllUnsynced(groupsToWake);
            // The replacement finishes before the lock is released, so the next holder of the lock
            // either reads the new state or is woken.
            seqLock.write(replacement);
            if (watcherCount > 0) setLastDispatched(history.newest());
        } finally {
            lock.unlock();
        }
        wake(groupsToWake);
    }

    private void markAllUnsynced(Set<WatcherGroup> groupsToWake) {
        for (WatcherGroup group : groups) {
            for (Watcher watcher : group.watchers.values()) {
                if (watcher.state != Watcher.State.SYNCED) continue;
                long undispatched = requireNonNull(lastDispatched).revision + 1;
                markUnsynced(watcher, Math.max(watcher.nextRevision, undispatched));
            }
            groupsToWake.add(group);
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
        Set<WatcherGroup> groupsToWake = new LinkedHashSet<>();
        lock.lock();
        try {
            dispatchPending(groupsToWake);
        } finally {
            lock.unlock();
        }
        wake(groupsToWake);
    }

    /** Dispatches all published revisions to the synced watchers. */
    private void dispatchPending(Set<WatcherGroup> groupsToWake) {
        if (lastDispatched == null) return;
        long revision = reader.revision();
        while (lastDispatched.revision < revision) {
            EventHistory.Node node = lastDispatched.next;
            if (node != null) {
                if (syncedWatchers.size() > 0) dispatch(node, groupsToWake);
            } else {
                node = findNode(Math.min(history.oldest().revision, revision));
                dispatchFromStore(lastDispatched.revision + 1, node.revision, groupsToWake);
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

    private void dispatch(EventHistory.Node node, Set<WatcherGroup> groupsToWake) {
        for (WatchEvent event : node.events) {
            matcher.match(event);
            if (matcher.referenceBytes() > MAX_DISPATCH_BYTES) markMatchedUnsynced(groupsToWake);
        }
        for (PendingEvents message : matcher.take()) {
            // If all events match, which is common, share the list as well.
            if (message.count == node.events.size()) message.events = node.events;
            message.headerRevision = node.revision;
            Watcher watcher = message.watcher;
            if (watcher.group.queue.offer(message)) watcher.nextRevision = node.revision + 1;
            else markUnsynced(watcher, node.revision);
            groupsToWake.add(watcher.group);
        }
    }

    /**
     * Handles revisions that the history does not have, because they were too large or the
     * dispatcher fell behind. One scan finds the affected watchers, which then read the events
     * themselves.
     */
    private void dispatchFromStore(long first, long last, Set<WatcherGroup> groupsToWake) {
        if (syncedWatchers.size() == 0) return;
        try {
            reader.scan(
                    first,
                    0,
                    last,
                    event -> {
                        if (matcher.match(event)) markMatchedUnsynced(groupsToWake);
                        return syncedWatchers.size() > 0;
                    });
        } catch (StorageException e) {
            // The consumers repeat the read, and report the failure to their clients.
            markAllUnsynced(groupsToWake);
        }
    }

    private void markMatchedUnsynced(Set<WatcherGroup> groupsToWake) {
        for (PendingEvents message : matcher.take()) {
            markUnsynced(message.watcher, message.firstRevision);
            groupsToWake.add(message.watcher.group);
        }
    }

    /** Marks a watcher as unsynced, behind the other unsynced watchers of its stream. */
    private void addUnsynced(Watcher watcher) {
        watcher.state = Watcher.State.UNSYNCED;
        watcher.unsyncedOrder = nextUnsyncedOrder++;
        watcher.group.unsyncedWatchers.put(watcher.unsyncedOrder, watcher);
        watcher.group.onUnsyncedWatchersChanged();
        unsyncedWatcherCount = unsyncedWatcherCount + 1;
    }

    private void removeUnsynced(Watcher watcher) {
        watcher.group.unsyncedWatchers.remove(watcher.unsyncedOrder);
        watcher.group.onUnsyncedWatchersChanged();
        unsyncedWatcherCount = unsyncedWatcherCount - 1;
    }

    private void addSynced(Watcher watcher) {
        watcher.state = Watcher.State.SYNCED;
        syncedWatchers.add(watcher);
    }

    private static void wake(Iterable<WatcherGroup> groups) {
        for (WatcherGroup group : groups) group.queue.wake();
    }

    // ---- eviction ----

    /**
     * Evicts cached events that are no longer used, and all events if other responses are waiting
     * for memory. Should be called about once per second while streams are open.
     */
    public void evictPeriodically() {
        if (!lock.tryLock()) return;
        try {
            cache.removeIdle();
            if (!memory.isContended()) return;
            cache.clear();
            groups.forEach(this::evict);
        } finally {
            lock.unlock();
        }
    }

    /** Enforces the memory limit after a consumer has read events, which are spared. */
    void evictIfOverLimit(WatcherGroup consumer) {
        if (!memory.isOverLimit()) return;
        lock.lock();
        try {
            if (memory.isOverLimit()) evictSlowest(consumer);
        } finally {
            lock.unlock();
        }
    }

    /** Evicts from stalled streams first, and then from those that hold the most. */
    private void evictSlowest(@Nullable WatcherGroup spared) {
        record Candidate(WatcherGroup group, boolean active, long bytes) {}
        List<Candidate> candidates = new ArrayList<>();
        for (WatcherGroup group : groups) {
            long bytes = group.queue.evictableBytes();
            if (bytes > 0 && group != spared) {
                candidates.add(new Candidate(group, group.queue.clearActive(), bytes));
            }
        }
        candidates.sort(
                Comparator.comparing(Candidate::active)
                        .thenComparingLong(candidate -> -candidate.bytes()));
        for (Candidate candidate : candidates) {
            if (memory.hasHeadroom()) return;
            evict(candidate.group());
        }
    }

    private void evict(WatcherGroup group) {
        group.queue.evictPage();
        rewind(group, group.queue.evictQueuedEvents(/* allProgress= */ false));
    }

    /** Makes watchers read undelivered events again. Their consumer is not parked. */
    private void rewind(WatcherGroup group, List<PendingEvents> undelivered) {
        if (undelivered.isEmpty()) return;
        group.rewindCount++;
        for (PendingEvents message : undelivered) {
            Watcher watcher = message.watcher;
            long nextRevision = Math.min(watcher.nextRevision, message.firstRevision);
            if (watcher.state == Watcher.State.SYNCED) markUnsynced(watcher, nextRevision);
            else watcher.nextRevision = nextRevision;
        }
        group.onUnsyncedWatchersChanged();
    }

    // ---- called by streams ----

    long create(WatcherGroup group, long watchId, WatchQuery query) {
        long id;
        lock.lock();
        try {
            if (group.queue.isClosed()) return WatchStream.ALL_WATCHES;
            id = createLocked(group, watchId, query);
        } finally {
            lock.unlock();
        }
        group.queue.wake();
        return id;
    }

    void reject(WatcherGroup group, String reason) {
        lock.lock();
        try {
            if (group.queue.isClosed()) return;
            group.queue.enqueueControl(new WatchMessage.Rejected(reader.revision(), reason));
        } finally {
            lock.unlock();
        }
        group.queue.wake();
    }

    private long createLocked(WatcherGroup group, long watchId, WatchQuery query) {
        KeyRange range = keyRangeOf(query);
        String rejectionReason = rejectionReason(group, watchId, query, range);
        if (rejectionReason == null && !memory.tryAddWatcher(query)) {
            rejectionReason = EtcdError.OVERLOADED.message();
        }
        if (rejectionReason != null) {
            group.queue.enqueueControl(
                    new WatchMessage.Rejected(reader.revision(), rejectionReason));
            return WatchStream.ALL_WATCHES;
        }
        long id = watchId == 0 ? group.nextFreeId() : watchId;
        Watcher watcher = new Watcher(group, id, query, range, reader.compactRevision());
        group.watchers.put(id, watcher);
        // Must precede reading the published revision; see onPublished().
        watcherCount++;
        long revision = reader.revision();
        if (lastDispatched == null) setLastDispatched(findNode(revision));
        group.queue.enqueueControl(new WatchMessage.Created(id, revision, query));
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
            WatcherGroup group, long watchId, WatchQuery query, KeyRange range) {
        if (query.startRevision() < 0) return EtcdError.COMPACTED.message();
        boolean bounded = !range.single() && range.to() != null;
        if (bounded && Arrays.compareUnsigned(range.from(), range.to()) >= 0) {
            return "mvcc: watcher range is empty";
        }
        if (watchId != 0 && group.watchers.containsKey(watchId)) {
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

    boolean cancel(WatcherGroup group, long watchId, Predicate<WatchQuery> condition) {
        lock.lock();
        try {
            Watcher watcher = group.watchers.get(watchId);
            if (watcher == null || !condition.test(watcher.query)) return false;
            group.watchers.remove(watchId);
            end(watcher);
            group.queue.enqueueControl(new WatchMessage.Canceled(watchId, reader.revision()));
        } finally {
            lock.unlock();
        }
        group.queue.wake();
        return true;
    }

    Map<Long, WatchQuery> queries(WatcherGroup group) {
        Map<Long, WatchQuery> queries = new LinkedHashMap<>();
        lock.lock();
        try {
            group.watchers.forEach((id, watcher) -> queries.put(id, watcher.query));
        } finally {
            lock.unlock();
        }
        return queries;
    }

    /**
     * See {@link WatchStream#suspend}.
     *
     * @param limits by watch ID, the highest revision that may be reported
     */
    void suspend(WatcherGroup group, Map<Long, Long> limits) {
        Set<WatcherGroup> groupsToWake = new LinkedHashSet<>(List.of(group));
        lock.lock();
        try {
            if (group.queue.isClosed()) return;
            dispatchPending(groupsToWake);
            rewind(group, group.queue.evictQueuedEvents(/* allProgress= */ true));
            for (Watcher watcher : group.watchers.values()) {
                long delivered =
                        Math.min(
                                watcher.state == Watcher.State.SYNCED
                                        ? requireNonNull(lastDispatched).revision
                                        : watcher.nextRevision - 1,
                                limits.getOrDefault(watcher.id, Long.MAX_VALUE));
                // An earlier revision would move the start of the watch back.
                if (delivered >= watcher.query.startRevision()) {
                    group.queue.enqueueControl(new WatchMessage.Progress(watcher.id, delivered));
                }
                end(watcher);
            }
            group.watchers.clear();
            group.queue.enqueueControl(new WatchMessage.Closed());
        } finally {
            lock.unlock();
        }
        wake(groupsToWake);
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
        watcher.group.watchers.remove(watcher.id);
        watcher.group.queue.enqueueControl(
                new WatchMessage.Compacted(watcher.id, reader.compactRevision()));
    }

    boolean queueProgress(WatcherGroup group) {
        return queueProgress(
                group,
                revision -> {
                    if (group.watchers.isEmpty() || !group.unsyncedWatchers.isEmpty()) {
                        return null;
                    }
                    for (Watcher watcher : group.watchers.values()) {
                        if (watcher.query.startRevision() > revision) return null;
                    }
                    return new WatchMessage.Progress(WatchStream.ALL_WATCHES, revision);
                });
    }

    boolean queueProgress(WatcherGroup group, long watchId) {
        return queueProgress(
                group,
                revision -> {
                    Watcher watcher = group.watchers.get(watchId);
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

    private boolean queueProgress(WatcherGroup group, ProgressFactory factory) {
        Set<WatcherGroup> groupsToWake = new LinkedHashSet<>();
        boolean queued;
        lock.lock();
        try {
            // Queue all published events before the notification that covers them.
            dispatchPending(groupsToWake);
            WatchMessage.Progress message =
                    lastDispatched == null ? null : factory.create(lastDispatched.revision);
            queued = message != null;
            if (message != null) {
                group.queue.enqueueControl(message);
                groupsToWake.add(group);
            }
        } finally {
            lock.unlock();
        }
        wake(groupsToWake);
        return queued;
    }

    void close(WatcherGroup group) {
        lock.lock();
        try {
            if (!group.queue.isClosed()) end(group);
        } finally {
            lock.unlock();
        }
    }

    private void end(WatcherGroup group) {
        group.watchers.values().forEach(this::end);
        group.watchers.clear();
        group.queue.close();
        groups.remove(group);
        // The periodic eviction may end with this stream.
        if (unsyncedWatcherCount == 0) cache.clear();
        streamCount = groups.size();
    }

    // ---- called by consumers ----

    /** Rewinds the watcher of dequeued events that could not be read. */
    void putBack(PendingEvents pending) {
        WatcherGroup group = pending.watcher.group;
        lock.lock();
        try {
            rewind(group, group.queue.evictQueuedEvents(/* allProgress= */ true));
            rewind(group, List.of(pending));
        } finally {
            lock.unlock();
        }
    }

    /** Returns whether the hub is closed, after which the store may be closed or reused. */
    boolean isClosed() {
        return closed;
    }

    /**
     * Queues one batch of missed events for the unsynced watchers of a stream.
     *
     * @return the stream's first message, if any. It is dequeued before another thread can evict
     *     it, which guarantees progress
     */
    WatchQueue.@Nullable Queued readHistory(WatcherGroup group) {
        memory.batchReads.acquireUninterruptibly();
        try {
            List<Watcher> watchers;
            long rewindCount;
            lock.lock();
            try {
                watchers =
                        group.unsyncedWatchers.values().stream()
                                .limit(HistoryBatch.MAX_WATCHERS)
                                .toList();
                rewindCount = group.rewindCount;
            } finally {
                lock.unlock();
            }
            HistoryBatch batch = reader.inOneState(() -> HistoryBatch.read(reader, watchers));
            lock.lock();
            try {
                if (rewindCount == group.rewindCount) batch.parts.forEach(this::enqueue);
                if (memory.isOverLimit()) evictSlowest(group);
                return group.queue.dequeueAfterHistory();
            } finally {
                lock.unlock();
            }
        } finally {
            memory.batchReads.release();
        }
    }

    private void enqueue(HistoryBatch.Part part) {
        Watcher watcher = part.watcher;
        if (watcher.state != Watcher.State.UNSYNCED) return;
        if (part.compacted) {
            endCompacted(watcher);
            return;
        }
        if (part.uncached != null) cache.add(part.uncached);
        if (part.message != null) {
            part.message.headerRevision = part.endRevision;
            watcher.group.queue.enqueue(part.message);
        }
        watcher.nextRevision = Math.max(watcher.nextRevision, part.endRevision + 1);
        removeUnsynced(watcher);
        // Under load, the dispatcher moves on during every read, but mostly over other keys.
        boolean behind =
                watcher.nextRevision <= requireNonNull(lastDispatched).revision
                        && reader.mayHaveEvents(watcher);
        if (behind) addUnsynced(watcher);
        else addSynced(watcher);
    }
}
