package io.quorate.backend.file.lsm;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/**
 * Writes an SSTable from sorted entries, one keyspace after another. It buffers only a few data
 * blocks and the first key of each block. The block size doubles as that index grows, so the memory
 * for the index of a large table is logarithmic in its size. The file layout is big-endian:
 *
 * <pre>
 * blocks  data blocks (see {@link DataBlock}), each with entries of one keyspace. They are written about
 *         256 KiB at a time, after their overflow blocks, so that key-only scans read sequentially.
 * index   per keyspace: id u8, cleared u8, block count u32, last key,
 *         and per block: offset u64, length u32, first key (a key is length u32, bytes);
 *         followed by a CRC32C, computed as for a block
 * footer  index offset u64 | index length u32 | entries u64 | tombstones u64 | magic u64 | crc u32
 * </pre>
 */
final class SsTableWriter {
    static final long MAGIC = 0x51754F7261546231L;
    static final int FOOTER_BYTES = 40;
    private static final int CHUNK_BYTES = 128 << 10;
    private static final int MAX_PENDING_BLOCK_BYTES = 256 << 10;

    /** The block size stops doubling here, because a point lookup reads a whole block. */
    private static final int MAX_DOUBLED_BLOCK_BYTES = 256 << 10;

    /** Receives the bytes of the file in order. The buffer is reused after each call. */
    interface Sink {
        void write(ByteBuffer bytes, long offset) throws IOException;
    }

    private final long id;
    private final long indexStepBytes;
    private int blockBytes;
    private long indexBytesSinceDoubling;

    /** Smaller than a data block, because reading one value reads its whole overflow block. */
    private final int overflowTargetBytes;

