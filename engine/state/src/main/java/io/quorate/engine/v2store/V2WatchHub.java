package io.quorate.engine.v2store;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The event history and the watchers of a v2 store. All methods synchronize on this object. The
 * store holds the same monitor while it publishes an event and notifies watchers, so no watch can
 * start between the two steps.
 *
 * <p>Watchers are matched as in etcd, including its quirks:
 *
 * <ul>
 *   <li>Deleting a directory notifies the watchers of all its descendants, recursive or not.
 *   <li>A streaming watcher on a deleted node receives the event twice.
 *   <li>A change to a hidden node is not sent to watchers on its ancestors, but they do get it from
 *       the history.
 *   <li>In the history, the deletion of a directory {@code /a} also matches watchers of {@code
 *       /ab}.
 * </ul>
 */
final class V2WatchHub {
    /**
     * The queues of slow watchers are checked whenever this much has been evicted from the history.
     * Together they retain at most twice as much.
     */
    private static final long LAG_CHECK_BYTES = 4 << 20;

    private V2History history = new V2History();
    private long evictedBytesAtLastCheck;
    private long firstIndexAtLastCheck;

    /** The watchers that have not been closed, including those that have ended. */
    private final Set<V2Watcher> openWatchers = new HashSet<>();

    private final NavigableMap<String, Set<V2Watcher>> watchersByPath = new TreeMap<>();
    private int watcherCount;

    /** Returns the history, which is guarded by this object's monitor. */
    synchronized V2History history() {
        return history;
    }

    /**
     * Adds an event to the history.
     *
     * @param hash the hash of all nodes after the event
     */
    synchronized void record(V2StoreEvent event, long hash) {
        history.add(new V2RecordCodec.EventRecord(event, hash));
        if (history.evictedBytes() - evictedBytesAtLastCheck >= LAG_CHECK_BYTES) {
            endLaggingWatchers();
        }
    }

    /**
     * Queues an event for the matching watchers.
     *
     * @param removedNode the deleted node with its descendants, or null if the event is not a
     *     deletion
     */
    synchronized void notifyWatchers(V2StoreEvent event, @Nullable V2Node removedNode) {
        if (watcherCount == 0 || event.silent() || event.action() == V2StoreEvent.Action.CLUSTER) {
            return;
        }
        String path = event.path();
        if (removedNode != null) {
            if (removedNode instanceof V2Node.Directory directory) {
                notifyDescendants(event, directory);
            }
            notifyWatchers(path, event, watcher -> true);
        }
        for (int end = path.length(); end > 0; end = path.lastIndexOf('/', end - 1)) {
            String watchedPath = path.substring(0, end);
            if (end == path.length() || !V2Path.isHidden(watchedPath, path)) {
                notifyWatchers(
                        watchedPath,
                        event,
                        watcher -> watcher.recursive || watcher.path.equals(path));
            }
        }
    }

    /**
     * Ends the watchers that retain events evicted before the last check, and discards their
     * queues.
     */
    private void endLaggingWatchers() {
        for (V2Watcher watcher : openWatchers) {
            if (watcher.endIfLagging(firstIndexAtLastCheck)) unregister(watcher);
        }
        evictedBytesAtLastCheck = history.evictedBytes();
        firstIndexAtLastCheck = history.firstIndex();
    }

    /** Notifies the watchers of nodes that were deleted with their directory. */
    private void notifyDescendants(V2StoreEvent event, V2Node.Directory removedNode) {
        String path = event.path();
        // '0' follows '/' in ASCII, so this range contains exactly the descendant paths.
        var descendantWatchers = watchersByPath.subMap(path + "/", path + "0");
        for (String watchedPath : List.copyOf(descendantWatchers.keySet())) {
            if (V2Store.lookup(removedNode, watchedPath.substring(path.length()), 0)
                    instanceof V2Result.Found) {
                notifyWatchers(watchedPath, event, watcher -> true);
            }
        }
    }

    private void notifyWatchers(
            String watchedPath, V2StoreEvent event, Predicate<V2Watcher> filter) {
        Set<V2Watcher> pathWatchers = watchersByPath.get(watchedPath);
        if (pathWatchers == null) {
            return;
        }
        pathWatchers.removeIf(watcher -> {
            boolean matches =
                    Long.compareUnsigned(event.index(), watcher.sinceIndex) >= 0
                            && filter.test(watcher);
            boolean finished = matches && !watcher.offer(event);
            watcherCount -= finished ? 1 : 0;
            return finished;
        });
        if (pathWatchers.isEmpty()) {
            watchersByPath.remove(watchedPath);
        }
    }

