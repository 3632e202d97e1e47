package io.quorate.engine.tree;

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
final class Nodes {
    private static final Comparator<End> EARLIEST_FIRST =
            Comparator.comparingLong(End::time).thenComparing(End::path);

    private TreeNode.Directory root = new TreeNode.Directory(Children.NONE, 0, 0, 0);
    private long sum;

    /** Of the nodes that have one. */
    private final TreeSet<End> ends = new TreeSet<>(EARLIEST_FIRST);

    private record End(long time, String path) {}

    /** Those of a new tree. */
    Nodes() {
        put(Tree.KEYS, new TreeNode.Directory(Children.NONE, 0, 0, 0), 0, TreeRows.NOWHERE);
    }

    TreeNode.Directory root() {
        return root;
    }

    /** The sum of the hashes of all nodes. */
    long sum() {
        return sum;
    }

    /** When the next node ends; {@link Long#MAX_VALUE} for never. */
    long nextEnd() {
        return ends.isEmpty() ? Long.MAX_VALUE : ends.getFirst().time;
    }

    /** The path of the node that ended first, if one has by that time. */
    Optional<String> endedBy(long time) {
        return ends.isEmpty() || nextEnd() > time
                ? Optional.empty()
                : Optional.of(ends.getFirst().path);
    }

    /**
     * Puts a node at a path, in the place of what is there. Directories that are missing on the way
     * are made.
     *
     * @param path through no file
     * @param index of the change
     */
    void put(String path, TreeNode node, long index, TreeRows rows) {
        List<TreeNode.Directory> way = new ArrayList<>();
        List<String> names = new ArrayList<>();
        TreeNode.Directory at = root;
        for (int start = 1, end = path.indexOf('/', 1); end > 0; end = path.indexOf('/', start)) {
            way.add(at);
            names.add(path.substring(start, end));
            start = end + 1;
            at =
                    switch (at.children().get(names.getLast())) {
                        case null -> newDirectory(path.substring(0, end), index, rows);
                        case TreeNode.Directory directory -> directory;
                        case TreeNode.File _ ->
                                throw new IllegalArgumentException(path + " is below a file");
                    };
        }
        way.add(at);
        names.add(path.substring(path.lastIndexOf('/') + 1));
        TreeNode old = at.children().get(names.getLast());
        if (old != null) {
            forget(path, old);
        }
        keep(path, node, rows);
        replace(way, names, node);
    }

    private TreeNode.Directory newDirectory(String path, long index, TreeRows rows) {
        var made = new TreeNode.Directory(Children.NONE, 0, index, index);
        keep(path, made, rows);
        return made;
    }

    /**
     * Removes a node with all that is below it.
     *
     * @param node that is there
     */
    void remove(String path, TreeNode node, TreeRows rows) {
        walk(
                path,
                node,
                (each, its) -> {
                    forget(each, its);
                    rows.delete(TreeRows.Table.NODES, TreeCodec.key(each));
                });
        List<TreeNode.Directory> way = new ArrayList<>();
        List<String> names = new ArrayList<>();
        TreeNode at = root;
        for (String name : path.substring(1).split("/")) {
            way.add((TreeNode.Directory) at);
            names.add(name);
            at = way.getLast().children().get(name);
        }
        replace(way, names, null);
    }

    /** Makes the directories on the way anew, from the last to the root. */
    private void replace(List<TreeNode.Directory> way, List<String> names, TreeNode node) {
        TreeNode below = node;
        for (int i = way.size() - 1; i >= 0; i--) {
            Children old = way.get(i).children();
            below =
                    way.get(i)
                            .with(
                                    below == null
                                            ? old.without(names.get(i))
                                            : old.with(names.get(i), below));
        }
        root = (TreeNode.Directory) below;
    }

    private void keep(String path, TreeNode node, TreeRows rows) {
        byte[] key = TreeCodec.key(path);
        byte[] row = TreeCodec.encode(path, node);
        sum += TreeCodec.hash(key, row);
        if (node.expires() != 0) {
            ends.add(new End(node.expires(), path));
        }
        rows.put(TreeRows.Table.NODES, key, row);
    }

    private void forget(String path, TreeNode node) {
        sum -= TreeCodec.hash(TreeCodec.key(path), TreeCodec.encode(path, node));
        if (node.expires() != 0) {
            ends.remove(new End(node.expires(), path));
        }
    }

    /** Visits a node and all below it, however deep they are. */
    static void walk(String path, TreeNode node, BiConsumer<String, TreeNode> visitor) {
        record Step(String path, TreeNode node) {}
        Deque<Step> open = new ArrayDeque<>();
        open.push(new Step(path, node));
        while (!open.isEmpty()) {
            Step step = open.pop();
            visitor.accept(step.path, step.node);
            if (step.node instanceof TreeNode.Directory directory) {
                directory
                        .children()
                        .forEach((name, child) ->
                                open.push(new Step(TreePath.child(step.path, name), child)));
            }
        }
    }
}
