package io.quorate.backend.xodus;

import static io.quorate.backend.xodus.XodusDatabase.toByteIterable;

import io.quorate.spi.storage.StorageException;

import quorate.shaded.jetbrains.exodus.ByteIterable;
import quorate.shaded.jetbrains.exodus.ByteIterator;
import quorate.shaded.jetbrains.exodus.FixedLengthByteIterable;
import quorate.shaded.jetbrains.exodus.env.Store;
import quorate.shaded.jetbrains.exodus.env.Transaction;
import quorate.shaded.jetbrains.exodus.log.BlockByteIterator;
import quorate.shaded.jetbrains.exodus.log.ByteIterableWithAddress;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Stores values of any size in Xodus, where a value must fit into one log file. A small value is
 * stored inline after a tag byte. A large one is stored as a reference to chunks in a separate
 * store. The caller assigns each large value a blob ID, which must be unique among the stored
 * values.
 */
final class ChunkedValues {
    private static final byte INLINE = 0;
    private static final byte CHUNKED = 1;
    private static final int REFERENCE_BYTES = 1 + 4 + 8;
    private static final int MIN_PAGE_BYTES = 1024;

    private final Store blobStore;
    private final int chunkBytes;

    ChunkedValues(Store blobStore, int chunkBytes) {
        this.blobStore = blobStore;
        this.chunkBytes = chunkBytes;
    }

    boolean isChunked(byte[] value) {
        return value.length > chunkBytes;
    }

    /**
     * Returns the stored form of a value, and writes its chunks if it is large.
     *
     * @param blobId used only for large values
     */
    ByteIterable encode(Transaction transaction, byte[] value, long blobId) {
        if (!isChunked(value)) {
            byte[] storedValue = new byte[1 + value.length];
            storedValue[0] = INLINE;
            System.arraycopy(value, 0, storedValue, 1, value.length);
            return toByteIterable(storedValue);
        }
        for (int chunkIndex = 0, offset = 0;
                offset < value.length;
                chunkIndex++, offset += chunkBytes) {
            int end = Math.min(value.length, offset + chunkBytes);
            byte[] bytes = Arrays.copyOfRange(value, offset, end);
            blobStore.put(transaction, chunkKey(blobId, chunkIndex), toByteIterable(bytes));
        }
        ByteBuffer reference = ByteBuffer.allocate(REFERENCE_BYTES);
        reference.put(CHUNKED).putInt(value.length).putLong(blobId);
        return toByteIterable(reference.array());
    }

    byte[] decode(Transaction transaction, ByteIterable storedValue) {
        if (isInline(storedValue)) return readInline(storedValue, storedValue.getLength() - 1);
        byte[] bytes = storedValue.getBytesUnsafe();
        ByteBuffer reference = ByteBuffer.wrap(bytes, 1, REFERENCE_BYTES - 1);
        byte[] value = new byte[reference.getInt()];
        long blobId = reference.getLong();
        for (int chunkIndex = 0, offset = 0; offset < value.length; chunkIndex++) {
            ByteIterable chunk = blobStore.get(transaction, chunkKey(blobId, chunkIndex));
            if (chunk == null) {
                throw new StorageException.CorruptionException(
                        "a chunk of a large value is missing", null);
            }
            copy(chunk, 0, value, offset, chunk.getLength());
            offset += chunk.getLength();
        }
        return value;
    }

    /** Returns the first {@code count} bytes of a value, which must be at least that long. */
    byte[] readPrefix(Transaction transaction, ByteIterable storedValue, int count) {
        if (isInline(storedValue)) return readInline(storedValue, count);
        long blobId = ByteBuffer.wrap(storedValue.getBytesUnsafe()).getLong(5);
        ByteIterable chunk = blobStore.get(transaction, chunkKey(blobId, 0));
        if (chunk == null) {
            throw new StorageException.CorruptionException(
                    "a chunk of a large value is missing", null);
        }
        byte[] prefix = new byte[count];
        copy(chunk, 0, prefix, 0, count);
        return prefix;
    }