    private final Sink sink;
    private final List<KeyspaceIndex> index = new ArrayList<>();
    private final ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);
    private long chunkOffset;
    // The data block being filled.
    private byte[] block;
    private int blockLength;
    private int[] entryOffsets = new int[64];
    private int blockEntryCount;
    private byte[] firstKey = new byte[0];
    private byte[] lastKey = new byte[0];
    // The finished overflow blocks of that data block, and the overflow block being filled.
    private final List<OverflowHandle> overflowHandles = new ArrayList<>();
    private byte[] overflow;
    private int overflowLength;
    // Finished data blocks that have not been written yet.
    private byte[] pendingBlocks = new byte[0];
    private int pendingBlockBytes;
    private long entryCount;
    private long tombstoneCount;
    private BitSet clearedKeyspaces = new BitSet();

    /** The locations and first keys of the data blocks of one keyspace. */
    static final class KeyspaceIndex {
        final int keyspace;
        final List<byte[]> firstKeys = new ArrayList<>();
        final List<Long> offsets = new ArrayList<>();
        final List<Integer> lengths = new ArrayList<>();
        byte[] lastKey = new byte[0];

        KeyspaceIndex(int keyspace) {
            this.keyspace = keyspace;
        }
    }

    /** The location of an overflow block. */
    private record OverflowHandle(long offset, int length) {}

    SsTableWriter(long id, int blockBytes, long indexStepBytes, Sink sink) {
        this.id = id;
        this.indexStepBytes = indexStepBytes;
        this.blockBytes = blockBytes;
        this.sink = sink;
        overflowTargetBytes = blockBytes / 16;
        block = new byte[blockBytes * 2];
        overflow = new byte[blockBytes];
    }

    /**
     * Adds an entry. Keyspaces must be added in ID order, and keys in ascending order within each.
     */
    void add(int keyspace, byte[] key, byte[] valueOrTombstone) throws IOException {
        add(keyspace, key, valueOrTombstone, valueOrTombstone.length);
    }

    /** Like {@link #add(int, byte[], byte[])}, for a value at the start of an array. */
    void add(int keyspace, byte[] key, byte[] valueOrTombstone, int valueBytes) throws IOException {
        KeyspaceIndex currentIndex = index.isEmpty() ? null : index.getLast();
        if (currentIndex == null || currentIndex.keyspace != keyspace) {
            if (currentIndex != null && keyspace < currentIndex.keyspace) throw outOfOrderError();
            finishDataBlock();
            writePendingBlocks();
            index.add(new KeyspaceIndex(keyspace));
        } else if (Arrays.compareUnsigned(key, lastKey) <= 0) {
            throw outOfOrderError();
        }
        boolean tombstone = valueOrTombstone == MemTable.TOMBSTONE;
        boolean large = valueBytes >= DataBlock.LARGE_VALUE_BYTES;
        int length = 8 + key.length + (large ? DataBlock.LARGE_VALUE_STUB_BYTES : valueBytes);
        block = ensureCapacity(block, blockLength, length);
        if (blockEntryCount == 0) firstKey = key;
        if (blockEntryCount == entryOffsets.length) {
            entryOffsets = Arrays.copyOf(entryOffsets, 2 * blockEntryCount);
        }
        entryOffsets[blockEntryCount++] = blockLength;
        DataBlock.putInt32(block, blockLength, key.length);
        int valueLength = large ? -valueBytes : valueBytes;
        DataBlock.putInt32(block, blockLength + 4, tombstone ? -1 : valueLength);
        System.arraycopy(key, 0, block, blockLength + 8, key.length);
        int valueOffset = blockLength + 8 + key.length;
        if (large) addLargeValue(valueOrTombstone, valueBytes, valueOffset);
        else System.arraycopy(valueOrTombstone, 0, block, valueOffset, valueBytes);
        blockLength += length;
        lastKey = key;
        entryCount++;
        if (tombstone) tombstoneCount++;
        if (blockLength >= blockBytes) finishDataBlock();
    }

    /**
     * Stores the prefix and suffix of a large value in the data block, and the remainder in the
     * overflow block.
     */
    private void addLargeValue(byte[] value, int valueBytes, int stubOffset) throws IOException {
        int suffixStart = valueBytes - DataBlock.SUFFIX_BYTES;
        int overflowBytes = suffixStart - DataBlock.PREFIX_BYTES;
        overflow = ensureCapacity(overflow, overflowLength, overflowBytes + 4);
        System.arraycopy(value, 0, block, stubOffset, DataBlock.PREFIX_BYTES);
        System.arraycopy(
                value,
                suffixStart,
                block,
                stubOffset + DataBlock.PREFIX_BYTES,
                DataBlock.SUFFIX_BYTES);
        int referenceOffset = stubOffset + DataBlock.PREFIX_BYTES + DataBlock.SUFFIX_BYTES;
        DataBlock.putInt32(block, referenceOffset, overflowHandles.size());
        DataBlock.putInt32(block, referenceOffset + 4, overflowLength);
        System.arraycopy(value, DataBlock.PREFIX_BYTES, overflow, overflowLength, overflowBytes);
        overflowLength += overflowBytes;
        if (overflowLength >= overflowTargetBytes) finishOverflowBlock();
    }

    private void finishOverflowBlock() throws IOException {
        if (overflowLength == 0) return;
        long offset = position();
        DataBlock.putInt32(
                overflow, overflowLength, DataBlock.crc(overflow, overflowLength, id, offset));
        overflowLength += 4;
        overflowHandles.add(new OverflowHandle(offset, overflowLength));
        write(overflow, overflowLength);
        overflowLength = 0;
        if (overflow.length > 16 * blockBytes) overflow = new byte[blockBytes];
    }

    /** Marks a keyspace as cleared, which shadows its entries in older SSTables. */
    void markCleared(int keyspace) {
        clearedKeyspaces.set(keyspace);
    }

    boolean isEmpty() {
        return entryCount == 0 && clearedKeyspaces.isEmpty();
    }

    /** Writes the remaining blocks, the index and the footer, and returns the file length. */
    long finish() throws IOException {
        finishDataBlock();
        writePendingBlocks();
        long indexOffset = position();
        byte[] encodedIndex = encodeIndex();
        DataBlock.putInt32(
                encodedIndex,
                encodedIndex.length - 4,
                DataBlock.crc(encodedIndex, encodedIndex.length - 4, id, indexOffset));
        write(encodedIndex, encodedIndex.length);
        ByteBuffer footer = ByteBuffer.allocate(FOOTER_BYTES);
        footer.putLong(indexOffset)
                .putInt(encodedIndex.length)
                .putLong(entryCount)
                .putLong(tombstoneCount);
        footer.putLong(MAGIC);
        long footerOffset = position();
        footer.putInt(DataBlock.crc(footer.array(), FOOTER_BYTES - 4, id, footerOffset));
        write(footer.array(), FOOTER_BYTES);
        flushChunk();
        return chunkOffset;
    }

    private byte[] encodeIndex() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        for (int id = clearedKeyspaces.nextSetBit(0);
                id >= 0;
                id = clearedKeyspaces.nextSetBit(id + 1)) {
            int keyspace = id;
            if (index.stream().noneMatch(existing -> existing.keyspace == keyspace)) {
                index.add(new KeyspaceIndex(keyspace));
            }
        }
        for (KeyspaceIndex keyspaceIndex : index) {
            out.writeByte(keyspaceIndex.keyspace);
            out.writeBoolean(clearedKeyspaces.get(keyspaceIndex.keyspace));
            out.writeInt(keyspaceIndex.firstKeys.size());
            out.writeInt(keyspaceIndex.lastKey.length);
            out.write(keyspaceIndex.lastKey);
            for (int i = 0; i < keyspaceIndex.firstKeys.size(); i++) {
                out.writeLong(keyspaceIndex.offsets.get(i));
                out.writeInt(keyspaceIndex.lengths.get(i));
                out.writeInt(keyspaceIndex.firstKeys.get(i).length);
                out.write(keyspaceIndex.firstKeys.get(i));
            }
        }
        out.writeInt(0); // placeholder for the checksum
        return bytes.toByteArray();
    }

    private void finishDataBlock() throws IOException {
        if (blockEntryCount == 0) return;
        finishOverflowBlock();
        int extraBytes =
                4 * blockEntryCount
                        + DataBlock.OVERFLOW_HANDLE_BYTES * overflowHandles.size()
                        + DataBlock.TRAILER_BYTES;
        block = ensureCapacity(block, blockLength, extraBytes);
        for (int i = 0; i < blockEntryCount; i++, blockLength += 4) {
            DataBlock.putInt32(block, blockLength, entryOffsets[i]);
        }
        for (OverflowHandle handle : overflowHandles) {
            DataBlock.putInt64(block, blockLength, handle.offset);
            DataBlock.putInt32(block, blockLength + 8, handle.length);
            blockLength += DataBlock.OVERFLOW_HANDLE_BYTES;
        }
        DataBlock.putInt32(block, blockLength, overflowHandles.size());
        DataBlock.putInt32(block, blockLength + 4, blockEntryCount);
        blockLength += DataBlock.TRAILER_BYTES;
        KeyspaceIndex currentIndex = index.getLast();
        currentIndex.firstKeys.add(firstKey);
        currentIndex.lengths.add(blockLength);
        currentIndex.lastKey = lastKey;
        pendingBlocks = ensureCapacity(pendingBlocks, pendingBlockBytes, blockLength);
        System.arraycopy(block, 0, pendingBlocks, pendingBlockBytes, blockLength);
        pendingBlockBytes += blockLength;
        if (pendingBlockBytes >= MAX_PENDING_BLOCK_BYTES) writePendingBlocks();
        overflowHandles.clear();
        blockLength = 0;
        blockEntryCount = 0;
        if (block.length > 16 * blockBytes) block = new byte[blockBytes * 2];
        indexBytesSinceDoubling += SsTable.indexMemoryBytes(firstKey);
        if (indexBytesSinceDoubling >= indexStepBytes && blockBytes < MAX_DOUBLED_BLOCK_BYTES) {
            blockBytes *= 2;
            indexBytesSinceDoubling = 0;
        }
    }

    private void writePendingBlocks() throws IOException {
        for (int start = 0; start < pendingBlockBytes; ) {
            KeyspaceIndex currentIndex = index.getLast();
            int length = currentIndex.lengths.get(currentIndex.offsets.size());
            long offset = position() + start;
            int crc = DataBlock.crc(pendingBlocks, start, length - 4, id, offset);
            DataBlock.putInt32(pendingBlocks, start + length - 4, crc);
            currentIndex.offsets.add(offset);
            start += length;
        }
        write(pendingBlocks, pendingBlockBytes);
        pendingBlockBytes = 0;
    }

    private static byte[] ensureCapacity(byte[] bytes, int used, int extraBytes) {
        long needed = (long) used + extraBytes;
        if (needed <= bytes.length) return bytes;
        if (needed > Integer.MAX_VALUE - 64) {
            throw new IllegalArgumentException("an entry of " + extraBytes + " bytes is too large");
        }
        return Arrays.copyOf(
                bytes, Math.clamp(2L * bytes.length, (int) needed, Integer.MAX_VALUE - 64));
    }

    /** Returns the file offset of the next byte. */
    private long position() {
        return chunkOffset + chunk.position();
    }

    private void write(byte[] bytes, int length) throws IOException {
        int written = 0;
        while (written < length) {
            int copyLength = Math.min(chunk.remaining(), length - written);
            chunk.put(bytes, written, copyLength);
            written += copyLength;
            if (!chunk.hasRemaining()) flushChunk();
        }
    }

    private void flushChunk() throws IOException {
        if (chunk.position() == 0) return;
        int length = chunk.position();
        try {
            sink.write(chunk.flip(), chunkOffset);
        } finally {
            chunk.clear();
        }
        chunkOffset += length;
    }

    private static IllegalArgumentException outOfOrderError() {
        return new IllegalArgumentException("keyspace IDs and keys must be in ascending order");
    }
}
