package io.quorate.engine.v2store;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Builds a v2 store from its records, which may be added in any order. An instance is used for one
 * store, and is not thread-safe.
 *
 * <p>All methods throw {@link IllegalArgumentException} for malformed records.
 */
public final class V2StoreLoader {
    /** The path of a placeholder event, which only records the store index. */
    static final String INDEX_MARKER_PATH = "/0/index";

    private final NodeTree nodes = new NodeTree();
    private final List<V2RecordCodec.NodeRecord> nodeRecords = new ArrayList<>();
    private final List<V2RecordCodec.EventRecord> eventRecords = new ArrayList<>();
    private long lastIndex;

    /** Adds a stored record. */
    public void add(V2RecordSink.Table table, byte[] key, byte[] record) {
        switch (table) {
            case NODES -> nodeRecords.add(V2RecordCodec.decodeNode(key, record));
            case EVENTS -> eventRecords.add(V2RecordCodec.decodeEvent(record));
        }
    }

    /** Adds a node that does not come from a stored record. Its children are not added. */
    public void add(String path, V2Node node) {
        nodeRecords.add(new V2RecordCodec.NodeRecord(path, node.withoutChildren()));
    }

    /**
     * Sets the store index. This is needed if it is higher than the index of every added event and
     * node.
     */
    public void setIndex(long index) {
        lastIndex = index;
    }

    /**
     * Builds the tree. Takes about one second per million nodes.
     *
     * @throws IllegalArgumentException if the nodes do not match the hash in the last event
     */
    LoadedState load() {
        // Sorting by path puts each directory before its children.
        nodeRecords.sort(Comparator.comparing(V2RecordCodec.NodeRecord::path));
        long index = lastIndex;
        for (V2RecordCodec.NodeRecord record : nodeRecords) {
            nodes.put(record.path(), record.node(), 0, V2RecordSink.DISCARD);
            index = Math.max(index, record.node().modifiedIndex());
        }
        eventRecords.sort(Comparator.comparingLong(record -> record.event().index()));
        if (eventRecords.isEmpty() || eventRecords.getLast().event().index() < index) {
            return new LoadedState(nodes, index, List.of());
        }
        if (eventRecords.getLast().nodesHash() != nodes.hash()) {
            throw new IllegalArgumentException("the nodes do not match the hash in the last event");
        }
        long lastEventIndex = eventRecords.getLast().event().index();
        eventRecords.removeIf(record -> record.event().path().equals(INDEX_MARKER_PATH));
        return new LoadedState(nodes, lastEventIndex, List.copyOf(eventRecords));
    }

    /** The loaded content of a store. */
    record LoadedState(NodeTree nodes, long index, List<V2RecordCodec.EventRecord> eventRecords) {}
}
