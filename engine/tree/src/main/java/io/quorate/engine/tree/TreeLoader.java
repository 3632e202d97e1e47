package io.quorate.engine.tree;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Makes a tree from its rows, which may come in any order. For one thread, and one tree.
 *
 * <p>All methods throw an {@link IllegalArgumentException} for rows that no release wrote.
 */
public final class TreeLoader {
    /** The path of a row among the events that only keeps the index: its change is not known. */
    static final String INDEX_MARK = "/0/index";

    private final Nodes nodes = new Nodes();
    private final List<TreeCodec.NodeRow> rows = new ArrayList<>();
    private final List<TreeCodec.EventRow> events = new ArrayList<>();
    private long lastIndex;

    /** Takes a row of a table. */
    public void add(TreeRows.Table table, byte[] key, byte[] row) {
        switch (table) {
            case NODES -> rows.add(TreeCodec.node(key, row));
            case EVENTS -> events.add(TreeCodec.event(row));
        }
    }

    /** Takes a node that no row tells of, without those below it. */
    public void add(String path, TreeNode node) {
        rows.add(new TreeCodec.NodeRow(path, node.bare()));
    }

    /** Says which index the last change took, where neither its event nor its node is there. */
    public void startAt(long index) {
        lastIndex = index;
    }

    /**
     * Puts all in its place. Takes about a second for each million nodes.
     *
     * @throws IllegalArgumentException when the nodes are not those that the last change left
     */
    Loaded load() {
        // A directory before what is in it.
        rows.sort(Comparator.comparing(TreeCodec.NodeRow::path));
        long index = lastIndex;
        for (TreeCodec.NodeRow row : rows) {
            nodes.put(row.path(), row.node(), 0, TreeRows.NOWHERE);
            index = Math.max(index, row.node().modified());
        }
        events.sort(Comparator.comparingLong(row -> row.change().index()));
        if (events.isEmpty() || events.getLast().change().index() < index) {
            return new Loaded(nodes, index, List.of());
        }
        if (events.getLast().sum() != nodes.sum()) {
            throw new IllegalArgumentException("nodes other than those that the last change left");
        }
        long last = events.getLast().change().index();
        events.removeIf(row -> row.change().path().equals(INDEX_MARK));
        return new Loaded(nodes, last, List.copyOf(events));
    }

    /** What a tree is made of. */
    record Loaded(Nodes nodes, long index, List<TreeCodec.EventRow> events) {}
}
