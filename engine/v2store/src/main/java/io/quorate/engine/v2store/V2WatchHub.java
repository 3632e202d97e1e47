package io.quorate.engine.v2store;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The last changes, and the watches that wait for the next ones. Every index has one change, so a
 * place in the ring follows from it. All methods hold this object's lock, and so does the thread
 * that publishes a change together with telling it: then nobody begins to wait between the two.
 *
 * <p>Which watch is told of what is etcd's choice, with its surprises:
 *
 * <ul>
 *   <li>When a directory goes, all watches at nodes below it are told, recursive or not.
 *   <li>A stream at a node that is removed hears of it twice.
 *   <li>A change of a hidden node is not told to watches above it, but it is found in the past.
 *   <li>In the past a removed directory {@code /a} also concerns watches of {@code /ab}.
 * </ul>
 */
final class V2WatchHub {
    /** That many changes are kept. */
    static final int HISTORY_SIZE = 1000;

    private final V2StoreEvent[] history = new V2StoreEvent[HISTORY_SIZE];
    private final long[] hashes = new long[HISTORY_SIZE];

    /** Index of the oldest change that is kept; {@code last + 1} when there is none. */
    private long firstIndex = 1;

    private long lastIndex;

    private final NavigableMap<String, Set<V2Watcher>> watchers = new TreeMap<>();
    private int watcherCount;

    /** Index of the newest change. */
    synchronized long lastIndex() {
        return lastIndex;
    }

    /** The sum of all nodes after the change of an index, if it is kept. */
    synchronized OptionalLong hash(long index) {
        return index < firstIndex || index > lastIndex
                ? OptionalLong.empty()
                : OptionalLong.of(hashes[slot(index)]);
    }

    private static int slot(long index) {
        return (int) Long.remainderUnsigned(index, HISTORY_SIZE);
    }

    /**
     * Keeps a change and tells it.
     *
     * @param hash of all nodes after it
     * @param removed what was there, with all that was below; null for a change that removes
     *     nothing
     */
    synchronized void add(V2StoreEvent event, long hash, V2Node removed) {
        addToHistory(event, hash);
        if (watcherCount == 0 || event.silent() || event.action() == V2StoreEvent.Action.CLUSTER) {
            return;
        }
        String path = event.path();
        if (removed != null) {
            if (removed instanceof V2Node.Directory directory) {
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

    private void addToHistory(V2StoreEvent event, long hash) {
        lastIndex = event.index();
        firstIndex = Math.max(firstIndex, lastIndex - HISTORY_SIZE + 1);
        history[slot(lastIndex)] = event;
        hashes[slot(lastIndex)] = hash;
    }

    /** The watches at a node that went with its directory. */
    private void notifyDescendants(V2StoreEvent event, V2Node.Directory removed) {
        String path = event.path();
        // Behind a slash comes the digit 0: between the two are all paths below.
        var below = watchers.subMap(path + "/", path + "0");
        for (String watchedPath : List.copyOf(below.keySet())) {
            if (V2Store.find(removed, watchedPath.substring(path.length()), 0)
                    instanceof V2Result.Found) {
                notifyWatchers(watchedPath, event, watcher -> true);
            }
        }
    }

    private void notifyWatchers(
            String watchedPath, V2StoreEvent event, Predicate<V2Watcher> filter) {
        Set<V2Watcher> registered = watchers.get(watchedPath);
        if (registered == null) {
            return;
        }
        registered.removeIf(watcher -> {
            boolean matches =
                    Long.compareUnsigned(event.index(), watcher.sinceIndex) >= 0
                            && filter.test(watcher);
            boolean finished = matches && !watcher.offer(event);
            watcherCount -= finished ? 1 : 0;
            return finished;
        });
        if (registered.isEmpty()) {
            watchers.remove(watchedPath);
        }
    }

    /**
     * Begins to wait. Changes of the past come at once: the first that concerns the path, or all of
     * them to a stream.
     *
     * @param sinceIndex lowest index that is waited for, unsigned; 0 for the next one
     * @param listener runs whenever there is something to poll; must be short
     * @return the watch; or a refusal when changes since then are no longer kept
     */
    synchronized V2WatchResult watch(
            String path, boolean recursive, boolean stream, long sinceIndex, Runnable listener) {
        long from = sinceIndex == 0 ? lastIndex + 1 : sinceIndex;
        if (Long.compareUnsigned(from, firstIndex) < 0) {
            return new V2Result.Rejection(
                    V2StoreError.HISTORY_CLEARED,
                    "the requested history has been cleared [" + firstIndex + "/" + from + "]",
                    lastIndex);
        }
        var watcher = new V2Watcher(this, path, recursive, stream, from, lastIndex, listener);
        if (replay(watcher, from)) {
            watchers.computeIfAbsent(path, key -> new LinkedHashSet<>(2)).add(watcher);
            watcherCount++;
        }
        return watcher;
    }

    /** Tells what is kept from an index on; whether the watch goes on waiting. */
    private boolean replay(V2Watcher watcher, long from) {
        for (long index = from; Long.compareUnsigned(index, lastIndex) <= 0; index++) {
            V2StoreEvent event = history[slot(index)];
            if (!event.silent() && matchesHistoric(event, watcher) && !watcher.replay(event)) {
                return false;
            }
        }
        return true;
    }

    private static boolean matchesHistoric(V2StoreEvent event, V2Watcher watcher) {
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
        Set<V2Watcher> registered = watchers.get(watcher.path);
        if (registered != null && registered.remove(watcher)) {
            watcherCount--;
            if (registered.isEmpty()) {
                watchers.remove(watcher.path);
            }
        }
    }

    /** How many wait. */
    synchronized int watcherCount() {
        return watcherCount;
    }

    /**
     * Another member's tree takes the place of this one. Watches get what they have missed; where
     * that is no longer kept, they end.
     *
     * @param index of that tree
     * @param records the changes up to the index that are kept there, in order
     */
    synchronized void replace(long index, List<V2RecordCodec.EventRecord> records) {
        long previousIndex = lastIndex;
        lastIndex = index;
        firstIndex = records.isEmpty() ? index + 1 : records.getFirst().event().index();
        records.forEach(record -> addToHistory(record.event(), record.nodesHash()));
        for (Set<V2Watcher> registered : List.copyOf(watchers.values())) {
            for (V2Watcher watcher : new ArrayList<>(registered)) {
                catchUp(watcher, previousIndex + 1);
            }
        }
    }

    private void catchUp(V2Watcher watcher, long firstMissedIndex) {
        long from =
                Long.compareUnsigned(watcher.sinceIndex, firstMissedIndex) > 0
                        ? watcher.sinceIndex
                        : firstMissedIndex;
        if (Long.compareUnsigned(from, firstIndex) < 0) {
            watcher.end();
            remove(watcher);
        } else if (!replay(watcher, from)) {
            remove(watcher);
        }
    }

    /** Ends the watches that have waited long enough. */
    synchronized void close() {
        watchers.values().forEach(registered -> registered.forEach(V2Watcher::end));
        watchers.clear();
        watcherCount = 0;
    }
}
