package io.quorate.engine.v2store;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.BiConsumer;

/**
 * All nodes, with what follows from them: their sum, and which ends first. For the thread that
 * changes them; a root that it has handed out never changes.
 */
final class NodeTree {
    private static final Comparator<Expiry> EARLIEST_FIRST =
            Comparator.comparingLong(Expiry::time).thenComparing(Expiry::path);

    private V2Node.Directory root = new V2Node.Directory(ChildMap.EMPTY, 0, 0, 0);
    private long hash;

    /** Of the nodes that have one. */
    private final TreeSet<Expiry> expiries = new TreeSet<>(EARLIEST_FIRST);

    private record Expiry(long time, String path) {}

    /** Those of a new tree. */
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

    /** The sum of the hashes of all nodes. */
    long hash() {
        return hash;
    }

    /** When the next node ends; {@link Long#MAX_VALUE} for never. */
    long nextExpiry() {
        return expiries.isEmpty() ? Long.MAX_VALUE : expiries.getFirst().time;
    }

    /** The path of the node that ended first, if one has by that time. */
    Optional<String> firstExpired(long time) {
        return expiries.isEmpty() || nextExpiry() > time
                ? Optional.empty()
                : Optional.of(expiries.getFirst().path);
    }

    /**
     * Puts a node at a path, in the place of what is there. Directories that are missing on the way
     * are made.
     *
     * @param path through no file
     * @param index of the change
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
        V2Node old = current.children().get(names.getLast());
        if (old != null) {
            unregister(path, old);
        }
        register(path, node, sink);
        copyPath(ancestors, names, node);
    }

    private V2Node.Directory newDirectory(String path, long index, V2RecordSink sink) {
        var created = new V2Node.Directory(ChildMap.EMPTY, 0, index, index);
        register(path, created, sink);
        return created;
    }

    /**
     * Removes a node with all that is below it.
     *
     * @param node that is there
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
        copyPath(ancestors, names, null);
    }

    /** Makes the directories on the way anew, from the last to the root. */
    private void copyPath(List<V2Node.Directory> ancestors, List<String> names, V2Node node) {
        V2Node child = node;
        for (int i = ancestors.size() - 1; i >= 0; i--) {
            ChildMap old = ancestors.get(i).children();
            child =
                    ancestors
                            .get(i)
                            .withChildren(
                                    child == null
                                            ? old.without(names.get(i))
                                            : old.with(names.get(i), child));
        }
        root = (V2Node.Directory) child;
    }

    private void register(String path, V2Node node, V2RecordSink sink) {
        byte[] key = V2RecordCodec.key(path);
        byte[] record = V2RecordCodec.encode(path, node);
        hash += V2RecordCodec.hash(key, record);
        if (node.expires() != 0) {
            expiries.add(new Expiry(node.expires(), path));
        }
        sink.put(V2RecordSink.Table.NODES, key, record);
    }

    private void unregister(String path, V2Node node) {
        hash -= V2RecordCodec.hash(V2RecordCodec.key(path), V2RecordCodec.encode(path, node));
        if (node.expires() != 0) {
            expiries.remove(new Expiry(node.expires(), path));
        }
    }

    /** Visits a node and all below it, however deep they are. */
    static void walk(String path, V2Node node, BiConsumer<String, V2Node> visitor) {
        record Visit(String path, V2Node node) {}
        Deque<Visit> stack = new ArrayDeque<>();
        stack.push(new Visit(path, node));
        while (!stack.isEmpty()) {
            Visit visit = stack.pop();
            visitor.accept(visit.path, visit.node);
            if (visit.node instanceof V2Node.Directory directory) {
                directory
                        .children()
                        .forEach((name, child) ->
                                stack.push(new Visit(V2Path.child(visit.path, name), child)));
            }
        }
    }
}
