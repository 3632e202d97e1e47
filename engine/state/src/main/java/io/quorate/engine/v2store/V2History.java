package io.quorate.engine.v2store;

import io.quorate.engine.v2store.V2RecordCodec.EventRecord;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;

/**
 * The most recent events of a v2 store, in a ring buffer addressed by index. It holds the longest
 * suffix of the events that is within both limits, and always the last event. Not thread-safe.
 */
final class V2History {

    static final int MAX_EVENTS = 1000;
    static final long MAX_BYTES = 8 << 20;

    private final @Nullable EventRecord[] records = new EventRecord[MAX_EVENTS];
    private final long[] recordBytes = new long[MAX_EVENTS];

    /** The length of the stored record in each slot, or 0. It may be that of an evicted event. */
    private final int[] storedLengths = new int[MAX_EVENTS];

    private int storedCount;
    private long storedBytes;

    private long firstIndex;
    private long lastIndex;
    private long lastStoredIndex;
    private long bytes;
    private long evictedBytes;

    /** Creates the history of an empty store. */
    V2History() {
        this(0, List.of(), new int[MAX_EVENTS]);
    }

    /**
     * Creates a history from stored records.
     *
     * @param index the store index
     * @param stored consecutive events that end at {@code index}, or none
     * @param lengths the length of the stored record in each slot, or 0
     */
    V2History(long index, List<EventRecord> stored, int[] lengths) {
        for (int slot = 0; slot < MAX_EVENTS; slot++) setStoredLength(slot, lengths[slot]);
        firstIndex = index + 1 - stored.size();
        lastIndex = firstIndex - 1;
        stored.forEach(this::add);
        lastStoredIndex = index;
    }

    static int slot(long index) {
        return (int) Long.remainderUnsigned(index, MAX_EVENTS);
    }

    /** Returns the index of the oldest event, or {@code lastIndex() + 1} if there is none. */
    long firstIndex() {
        return firstIndex;
    }

    long lastIndex() {
        return lastIndex;
    }

    long memoryBytes() {
        return bytes;
    }

    /** Returns the total size of all events that have been evicted. */
    long evictedBytes() {
        return evictedBytes;
    }

    /** Returns the record at an index, which must be in the history. */
    EventRecord get(long index) {
        return Objects.requireNonNull(records[slot(index)]);
    }

    /** Returns the hash of all nodes after the event at an index, if it is in the history. */
    OptionalLong nodesHashAt(long index) {
        return index < firstIndex || index > lastIndex
                ? OptionalLong.empty()
                : OptionalLong.of(get(index).nodesHash());
    }

    /** Appends the event with the next index, and evicts the events that no longer fit. */
    void add(EventRecord record) {
        long size = record.event().memoryBytes();
        while (count() == MAX_EVENTS || count() > 0 && bytes + size > MAX_BYTES) {
            int oldest = slot(firstIndex++);
            records[oldest] = null;
            bytes -= recordBytes[oldest];
            evictedBytes += recordBytes[oldest];
        }
        int newest = slot(++lastIndex);
        records[newest] = record;
        recordBytes[newest] = size;
        bytes += size;
    }

    private long count() {
        return lastIndex + 1 - firstIndex;
    }

    /**
     * Stores the events that were added since the last call and are still in the history, and
     * deletes the records of evicted events. Does nothing if no event was added.
     */
    void store(V2RecordSink sink) {
        if (lastStoredIndex == lastIndex) return;
        for (long index = Math.max(firstIndex, lastStoredIndex + 1); index <= lastIndex; index++) {
            setStoredLength(slot(index), write(index, sink));
        }
        lastStoredIndex = lastIndex;
        for (int slot = 0; storedCount > count(); slot++) {
            if (records[slot] == null) delete(slot, sink);
        }
    }

    /** Returns the total length of the stored records. */
    long storedBytes() {
        return storedBytes;
    }

    /** Writes the record of an event in the history, and returns its length. */
    int write(long index, V2RecordSink sink) {
        byte[] record = V2RecordCodec.encode(get(index).event(), get(index).nodesHash());
        sink.put(V2RecordSink.Table.EVENTS, V2RecordCodec.key(index), record);
        return record.length;
    }

    /** Deletes all stored records. The history must not be used afterwards. */
    void deleteStored(V2RecordSink sink) {
        for (int slot = 0; slot < MAX_EVENTS; slot++) delete(slot, sink);
    }

    private void delete(int slot, V2RecordSink sink) {
        if (storedLengths[slot] == 0) return;
        sink.delete(V2RecordSink.Table.EVENTS, V2RecordCodec.key(slot));
        setStoredLength(slot, 0);
    }

    private void setStoredLength(int slot, int length) {
        storedCount += Integer.signum(length) - Integer.signum(storedLengths[slot]);
        storedBytes += length - storedLengths[slot];
        storedLengths[slot] = length;
    }
}
