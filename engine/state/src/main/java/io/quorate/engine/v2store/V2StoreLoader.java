package io.quorate.engine.v2store;

import io.quorate.engine.v2store.V2RecordCodec.EventRecord;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Builds a v2 store from its records, which may be added in any order. An instance is used for one
 * store, and is not thread-safe. It needs no more memory than the store that it builds.
 *
 * <p>All methods throw {@link IllegalArgumentException} for malformed records.
 */
public final class V2StoreLoader {
    /** The path of a placeholder event, which only records the store index. */
    static final String INDEX_MARKER_PATH = "/0/index";

    private final NodeTree nodes = new NodeTree();

    /** The newest events that fit in the history, by index. */
    private final NavigableMap<Long, EventRecord> events = new TreeMap<>();

    private final int[] storedLengths = new int[V2History.MAX_EVENTS];
    private long eventBytes;
    private long lastIndex;

    /** Returns the heap size of the nodes and events that have been added, in bytes. */
    public long memoryBytes() {
        return nodes.memoryBytes() + eventBytes;
    }

    /** Adds a stored record. */
    public void add(V2RecordSink.Table table, byte[] key, byte[] record) {
        switch (table) {
            case NODES -> {
                V2RecordCodec.NodeRecord decoded = V2RecordCodec.decodeNode(key, record);
                add(decoded.path(), decoded.node());
            }
            case EVENTS -> add(V2RecordCodec.decodeEvent(record), record.length);
        }
    }

    /** Adds a node that does not come from a stored record. Its children are not added. */
    public void add(String path, V2Node node) {
        // A directory already exists if one of its descendants was added first.
        ChildMap children =
                V2Store.lookup(nodes.root(), path, 0) instanceof V2Result.Found found
                                && found.node() instanceof V2Node.Directory existing
                        ? existing.children()
                        : ChildMap.EMPTY;
        if (node instanceof V2Node.Directory directory) {
            nodes.put(path, directory.withChildren(children), 0, V2RecordSink.DISCARD);
        } else if (children.isEmpty()) {
            nodes.put(path, node, 0, V2RecordSink.DISCARD);
        } else {
            throw new IllegalArgumentException(path + " is a file with children");
        }
        setIndex(node.modifiedIndex());
    }

    /** A stored history can exceed the size limit, so its oldest events may be discarded. */
    private void add(EventRecord record, int length) {
        storedLengths[V2History.slot(record.event().index())] = length;
        events.put(record.event().index(), record);
        eventBytes += record.event().memoryBytes();
        while (eventBytes > V2History.MAX_BYTES && events.size() > 1) {
            eventBytes -=
                    Objects.requireNonNull(events.remove(events.firstKey())).event().memoryBytes();
        }
    }

    /**
     * Sets the store index. This is needed if it is higher than the index of every added event and
     * node.
     */
    public void setIndex(long index) {
        lastIndex = Math.max(lastIndex, index);
    }

    /**
     * Returns the loaded content.
     *
     * @throws IllegalArgumentException if the nodes do not match the hash in the last event
     */
    LoadedState load() {
        if (events.isEmpty() || events.lastKey() < lastIndex) {
            return new LoadedState(nodes, new V2History(lastIndex, List.of(), storedLengths));
        }
        if (events.sequencedValues().getLast().nodesHash() != nodes.hash()) {
            throw new IllegalArgumentException("the nodes do not match the hash in the last event");
        }
        List<EventRecord> newestFirst = new ArrayList<>();
        for (long index = events.lastKey(); ; index--) {
            EventRecord record = events.get(index);
            if (record == null || record.event().path().equals(INDEX_MARKER_PATH)) break;
            newestFirst.add(record);
        }
        return new LoadedState(
                nodes, new V2History(events.lastKey(), newestFirst.reversed(), storedLengths));
    }

    /** The loaded content of a store. */
    record LoadedState(NodeTree nodes, V2History history) {}
}
