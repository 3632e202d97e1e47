package io.quorate.engine.state.lease;

import io.quorate.engine.state.index.KeyIndex;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.AbstractList;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Objects;

/** The keys of one lease in a frozen root of the reverse index of {@link LeaseStore}. Immutable. */
final class AttachedKeys extends AbstractList<byte[]> {
    /** The number of keys that an iterator reads per descent. */
    private static final int BATCH_SIZE = 64;

    private final KeyIndex.Node root;
    private final byte[] from;
    private final byte @Nullable [] to;

    AttachedKeys(KeyIndex.Node root, long id) {
        this.root = root;
        this.from = LeaseCodec.key(id);
        this.to = id == -1 ? null : LeaseCodec.key(id + 1); // -1 is last in unsigned order
    }

    /** Returns the key of an attachment in the reverse index. */
    static byte[] indexKey(long id, byte[] key) {
        return ByteBuffer.allocate(Long.BYTES + key.length).putLong(id).put(key).array();
    }

    private static byte[] attachedKey(byte[] indexKey) {
        return Arrays.copyOfRange(indexKey, Long.BYTES, indexKey.length);
    }

    @Override
    public int size() {
        return KeyIndex.count(root, from, to);
    }

    @Override
    public byte[] get(int index) {
        Objects.checkIndex(index, size());
        return attachedKey(KeyIndex.select(root, KeyIndex.count(root, null, from) + index).key);
    }

    @Override
    public Iterator<byte[]> iterator() {
        return new Iterator<>() {
            private final ArrayDeque<byte[]> batch = new ArrayDeque<>();

            /** The index key at which the next batch starts, or null if there is none. */
            private byte @Nullable [] nextKey = from;

            @Override
            public boolean hasNext() {
                if (batch.isEmpty() && nextKey != null) readBatch(nextKey);
                return !batch.isEmpty();
            }

            private void readBatch(byte[] start) {
                nextKey = null;
                KeyIndex.ascend(
                        root,
                        start,
                        to,
                        entry -> {
                            if (batch.size() < BATCH_SIZE) return batch.add(entry.key);
                            nextKey = entry.key;
                            return false;
                        });
            }

            @Override
            public byte[] next() {
                if (!hasNext()) throw new NoSuchElementException();
                return attachedKey(batch.removeFirst());
            }
        };
    }
}
