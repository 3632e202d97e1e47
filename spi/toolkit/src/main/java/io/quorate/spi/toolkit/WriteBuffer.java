package io.quorate.spi.toolkit;

import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.WriteBatch;

import org.jspecify.annotations.Nullable;

/**
 * The net changes of consecutive commits. Immutable.
 *
 * @param changes the last change of each key, by {@link #treeKey}
 * @param applied the position of the last commit; null if there is no commit
 * @param heapBytes an upper bound of the memory in use
 * @param liveBytesDelta the change in the total size of the store's keys and values
 */
record WriteBuffer(
        ByteTree<Change> changes,
        @Nullable LogPosition applied,
        long heapBytes,
        long liveBytesDelta) {
    static final WriteBuffer EMPTY = new WriteBuffer(ByteTree.empty(), null, 0, 0);

    /** A put, or a delete if the value is null. */
    static final class Change {
        /** This object, the headers of three arrays, and a slot in a half-full node. */
        private static final int OVERHEAD_BYTES = 112;

        final Keyspace keyspace;
        final byte[] key;
        final byte @Nullable [] value;

        Change(Keyspace keyspace, byte[] key, byte @Nullable [] value) {
            this.keyspace = keyspace;
            this.key = key;
            this.value = value;
        }

        long liveBytes() {
            return value == null ? 0 : (long) key.length + value.length;
        }

        long heapBytes() {
            return OVERHEAD_BYTES + 2L * key.length + (value == null ? 0 : value.length);
        }
    }

    /** Returns a key with the ID of its keyspace as a prefix. */
    static byte[] treeKey(Keyspace keyspace, byte[] key) {
        byte[] treeKey = new byte[1 + key.length];
        treeKey[0] = (byte) keyspace.id();
        System.arraycopy(key, 0, treeKey, 1, key.length);
        return treeKey;
    }

    boolean isEmpty() {
        return applied == null;
    }

    /** Returns the changes in key order, which is the cheapest order for a B-tree. */
    WriteBatch toBatch() {
        WriteBatch batch = new WriteBatch();
        for (var iterator = changes.iterator(null, null, false); iterator.next(); ) {
            Change change = iterator.value();
            if (change.value == null) batch.delete(change.keyspace, change.key);
            else batch.put(change.keyspace, change.key, change.value);
        }
        return batch;
    }
}
