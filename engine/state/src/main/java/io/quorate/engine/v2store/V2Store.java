package io.quorate.engine.v2store;

import io.quorate.engine.v2store.V2Result.Expired;
import io.quorate.engine.v2store.V2Result.Found;
import io.quorate.engine.v2store.V2Result.Lookup;
import io.quorate.engine.v2store.V2Result.Rejection;
import io.quorate.engine.v2store.V2StoreEvent.Action;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The store behind etcd's v2 API: a tree of directories and files, with an event history and
 * watches. It performs no I/O and never reads a clock.
 *
 * <p>Each event increments the store index. Client keys are below {@link #KEYS_ROOT}, and the v2
 * users and roles are below {@link #AUTH_ROOT}. A rejected command has no effect.
 *
 * <p>Thread safety: calls to {@link #apply}, {@link #recordClusterChange} and {@link #replace} must
 * be serialized. Any thread may read without locking, and sees the state after the last completed
 * command.
 */
public final class V2Store implements V2StoreReader {
    /** The root of the client keys. */
    public static final String KEYS_ROOT = "/1";

    /** The root of the users and roles, which are stored in the format of the v2 auth API. */
    public static final String AUTH_ROOT = "/2";

    private static final Set<String> READ_ONLY_PATHS = Set.of(V2Path.ROOT, "/0", KEYS_ROOT);

    /**
     * The start of the year 2000. An earlier expiry time comes from a wrong clock, and is treated
     * as no expiry.
     */
    private static final long MIN_EXPIRY_NANOS = 946_684_800_000_000_000L;

    /**
     * The longest value that an error quotes in full. Otherwise each small command in a batch could
     * allocate a copy of a large value.
     */
    private static final int MAX_QUOTED_VALUE_CHARS = 4 << 10;

    private final V2WatchHub watchHub = new V2WatchHub();
    private final OpenCursors cursors = new OpenCursors();
    private final V2Statistics statistics = new V2Statistics();
    private NodeTree nodes = new NodeTree();
    private volatile Snapshot snapshot = new Snapshot(null, 0, 0);
    private volatile long historyRecordBytes;
    private volatile long nextExpiry = Long.MAX_VALUE;

    /** The value of {@link NodeTree#removedBytes} at the last event. */
    private long removedBytes;

    /**
     * The state that reads use.
     *
     * @param root null while the store is being loaded
     */
    private record Snapshot(V2Node.@Nullable Directory root, long index, long memoryBytes) {}

    /** Creates an empty store. */
    public V2Store() {
        this(new V2StoreLoader());
    }

    /**
     * Creates a store from loaded records.
     *
     * @throws IllegalArgumentException if the records are inconsistent
     */
    public V2Store(V2StoreLoader loader) {
        replace(loader);
    }

    /**
     * Replaces the content of this store with loaded records. Watchers receive the events that they
     * missed, or end if those are no longer in the history.
     *
     * @throws IllegalArgumentException if the records are inconsistent; the store is then unchanged
     */
    public void replace(V2StoreLoader loader) {
        V2StoreLoader.LoadedState loaded = loader.load();
        synchronized (watchHub) {
            cursors.revokeAll();
            nodes = loaded.nodes();
            removedBytes = nodes.removedBytes();
            historyRecordBytes = loaded.history().storedBytes();
            updateSnapshot(loaded.history());
            watchHub.replace(loaded.history());
        }
    }

    /**
     * Like {@link #replace}, but releases the current nodes first, so that the old and the new tree
     * are never in memory together. Reads block until it returns.
     *
     * @param source adds the records to a loader. If it throws, or the records are inconsistent,
     *     reads fail until the store is replaced
     */
    public void reload(Consumer<V2StoreLoader> source) {
        synchronized (watchHub) {
            cursors.revokeAll();
            nodes = new NodeTree();
            snapshot = new Snapshot(null, index(), memoryBytes());
            var loader = new V2StoreLoader();
            source.accept(loader);
            replace(loader);
        }
    }

    private void updateSnapshot(V2History history) {
        long bytes = nodes.memoryBytes() + history.memoryBytes();
        snapshot = new Snapshot(nodes.root(), history.lastIndex(), bytes);
        nextExpiry = nodes.nextExpiry();
    }

    @Override
    public long memoryBytes() {
        return snapshot.memoryBytes;
    }

    @Override
    public long index() {
        return snapshot.index;
    }

    @Override
    public long nextExpiry() {
        return nextExpiry;
    }

    @Override
    public V2Statistics statistics() {
        return statistics;
    }

    @Override
    public int watcherCount() {
        return watchHub.watcherCount();
    }

    @Override
    public Lookup get(String path) {
        Lookup result = lookup(V2Path.clean(path));
        statistics.recordOutcome(V2Statistics.Operation.GET, result);
        return result;
    }

    @Override
    public Lookup peek(String path) {
        return lookup(V2Path.clean(path));
    }

    @Override
    public Optional<V2Cursor> openCursor(String path) {
        synchronized (watchHub) {
            return peek(path) instanceof Found found
                    ? Optional.of(cursors.open(found))
                    : Optional.empty();
        }
    }

    private Lookup lookup(String path) {
        Snapshot current = snapshot;
        if (current.root == null) {
            synchronized (watchHub) { // Waits for the reload.
                current = snapshot;
            }
        }
        if (current.root == null) throw new IllegalStateException("the v2 store failed to load");
        return lookup(current.root, path, current.index);
    }

    /**
     * Looks up a path relative to a directory.
     *
     * @param path a normalized path
     * @param index the store index to put in the result
     */
    static Lookup lookup(V2Node.Directory root, String path, long index) {
        V2Node current = root;
        for (int start = 1; start < path.length(); ) {
            int slash = path.indexOf('/', start);
            int end = slash < 0 ? path.length() : slash;
            if (!(current instanceof V2Node.Directory directory)) {
                return new Rejection(
                        V2StoreError.NOT_A_DIRECTORY, path.substring(0, start - 1), index);
            }
            current = directory.children().get(path.substring(start, end));
            if (current == null) {
                return new Rejection(V2StoreError.KEY_NOT_FOUND, path.substring(0, end), index);
            }
            start = end + 1;
        }
        return new Found(path, current, index);
    }

    @Override
    public V2WatchResult watch(
            String path, boolean recursive, boolean stream, long sinceIndex, Runnable listener) {
        statistics.recordWatch();
        return watchHub.watch(V2Path.clean(path), recursive, stream, sinceIndex, listener);
    }

    @Override
    public V2StoreHash hash() {
        Found root = (Found) lookup(V2Path.ROOT);
        long[] sum = {0};
        NodeTree.walk(
                V2Path.ROOT,
                root.node(),
                (path, node) -> {
                    if (!path.equals(V2Path.ROOT)) {
                        sum[0] +=
                                V2RecordCodec.hash(
                                        V2RecordCodec.key(path), V2RecordCodec.encode(path, node));
                    }
                });
        return new V2StoreHash(root.index(), sum[0]);
    }

    @Override
    public OptionalLong hash(long index) {
        synchronized (watchHub) {
            return watchHub.history().nodesHashAt(index);
        }
    }

    /**
     * Applies a command. On return, its effect is visible to reads and has been queued for
     * watchers.
     *
     * @param sink receives the records to persist
     */
    public V2Result apply(V2Command command, V2RecordSink sink) {
        V2Result result = execute(command, sink);
        storeHistory(sink);
        return result;
    }

    /** Runs after a command, so that a mass expiry does not store events that it evicts itself. */
    private void storeHistory(V2RecordSink sink) {
        V2History history = watchHub.history();
        history.store(sink);
        historyRecordBytes = history.storedBytes();
    }

    /** Returns the total length of the stored event records, which clients cannot delete. */
    public long historyRecordBytes() {
        return historyRecordBytes;
    }

    private V2Result execute(V2Command command, V2RecordSink sink) {
        return switch (command) {
            case V2Command.Set set -> recordStatistics(V2Statistics.Operation.SET, set(set, sink));
            case V2Command.Create create ->
                    recordStatistics(V2Statistics.Operation.CREATE, create(create, sink));
            case V2Command.Update update ->
                    recordStatistics(V2Statistics.Operation.UPDATE, update(update, sink));
            case V2Command.CompareAndSwap swap ->
                    recordStatistics(
                            V2Statistics.Operation.COMPARE_AND_SWAP, compareAndSwap(swap, sink));
            case V2Command.Delete delete ->
                    recordStatistics(V2Statistics.Operation.DELETE, delete(delete, sink));
            case V2Command.CompareAndDelete delete ->
                    recordStatistics(
                            V2Statistics.Operation.COMPARE_AND_DELETE, delete(delete, sink));
            case V2Command.Expire(long time) -> expire(time, sink);
        };
    }

    private V2Result recordStatistics(V2Statistics.Operation operation, V2Result result) {
        statistics.recordOutcome(operation, result);
        return result;
    }

    /** Consumes an index for a change to the cluster; see {@link Action#CLUSTER}. */
    public void recordClusterChange(V2RecordSink sink) {
        publish(new V2StoreEvent(Action.CLUSTER, "/0", null, null, true, 0, index() + 1), null);
        storeHistory(sink);
    }

    /**
     * Raises the index, and clears the history. A watch from an earlier index then fails. Does
     * nothing unless the new index is higher.
     */
    public void skipTo(long newIndex, V2RecordSink sink) {
        if (newIndex <= index()) return;
        synchronized (watchHub) {
            watchHub.history().deleteStored(sink);
            var history = new V2History(newIndex - 1, List.of(), new int[V2History.MAX_EVENTS]);
            updateSnapshot(history);
            watchHub.replace(history);
            recordClusterChange(sink);
        }
    }

    /**
     * Writes all nodes to a sink, in key order, and consumes one index. A store loaded from these
     * records continues after this one, with a history that starts at that index.
     */
    public void exportWithNewIndex(V2RecordSink sink) {
        exportNodes(sink);
        recordClusterChange(V2RecordSink.DISCARD);
        watchHub.history().write(index(), sink);
    }

    /**
     * Writes all nodes, in key order, and then the current index to a sink. A store loaded from
     * these records has no history.
     */
    public void export(V2RecordSink sink) {
        exportNodes(sink);
        if (index() == 0) return;
        var indexMarker =
                new V2StoreEvent(
                        Action.CLUSTER,
                        V2StoreLoader.INDEX_MARKER_PATH,
                        null,
                        null,
                        true,
                        0,
                        index());
        sink.put(
                V2RecordSink.Table.EVENTS,
                V2RecordCodec.key(index()),
                V2RecordCodec.encode(indexMarker, nodes.hash()));
    }

    /**
     * Resets the index to 0 and clears the history if the store has no nodes. Otherwise does
     * nothing.
     */
    public void resetIfEmpty(V2RecordSink sink) {
        if (index() == 0 || nodes.hash() != new NodeTree().hash()) return;
        watchHub.history().deleteStored(sink);
        replace(new V2StoreLoader());
    }

    private void exportNodes(V2RecordSink sink) {
        nodes.walkInKeyOrder((path, node) -> {
            if (!READ_ONLY_PATHS.contains(path)) {
                byte[] record = V2RecordCodec.encode(path, node);
                sink.put(V2RecordSink.Table.NODES, V2RecordCodec.key(path), record);
            }
        });
    }

    private V2Result set(V2Command.Set set, V2RecordSink sink) {
        String path = V2Path.clean(set.path());
        V2Node previous = null;
        switch (lookup(path)) {
            case Found found -> previous = found.node();
            case Rejection rejection -> {
                if (set.refresh() || rejection.error() != V2StoreError.KEY_NOT_FOUND) {
                    return rejection;
                }
            }
        }
        if (READ_ONLY_PATHS.contains(path)) {
            return reject(V2StoreError.ROOT_IS_READ_ONLY, V2Path.ROOT);
        }
        if (previous instanceof V2Node.Directory) {
            return reject(V2StoreError.NOT_A_FILE, path);
        }
        String value = set.refresh() ? valueOrEmpty(previous) : set.value();
        V2Node createdNode = newNode(set.directory(), value, set.expires());
        return putAndPublish(
                Action.SET, path, createdNode, previous, set.refresh(), set.time(), sink);
    }

    private V2Result create(V2Command.Create create, V2RecordSink sink) {
        String path = V2Path.clean(create.path());
        if (create.inOrder()) {
            path = V2Path.child(path, "%020d".formatted(index() + 1));
        }
        if (READ_ONLY_PATHS.contains(path)) {
            return reject(V2StoreError.ROOT_IS_READ_ONLY, V2Path.ROOT);
        }
        return switch (lookup(path)) {
            case Found existing -> reject(V2StoreError.KEY_EXISTS, path);
            case Rejection rejection when rejection.error() != V2StoreError.KEY_NOT_FOUND ->
                    rejection;
            case Rejection missing -> {
                V2Node createdNode = newNode(create.directory(), create.value(), create.expires());
                yield putAndPublish(
                        Action.CREATE, path, createdNode, null, false, create.time(), sink);
            }
        };
    }

    private V2Node newNode(boolean directory, String value, long expires) {
        long index = index() + 1;
        long expiry = expires < MIN_EXPIRY_NANOS ? 0 : expires;
        return directory
                ? new V2Node.Directory(ChildMap.EMPTY, expiry, index, index)
                : new V2Node.File(value, expiry, index, index);
    }

    private V2Result update(V2Command.Update update, V2RecordSink sink) {
        String path = V2Path.clean(update.path());
        if (READ_ONLY_PATHS.contains(path)) {
            return reject(V2StoreError.ROOT_IS_READ_ONLY, V2Path.ROOT);
        }
        if (!(lookup(path) instanceof Found(var found, var node, var index))) {
            return lookup(path);
        }
        if (node instanceof V2Node.Directory && !update.value().isEmpty()) {
            return reject(V2StoreError.NOT_A_FILE, path);
        }
        V2Node updatedNode = updatedNode(node, update.value(), update.refresh(), update.expires());
        return putAndPublish(
                Action.UPDATE, path, updatedNode, node, update.refresh(), update.time(), sink);
    }

    private V2Node updatedNode(V2Node node, String value, boolean refresh, long expires) {
        return switch (node) {
            case V2Node.File file ->
                    new V2Node.File(
                            refresh ? file.value() : value,
                            expires,
                            index() + 1,
                            file.createdIndex());
            // A directory keeps its modified index, although the event has a new one.
            case V2Node.Directory directory ->
                    new V2Node.Directory(
                            directory.children(),
                            expires,
                            directory.modifiedIndex(),
                            directory.createdIndex());
        };
    }

    private V2Result compareAndSwap(V2Command.CompareAndSwap swap, V2RecordSink sink) {
        String path = V2Path.clean(swap.path());
        if (READ_ONLY_PATHS.contains(path)) {
            return reject(V2StoreError.ROOT_IS_READ_ONLY, V2Path.ROOT);
        }
        return switch (checkPrecondition(path, swap.precondition())) {
            case Found(var found, var node, var index) ->
                    putAndPublish(
                            Action.COMPARE_AND_SWAP,
                            path,
                            updatedNode(node, swap.value(), swap.refresh(), swap.expires()),
                            node,
                            swap.refresh(),
                            swap.time(),
                            sink);
            case Rejection rejection -> rejection;
        };
    }

    /** Returns the file at a path if it meets the precondition, and the error otherwise. */
    private Lookup checkPrecondition(String path, V2Command.Precondition precondition) {
        Lookup result = lookup(path);
        if (!(result instanceof Found found)) {
            return result;
        }
        if (!(found.node() instanceof V2Node.File file)) {
            return reject(V2StoreError.NOT_A_FILE, path);
        }
        String causes = "";
        if (!precondition.value().isEmpty() && !precondition.value().equals(file.value())) {
            causes =
                    "["
                            + abbreviate(precondition.value())
                            + " != "
                            + abbreviate(file.value())
                            + "]";
        }
        if (precondition.index() != 0 && precondition.index() != file.modifiedIndex()) {
            causes += causes.isEmpty() ? "" : " ";
            causes +=
                    "["
                            + Long.toUnsignedString(precondition.index())
                            + " != "
                            + file.modifiedIndex()
                            + "]";
        }
        return causes.isEmpty() ? found : reject(V2StoreError.COMPARE_FAILED, causes);
    }

    private static String abbreviate(String value) {
        if (value.length() <= MAX_QUOTED_VALUE_CHARS) return value;
        boolean splitsPair = Character.isLowSurrogate(value.charAt(MAX_QUOTED_VALUE_CHARS));
        return value.substring(0, MAX_QUOTED_VALUE_CHARS - (splitsPair ? 1 : 0)) + "...";
    }

    private V2Result delete(V2Command.Delete delete, V2RecordSink sink) {
        String path = V2Path.clean(delete.path());
        if (READ_ONLY_PATHS.contains(path)) {
            return reject(V2StoreError.ROOT_IS_READ_ONLY, V2Path.ROOT);
        }
        if (!(lookup(path) instanceof Found(var found, var node, var index))) {
            return lookup(path);
        }
        if (node instanceof V2Node.Directory directory && !delete.recursive()) {
            if (!delete.directory()) {
                return reject(V2StoreError.NOT_A_FILE, path);
            }
            if (!directory.children().isEmpty()) {
                return reject(V2StoreError.DIRECTORY_NOT_EMPTY, path);
            }
        }
        return removeAndPublish(Action.DELETE, path, node, delete.time(), sink);
    }

    private V2Result delete(V2Command.CompareAndDelete delete, V2RecordSink sink) {
        String path = V2Path.clean(delete.path());
        return switch (checkPrecondition(path, delete.precondition())) {
            case Found(var found, var node, var index) ->
                    removeAndPublish(Action.COMPARE_AND_DELETE, path, node, delete.time(), sink);
            case Rejection rejection -> rejection;
        };
    }

    private V2Result expire(long time, V2RecordSink sink) {
        int expiredCount = 0;
        for (Optional<String> path = nodes.firstExpired(time);
                path.isPresent();
                path = nodes.firstExpired(time)) {
            if (lookup(path.get()) instanceof Found(var foundPath, var node, var index)) {
                removeAndPublish(Action.EXPIRE, foundPath, node, time, sink);
            }
            expiredCount++;
        }
        statistics.recordExpired(expiredCount);
        return new Expired(expiredCount, index());
    }

    private Rejection reject(V2StoreError error, String cause) {
        return new Rejection(error, cause, index());
    }

    private static String valueOrEmpty(@Nullable V2Node node) {
        return node instanceof V2Node.File file ? file.value() : "";
    }

    private V2StoreEvent putAndPublish(
            Action action,
            String path,
            V2Node node,
            @Nullable V2Node previous,
            boolean silent,
            long time,
            V2RecordSink sink) {
        long index = index() + 1;
        nodes.put(path, node, index, sink);
        V2Node previousWithoutChildren = previous == null ? null : previous.withoutChildren();
        return publish(
                new V2StoreEvent(
                        action,
                        path,
                        node.withoutChildren(),
                        previousWithoutChildren,
                        silent,
                        time,
                        index),
                null);
    }

    private V2StoreEvent removeAndPublish(
            Action action, String path, V2Node node, long time, V2RecordSink sink) {
        nodes.remove(path, node, sink);
        V2StoreEvent event =
                new V2StoreEvent(
                        action, path, null, node.withoutChildren(), false, time, index() + 1);
        return publish(event, node);
    }

    private V2StoreEvent publish(V2StoreEvent event, @Nullable V2Node removedNode) {
        synchronized (watchHub) {
            // A watcher may read as soon as it is notified, so the snapshot comes first.
            watchHub.record(event, nodes.hash());
            updateSnapshot(watchHub.history());
            watchHub.notifyWatchers(event, removedNode);
            cursors.onEvent(event, nodes.removedBytes() - removedBytes, nodes.memoryBytes());
        }
        removedBytes = nodes.removedBytes();
        return event;
    }

    /** Ends all watches. */
    public void close() {
        watchHub.close();
    }
}
