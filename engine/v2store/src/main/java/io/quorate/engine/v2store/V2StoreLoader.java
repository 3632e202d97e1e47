package io.quorate.engine.v2store;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Makes a tree from its rows, which may come in any order. For one thread, and one tree.
 *
 * <p>All methods throw an {@link IllegalArgumentException} for rows that no release wrote.
 */
public final class V2StoreLoader {
    /** The path of a row among the events that only keeps the index: its change is not known. */
    static final String INDEX_MARKER_PATH = "/0/index";

    private final NodeTree nodes = new NodeTree();
    private final List<V2RecordCodec.NodeRecord> nodeRecords = new ArrayList<>();
    private final List<V2RecordCodec.EventRecord> events = new ArrayList<>();
    private long lastIndex;

    /** Takes a row of a table. */
    public void add(V2RecordSink.Table table, byte[] key, byte[] record) {
        switch (table) {
            case NODES -> nodeRecords.add(V2RecordCodec.decodeNode(key, record));
            case EVENTS -> events.add(V2RecordCodec.decodeEvent(record));
        }
    }

    /** Takes a node that no row tells of, without those below it. */
    public void add(String path, V2Node node) {
        nodeRecords.add(new V2RecordCodec.NodeRecord(path, node.withoutChildren()));
    }

    /** Says which index the last change took, where neither its event nor its node is there. */
    public void setIndex(long index) {
        lastIndex = index;
    }

    /**
     * Puts all in its place. Takes about a second for each million nodes.
     *
     * @throws IllegalArgumentException when the nodes are not those that the last change left
     */
    LoadedState load() {
        // A directory before what is in it.
        nodeRecords.sort(Comparator.comparing(V2RecordCodec.NodeRecord::path));
        long index = lastIndex;
        for (V2RecordCodec.NodeRecord record : nodeRecords) {
            nodes.put(record.path(), record.node(), 0, V2RecordSink.DISCARD);
            index = Math.max(index, record.node().modifiedIndex());
        }
        events.sort(Comparator.comparingLong(record -> record.event().index()));
        if (events.isEmpty() || events.getLast().event().index() < index) {
            return new LoadedState(nodes, index, List.of());
        }
        if (events.getLast().nodesHash() != nodes.hash()) {
            throw new IllegalArgumentException("nodes other than those that the last change left");
        }
        long last = events.getLast().event().index();
        events.removeIf(record -> record.event().path().equals(INDEX_MARKER_PATH));
        return new LoadedState(nodes, last, List.copyOf(events));
    }

    /** What a tree is made of. */
    record LoadedState(NodeTree nodes, long index, List<V2RecordCodec.EventRecord> events) {}
}
