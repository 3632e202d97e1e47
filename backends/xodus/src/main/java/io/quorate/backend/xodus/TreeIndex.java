package io.quorate.backend.xodus;

import org.jspecify.annotations.Nullable;

import quorate.shaded.jetbrains.exodus.ByteIterable;
import quorate.shaded.jetbrains.exodus.ByteIterator;
import quorate.shaded.jetbrains.exodus.log.ByteIteratorWithAddress;
import quorate.shaded.jetbrains.exodus.log.CompressedUnsignedLongByteIterable;
import quorate.shaded.jetbrains.exodus.log.Log;
import quorate.shaded.jetbrains.exodus.log.Loggable;
import quorate.shaded.jetbrains.exodus.log.RandomAccessLoggable;
import quorate.shaded.jetbrains.exodus.tree.btree.BTreeBase;

import java.util.Arrays;
import java.util.LinkedHashMap;

/**
 * Finds the records of a Xodus B-tree in a cache of its decoded nodes. Xodus's own nodes have only
 * addresses, so each of the about 20 comparisons of its search loads a record, usually from another
 * page. These nodes also have the keys that searches have compared, so a repeated search reads
 * nothing. Thread-safe.
 *
 * <p>The log is append-only. A node's address therefore identifies its content in all transactions,
 * and nothing is ever invalidated.
 */
final class TreeIndex {
    /** Covers the keys of revisions and leases. Longer keys are read for each comparison. */
    private static final int MAX_CACHED_KEY_BYTES = 24;

    /** The capacity of a node. */
    static final int NODE_RECORDS = 128;

    /** The heap size of a full node, with all its keys. */
    private static final int NODE_BYTES = NODE_RECORDS * 84 + 256;

    private final Log log;
    private final long maxNodes;

    /** By address, in the order of their last use. Guarded by itself. */
    private final LinkedHashMap<Long, Node> nodes = new LinkedHashMap<>(16, 0.75f, true);

    /** A key, and the location of its stored value in the log. Immutable. */
    static final class Entry {
        private final byte[] key;
        private final long recordAddress;
        private final int valueOffset;
        private final int valueBytes;

        private Entry(RandomAccessLoggable record) {
            ByteIteratorWithAddress data = record.getData().iterator();
            key = new byte[CompressedUnsignedLongByteIterable.getInt(data)];
            int keyOffset = (int) (data.getAddress() - record.getAddress());
            for (int i = 0; i < key.length; i++) key[i] = data.next();
            recordAddress = record.getAddress();
            valueOffset = keyOffset + key.length;
            valueBytes = record.length() - valueOffset;
        }

        long valueAddress() {
            return recordAddress + valueOffset;
        }

        int valueBytes() {
            return valueBytes;
        }
    }

    TreeIndex(Log log, long capacityBytes) {
        this.log = log;
        maxNodes = capacityBytes / NODE_BYTES;
    }

    /**
     * Returns the entry of a key, or null if it is absent.
     *
     * @param rootAddress the root of a tree without duplicates, in a transaction that is open
     */
    @Nullable Entry find(long rootAddress, byte[] key) {
        if (rootAddress == Loggable.NULL_ADDRESS) return null;
        for (Node node = node(rootAddress); ; ) {
            int index = node.search(key);
            if (index >= 0) return node.entry(index);
            if (node.children == null) return null;
            node = node(node.children[Math.max(0, -index - 2)]);
        }
    }

    /** Returns a stored value, which is read through Xodus's page cache. */
    ByteIterable value(Entry entry) {
        RandomAccessLoggable record = log.read(entry.recordAddress);
        return record.getData()
                .subIterable(record.getDataLength() - entry.valueBytes, entry.valueBytes);
    }

    long memoryBytes() {
        synchronized (nodes) {
            return (long) nodes.size() * NODE_BYTES;
        }
    }

    private Node node(long address) {
        synchronized (nodes) {
            Node cached = nodes.get(address);
            if (cached != null) return cached;
        }
        Node node = new Node(log.read(address));
        synchronized (nodes) {
            nodes.put(address, node);
            if (nodes.size() > maxNodes) nodes.pollFirstEntry();
        }
        return node;
    }

    /** The records of a bottom node, or the first record under each child of an internal one. */
    private final class Node {
        private final long[] records;
        private final long @Nullable [] children;

        /** Filled on demand. Racing threads store equal entries. */
        private final @Nullable Entry[] entries;

        Node(RandomAccessLoggable page) {
            byte type = page.getType();
            if (type < BTreeBase.BOTTOM_ROOT || type > BTreeBase.INTERNAL) {
                throw ChecksummedLogFiles.corruptionError(
                        "there is no tree node at address " + page.getAddress());
            }
            ByteIterator data = page.getData().iterator();
            // A root begins with the size of its tree.
            if (type <= BTreeBase.INTERNAL_ROOT) CompressedUnsignedLongByteIterable.getLong(data);
            // The lowest bit is a flag of the garbage collector.
            int size = CompressedUnsignedLongByteIterable.getInt(data) >> 1;
            records = readAddresses(data, size);
            boolean isInternal = type == BTreeBase.INTERNAL_ROOT || type == BTreeBase.INTERNAL;
            children = isInternal ? readAddresses(data, size) : null;
            entries = new Entry[size];
        }

        private static long[] readAddresses(ByteIterator data, int count) {
            long[] addresses = new long[count];
            int width = count == 0 ? 0 : data.next();
            for (int i = 0; i < count; i++) addresses[i] = data.nextLong(width);
            return addresses;
        }

        /** Returns the index of a key, or {@code -(insertion point) - 1} if it is absent. */
        int search(byte[] key) {
            int low = 0;
            int high = records.length - 1;
            while (low <= high) {
                int middle = (low + high) >>> 1;
                int order = Arrays.compareUnsigned(entry(middle).key, key);
                if (order == 0) return middle;
                if (order < 0) low = middle + 1;
                else high = middle - 1;
            }
            return -low - 1;
        }

        Entry entry(int index) {
            Entry entry = entries[index];
            if (entry != null) return entry;
            entry = new Entry(log.read(records[index]));
            if (entry.key.length <= MAX_CACHED_KEY_BYTES) entries[index] = entry;
            return entry;
        }
    }
}