    /**
     * Starts a watch. Matching events from the history are queued immediately: the first one, or
     * all of them for a streaming watcher.
     *
     * @param sinceIndex the lowest unsigned index to deliver, or 0 for the next event
     * @param listener called when the watcher has a new event or has ended; must not block
     * @return the watcher, or an error if the history no longer reaches back to {@code sinceIndex}
     */
    synchronized V2WatchResult watch(
            String path, boolean recursive, boolean stream, long sinceIndex, Runnable listener) {
        long firstIndex = history.firstIndex();
        long lastIndex = history.lastIndex();
        long from = sinceIndex == 0 ? lastIndex + 1 : sinceIndex;
        if (Long.compareUnsigned(from, firstIndex) < 0) {
            return new V2Result.Rejection(
                    V2StoreError.HISTORY_CLEARED,
                    "the requested history has been cleared [" + firstIndex + "/" + from + "]",
                    lastIndex);
        }
        var watcher = new V2Watcher(this, path, recursive, stream, from, lastIndex, listener);
        openWatchers.add(watcher);
        if (replay(watcher, from)) {
            watchersByPath.computeIfAbsent(path, key -> new LinkedHashSet<>(2)).add(watcher);
            watcherCount++;
        }
        return watcher;
    }

    /**
     * Queues the matching events from an index onward, and returns whether the watcher is still
     * active.
     */
    private boolean replay(V2Watcher watcher, long from) {
        for (long index = from; Long.compareUnsigned(index, history.lastIndex()) <= 0; index++) {
            V2StoreEvent event = history.get(index).event();
            if (!event.silent()
                    && matchesHistoryEvent(event, watcher)
                    && !watcher.offerFromHistory(event)) {
                return false;
            }
        }
        return true;
    }

    private static boolean matchesHistoryEvent(V2StoreEvent event, V2Watcher watcher) {
        String path = event.path();
        boolean removedDirectory =
                (event.action() == V2StoreEvent.Action.DELETE
                                || event.action() == V2StoreEvent.Action.EXPIRE)
                        && event.previous() instanceof V2Node.Directory;
        return path.equals(watcher.path)
                || watcher.recursive && V2Path.isDescendant(path, watcher.path)
                || removedDirectory && watcher.path.startsWith(path);
    }

    synchronized void remove(V2Watcher watcher) {
        openWatchers.remove(watcher);
        unregister(watcher);
    }

    private void unregister(V2Watcher watcher) {
        Set<V2Watcher> pathWatchers = watchersByPath.get(watcher.path);
        if (pathWatchers != null && pathWatchers.remove(watcher)) {
            watcherCount--;
            if (pathWatchers.isEmpty()) {
                watchersByPath.remove(watcher.path);
            }
        }
    }

    /** Returns the number of registered watchers. */
    synchronized int watcherCount() {
        return watcherCount;
    }

    /**
     * Replaces the history after a snapshot install. Watchers receive the events that they missed,
     * or end if those are no longer in the history.
     */
    synchronized void replace(V2History newHistory) {
        long previousIndex = history.lastIndex();
        history = newHistory;
        endLaggingWatchers();
        for (Set<V2Watcher> pathWatchers : List.copyOf(watchersByPath.values())) {
            for (V2Watcher watcher : new ArrayList<>(pathWatchers)) {
                replayMissedEvents(watcher, previousIndex + 1);
            }
        }
    }

    private void replayMissedEvents(V2Watcher watcher, long firstMissedIndex) {
        long from =
                Long.compareUnsigned(watcher.sinceIndex, firstMissedIndex) > 0
                        ? watcher.sinceIndex
                        : firstMissedIndex;
        if (Long.compareUnsigned(from, history.firstIndex()) < 0) {
            watcher.end();
            unregister(watcher);
        } else if (!replay(watcher, from)) {
            unregister(watcher);
        }
    }

    /** Ends all watchers. */
    synchronized void close() {
        watchersByPath.values().forEach(pathWatchers -> pathWatchers.forEach(V2Watcher::end));
        watchersByPath.clear();
        watcherCount = 0;
    }
}
