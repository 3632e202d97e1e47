package io.quorate.engine.v2store;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.BiConsumer;

/**
 * The nodes of a v2 store, with their running hash and their expiry queue. Confined to the writing
 * thread, but every root that it returns is immutable.
 */
final class NodeTree {
    private static final Comparator<Expiry> EARLIEST_FIRST =
            Comparator.comparingLong(Expiry::time).thenComparing(Expiry::path);

    private V2Node.Directory root = new V2Node.Directory(ChildMap.EMPTY, 0, 0, 0);
    private long hash;
    private long addedBytes;
    private long removedBytes;

    /** The nodes that have a TTL, ordered by expiry time. */
    private final TreeSet<Expiry> expiries = new TreeSet<>(EARLIEST_FIRST);

    private record Expiry(long time, String path) {}

    /** Creates the nodes of an empty store. */
    NodeTree() {
        put(
                V2Store.KEYS_ROOT,
                new V2Node.Directory(ChildMap.EMPTY, 0, 0, 0),
                0,
                V2RecordSink.DISCARD);
    }

    V2Node.Directory root() {
        return root;
    }

    /** Returns the sum of the hashes of all nodes. */
    long hash() {
        return hash;
    }

    /** Returns the size of all nodes; see {@link V2SizeEstimator#ofTreeNode}. */
    long memoryBytes() {
        return addedBytes - removedBytes;
    }

    /** Returns the total size of all nodes that have been replaced or removed. */
    long removedBytes() {
        return removedBytes;
    }

    /** Returns the earliest expiry time, or {@link Long#MAX_VALUE} if no node has a TTL. */
    long nextExpiry() {
        return expiries.isEmpty() ? Long.MAX_VALUE : expiries.getFirst().time;
    }

    /**
     * Returns the path of the node with the earliest expiry time, if it has expired by {@code
     * time}.
     */
    Optional<String> firstExpired(long time) {
        return expiries.isEmpty() || nextExpiry() > time
                ? Optional.empty()
                : Optional.of(expiries.getFirst().path);
    }

    /**
     * Adds or replaces a node, and creates missing parent directories.
     *
     * @param path the path of the node; all of its existing ancestors must be directories
     * @param index the index of the event
     */
    void put(String path, V2Node node, long index, V2RecordSink sink) {
        List<V2Node.Directory> ancestors = new ArrayList<>();
        List<String> names = new ArrayList<>();
        V2Node.Directory current = root;
        for (int start = 1, end = path.indexOf('/', 1); end > 0; end = path.indexOf('/', start)) {
            ancestors.add(current);
            names.add(path.substring(start, end));
            start = end + 1;
            current =
                    switch (current.children().get(names.getLast())) {
                        case null -> newDirectory(path.substring(0, end), index, sink);
                        case V2Node.Directory directory -> directory;
                        case V2Node.File _ ->
                                throw new IllegalArgumentException(path + " is below a file");
                    };
        }
        ancestors.add(current);
        names.add(path.substring(path.lastIndexOf('/') + 1));
        V2Node oldNode = current.children().get(names.getLast());
        if (oldNode != null) {
            unregister(path, oldNode);
        }
        register(path, node, sink);
        rebuildAncestors(ancestors, names, node);
    }

    private V2Node.Directory newDirectory(String path, long index, V2RecordSink sink) {
        var directory = new V2Node.Directory(ChildMap.EMPTY, 0, index, index);
        register(path, directory, sink);
        return directory;
    }

    /**
     * Removes a node and all its descendants.
     *
     * @param node the node at {@code path}
     */
    void remove(String path, V2Node node, V2RecordSink sink) {
        walk(
                path,
                node,
                (descendantPath, descendant) -> {
                    unregister(descendantPath, descendant);
                    sink.delete(V2RecordSink.Table.NODES, V2RecordCodec.key(descendantPath));
                });
        List<V2Node.Directory> ancestors = new ArrayList<>();
        List<String> names = new ArrayList<>();
        V2Node current = root;
        for (String name : path.substring(1).split("/")) {
            ancestors.add((V2Node.Directory) current);
            names.add(name);
            current = ancestors.getLast().children().get(name);
        }
        rebuildAncestors(ancestors, names, null);
    }

