package io.quorate.backend.xodus;

import static io.quorate.backend.xodus.XodusDatabase.bytes;
import static io.quorate.backend.xodus.XodusDatabase.iterable;

import io.quorate.spi.storage.StorageException;

import jetbrains.exodus.ByteIterable;
import jetbrains.exodus.env.Store;
import jetbrains.exodus.env.Transaction;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Values of any length in a store whose values must fit into one file of the environment. A short
 * value stands behind a tag byte; of a long one stands a reference, and its pieces are in a store
 * of their own. Stateless: the owner of a long value names it, and never gives a name twice.
 */
final class ChunkedValues {
    private static final byte INLINE = 0;
    private static final byte CHUNKED = 1;
    private static final int REFERENCE_BYTES = 1 + 4 + 8;

    private final Store blobs;
    private final int chunkBytes;

    ChunkedValues(Store blobs, int chunkBytes) {
        this.blobs = blobs;
        this.chunkBytes = chunkBytes;
    }

    boolean isChunked(byte[] value) {
        return value.length > chunkBytes;
    }

    /**
     * What to store for a value, whose pieces are stored if it is long.
     *
     * @param blobId used for long values only
     */
    ByteIterable encode(Transaction transaction, byte[] value, long blobId) {
        if (!isChunked(value)) {
            byte[] stored = new byte[1 + value.length];
            stored[0] = INLINE;
            System.arraycopy(value, 0, stored, 1, value.length);
            return iterable(stored);
        }
        for (int chunkIndex = 0, offset = 0;
                offset < value.length;
                chunkIndex++, offset += chunkBytes) {
            int end = Math.min(value.length, offset + chunkBytes);
            byte[] bytes = Arrays.copyOfRange(value, offset, end);
            blobs.put(transaction, key(blobId, chunkIndex), iterable(bytes));
        }
        ByteBuffer reference = ByteBuffer.allocate(REFERENCE_BYTES);
        reference.put(CHUNKED).putInt(value.length).putLong(blobId);
        return iterable(reference.array());
    }

    byte[] decode(Transaction transaction, ByteIterable stored) {
        byte[] bytes = stored.getBytesUnsafe();
        if (bytes[0] == INLINE) return Arrays.copyOfRange(bytes, 1, stored.getLength());
        ByteBuffer reference = ByteBuffer.wrap(bytes, 1, REFERENCE_BYTES - 1);
        byte[] value = new byte[reference.getInt()];
        long blobId = reference.getLong();
        for (int chunkIndex = 0, offset = 0; offset < value.length; chunkIndex++) {
            ByteIterable chunk = blobs.get(transaction, key(blobId, chunkIndex));
            if (chunk == null) {
                throw new StorageException.CorruptionException(
                        "a long value lacks its pieces", null);
            }
            byte[] chunkData = bytes(chunk);
            System.arraycopy(chunkData, 0, value, offset, chunkData.length);
            offset += chunkData.length;
        }
        return value;
    }

    /** The first bytes of a value, which has that many. */
    byte[] prefix(Transaction transaction, ByteIterable stored, int count) {
        byte[] bytes = stored.getBytesUnsafe();
        if (bytes[0] == INLINE) return Arrays.copyOfRange(bytes, 1, 1 + count);
        long blobId = ByteBuffer.wrap(bytes).getLong(5);
        ByteIterable chunk = blobs.get(transaction, key(blobId, 0));
        if (chunk == null) {
            throw new StorageException.CorruptionException("a long value lacks its pieces", null);
        }
        return Arrays.copyOf(chunk.getBytesUnsafe(), count);
    }

    /** Length of the value behind what is stored. */
    int length(ByteIterable stored) {
        byte[] bytes = stored.getBytesUnsafe();
        if (bytes[0] == INLINE) return stored.getLength() - 1;
        return ByteBuffer.wrap(bytes, 1, 4).getInt();
    }

    /** Removes the pieces of a value that is replaced or deleted. */
    void deleteChunks(Transaction transaction, ByteIterable stored) {
        byte[] bytes = stored.getBytesUnsafe();
        if (bytes[0] == INLINE) return;
        ByteBuffer reference = ByteBuffer.wrap(bytes, 1, REFERENCE_BYTES - 1);
        int length = reference.getInt();
        long blobId = reference.getLong();
        for (int chunkIndex = 0; (long) chunkIndex * chunkBytes < length; chunkIndex++) {
            blobs.delete(transaction, key(blobId, chunkIndex));
        }
    }

    private static ByteIterable key(long blobId, int chunkIndex) {
        return iterable(ByteBuffer.allocate(12).putLong(blobId).putInt(chunkIndex).array());
    }
}