    /**
     * Implements {@link io.quorate.spi.storage.Cursor#readValuePrefixAndSuffix} without copying the
     * bytes in between.
     */
    int readPrefixAndSuffix(
            Transaction transaction, ByteIterable storedValue, byte[] prefix, byte[] suffix) {
        int length = length(storedValue);
        int suffixBytes = Math.min(suffix.length, length);
        read(transaction, storedValue, 0, prefix, 0, Math.min(prefix.length, length));
        read(
                transaction,
                storedValue,
                length - suffixBytes,
                suffix,
                suffix.length - suffixBytes,
                suffixBytes);
        return length;
    }

    /** Copies {@code count} bytes, starting at a position in a value. */
    private void read(
            Transaction transaction,
            ByteIterable storedValue,
            int position,
            byte[] target,
            int offset,
            int count) {
        if (isInline(storedValue)) {
            copy(storedValue, 1 + position, target, offset, count);
            return;
        }
        long blobId = ByteBuffer.wrap(storedValue.getBytesUnsafe()).getLong(5);
        for (int copied = 0; copied < count; ) {
            int chunkIndex = (position + copied) / chunkBytes;
            int start = (position + copied) % chunkBytes;
            ByteIterable chunk = blobStore.get(transaction, chunkKey(blobId, chunkIndex));
            if (chunk == null) {
                throw new StorageException.CorruptionException(
                        "a chunk of a large value is missing", null);
            }
            int bytes = Math.min(count - copied, chunkBytes - start);
            copy(chunk, start, target, offset + copied, bytes);
            copied += bytes;
        }
    }

    private static byte[] readInline(ByteIterable storedValue, int count) {
        byte[] value = new byte[count];
        copy(storedValue, 1, value, 0, count);
        return value;
    }

    /**
     * Copies stored bytes, starting at a position. {@link ByteIterable#getBytesUnsafe} would copy
     * them one by one, and so does a block read after the end of its first page. Each step
     * therefore ends at an address at which a page can end.
     */
    private static void copy(
            ByteIterable stored, int position, byte[] target, int offset, int count) {
        if (count == 0) return; // skipping would read the pages up to the position
        long address = logAddress(stored) + position;
        ByteIterator source = stored.iterator();
        if (position > 0) source.skip(position);
        for (int copied = 0; copied < count; ) {
            if (source instanceof BlockByteIterator blocks) {
                int step = MIN_PAGE_BYTES - (int) ((address + copied) % MIN_PAGE_BYTES);
                copied += blocks.nextBytes(target, offset + copied, Math.min(step, count - copied));
            } else {
                target[offset + copied++] = source.next();
            }
        }
    }

    /** Returns the address of bytes that may span pages, and otherwise 0. */
    private static long logAddress(ByteIterable stored) {
        return stored instanceof FixedLengthByteIterable slice
                        && slice.getSource() instanceof ByteIterableWithAddress record
                ? record.getDataAddress() + slice.getOffset()
                : 0;
    }

    /** Returns whether any stored value is chunked. */
    boolean hasChunks(Transaction transaction) {
        return blobStore.count(transaction) > 0;
    }

    /** Returns the length of a value, given its stored form. */
    int length(ByteIterable storedValue) {
        if (isInline(storedValue)) return storedValue.getLength() - 1;
        return ByteBuffer.wrap(storedValue.getBytesUnsafe(), 1, 4).getInt();
    }

    /** Reads only the tag, because the whole value may span many pages. */
    private static boolean isInline(ByteIterable storedValue) {
        return storedValue.iterator().next() == INLINE;
    }

    /** Deletes the chunks of a value that is being replaced or deleted. */
    void deleteChunks(Transaction transaction, ByteIterable storedValue) {
        if (isInline(storedValue)) return;
        byte[] bytes = storedValue.getBytesUnsafe();
        ByteBuffer reference = ByteBuffer.wrap(bytes, 1, REFERENCE_BYTES - 1);
        int length = reference.getInt();
        long blobId = reference.getLong();
        for (int chunkIndex = 0; (long) chunkIndex * chunkBytes < length; chunkIndex++) {
            blobStore.delete(transaction, chunkKey(blobId, chunkIndex));
        }
    }

    private static ByteIterable chunkKey(long blobId, int chunkIndex) {
        return toByteIterable(ByteBuffer.allocate(12).putLong(blobId).putInt(chunkIndex).array());
    }
}