    /**
     * Rebuilds the ancestors from the parent up to the root, with the node replaced, or removed if
     * it is null.
     */
    private void rebuildAncestors(
            List<V2Node.Directory> ancestors, List<String> names, @Nullable V2Node node) {
        V2Node child = node;
        for (int i = ancestors.size() - 1; i >= 0; i--) {
            ChildMap oldChildren = ancestors.get(i).children();
            child =
                    ancestors
                            .get(i)
                            .withChildren(
                                    child == null
                                            ? oldChildren.without(names.get(i))
                                            : oldChildren.with(names.get(i), child));
        }
        root = (V2Node.Directory) Objects.requireNonNull(child);
    }

    private void register(String path, V2Node node, V2RecordSink sink) {
        byte[] key = V2RecordCodec.key(path);
        byte[] record = V2RecordCodec.encode(path, node);
        hash += V2RecordCodec.hash(key, record);
        addedBytes += V2SizeEstimator.ofTreeNode(path, node, key);
        if (node.expires() != 0) {
            expiries.add(new Expiry(node.expires(), path));
        }
        sink.put(V2RecordSink.Table.NODES, key, record);
    }

    private void unregister(String path, V2Node node) {
        byte[] key = V2RecordCodec.key(path);
        hash -= V2RecordCodec.hash(key, V2RecordCodec.encode(path, node));
        removedBytes += V2SizeEstimator.ofTreeNode(path, node, key);
        if (node.expires() != 0) {
            expiries.remove(new Expiry(node.expires(), path));
        }
    }

    /**
     * Visits all nodes in the order of their record keys. The temporary index shares names and
     * values with the tree, and fits in the room that {@link V2SizeEstimator#ofTreeNode} reserves
     * for deleting the nodes.
     */
    void walkInKeyOrder(BiConsumer<String, V2Node> visitor) {
        List<IndexedNode> index = new ArrayList<>();
        index.add(new IndexedNode(null, "", root, V2RecordCodec.key(V2Path.ROOT)));
        for (int i = 0; i < index.size(); i++) {
            IndexedNode parent = index.get(i);
            if (!(parent.node instanceof V2Node.Directory directory)) continue;
            String path = parent.path();
            for (var children = directory.children().iterator(); children.hasNext(); ) {
                Map.Entry<String, V2Node> child = children.next();
                byte[] key = V2RecordCodec.key(V2Path.child(path, child.getKey()));
                index.add(new IndexedNode(parent, child.getKey(), child.getValue(), key));
            }
        }
        index.sort((a, b) -> Arrays.compareUnsigned(a.key, b.key));
        for (IndexedNode entry : index) visitor.accept(entry.path(), entry.node);
    }

    /** Holds no path, because the paths of a deep tree are far larger than the tree. */
    private static final class IndexedNode {
        final @Nullable IndexedNode parent;
        final String name;
        final V2Node node;
        final byte[] key;

        IndexedNode(@Nullable IndexedNode parent, String name, V2Node node, byte[] key) {
            this.parent = parent;
            this.name = name;
            this.node = node;
            this.key = key;
        }

        String path() {
            Deque<String> names = new ArrayDeque<>();
            for (IndexedNode next = this; next.parent != null; next = next.parent) {
                names.addFirst(next.name);
            }
            return V2Path.ROOT + String.join("/", names);
        }
    }

    /** Visits a node and all its descendants, each without its children. */
    static void walk(String path, V2Node node, BiConsumer<String, V2Node> visitor) {
        var cursor = new V2Cursor(path, node);
        do {
            visitor.accept(cursor.path(), cursor.node());
        } while (cursor.next(true));
    }
}
