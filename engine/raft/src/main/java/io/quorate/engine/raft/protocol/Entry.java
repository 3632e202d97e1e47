package io.quorate.engine.raft.protocol;

import java.util.List;

/**
 * An entry of the Raft log.
 *
 * @param term the term of the leader that created it
 * @param index the position in the log, starting at 1
 * @param type the type of the data
 * @param data the payload, which must not be modified; empty for the first entry of a new leader
 */
public record Entry(long term, long index, EntryType type, byte[] data) {
    /** The heap size of an entry without its data. */
    private static final int HEAP_OVERHEAD_BYTES = 96;

    /**
     * Returns the size of this entry in etcd's encoding, which is at least 1. Message and apply
     * limits use this size, so that empty entries count too.
     */
    public int encodedBytes() {
        return 5 + varintBytes(term) + varintBytes(index) + varintBytes(data.length) + data.length;
    }

    public static long encodedBytes(List<Entry> entries) {
        long sum = 0;
        for (int i = 0; i < entries.size(); i++) sum += entries.get(i).encodedBytes();
        return sum;
    }

    /** Returns the approximate heap size in bytes. */
    public long heapBytes() {
        return HEAP_OVERHEAD_BYTES + (long) data.length;
    }

    /** Returns the approximate heap size of entries in bytes. */
    public static long heapBytes(List<Entry> entries) {
        return dataBytes(entries) + (long) HEAP_OVERHEAD_BYTES * entries.size();
    }

    /** Returns the total payload size, by which the uncommitted proposals are limited. */
    public static long dataBytes(List<Entry> entries) {
        long sum = 0;
        for (int i = 0; i < entries.size(); i++) sum += entries.get(i).data().length;
        return sum;
    }

    /**
     * Returns the longest prefix within {@code maxBytes} of encoded size, but at least one entry of
     * a non-empty list.
     */
    public static List<Entry> limit(List<Entry> entries, long maxBytes) {
        long sum = 0;
        for (int i = 0; i < entries.size(); i++) {
            sum += entries.get(i).encodedBytes();
            if (sum > maxBytes && i > 0) return entries.subList(0, i);
        }
        return entries;
    }

    private static int varintBytes(long value) {
        return (Long.SIZE - Long.numberOfLeadingZeros(value | 1) + 6) / 7;
    }
}
