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
 * Writes a table file: sorted entries, keyspace after keyspace, in bounded memory (one run of
 * blocks, and a key for each block). The file, big-endian:
 *
 * <pre>
 * blocks    see {@link DataBlock}; a block holds entries of one keyspace. They stand in runs, each
 *           behind the middles that its blocks name: a scan of keys alone reads MiBs in a piece
 * index     per keyspace: id u8, cleared u8, block count u32, last key,
 *           per block: offset u64, length u32, first key   (a key: length u32, bytes)
 *           then CRC32C as of a block
 * footer    index offset u64 | index length u32 | entries u64 | tombstones u64 | magic u64 | crc u32
 * </pre>
 */
final class SsTableWriter {
    static final long MAGIC = 0x51754F7261546231L;
    static final int FOOTER_BYTES = 40;
    private static final int CHUNK_BYTES = 256 << 10;
    private static final int RUN_BYTES = 1 << 20;

    /** Takes the bytes of the file in order. */
    interface Sink {
        void write(ByteBuffer bytes, long offset) throws IOException;
    }

    private final long id;
    private final int blockBytes;

    /** Smaller than a block, because a read of one value reads its neighbours too. */
    private final int overflowTargetBytes;

    private final Sink sink;
    private final List<KeyspaceIndex> index = new ArrayList<>();
    private ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);
    private long chunkOffset;
    // The block being filled.
    private byte[] block;
    private int blockLength;
    private int[] offsets = new int[64];
    private int count;
    private byte[] firstKey;
    private byte[] lastKey;
    // What it names, the last of them being filled.
    private final List<OverflowHandle> overflowHandles = new ArrayList<>();
    private byte[] overflow;
    private int overflowLength;
    // Blocks that wait for their place in the file.
    private final List<byte[]> run = new ArrayList<>();
    private int runLength;
    private long entries;
    private long tombstones;
    private BitSet cleared = new BitSet();

    /**
     * Where the blocks of one keyspace are.
     *
     * @param firstKeys of each block
     */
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

    /** Where the rests of long values are. */
    private record OverflowHandle(long offset, int length) {}

    SsTableWriter(long id, int blockBytes, Sink sink) {
        this.id = id;
        this.blockBytes = blockBytes;
        this.sink = sink;
        overflowTargetBytes = blockBytes / 4;
        block = new byte[blockBytes * 2];
        overflow = new byte[blockBytes];
    }

    /** Keyspaces in order of id, keys ascending in each. */
    void add(int keyspace, byte[] key, byte[] valueOrTombstone) throws IOException {
        KeyspaceIndex current = index.isEmpty() ? null : index.getLast();
        if (current == null || current.keyspace != keyspace) {
            if (current != null && keyspace < current.keyspace) throw notAscending();
            finishDataBlock();
            flushRun();
            index.add(new KeyspaceIndex(keyspace));
        } else if (Arrays.compareUnsigned(key, lastKey) <= 0) {
            throw notAscending();
        }
        boolean tombstone = valueOrTombstone == MemTable.TOMBSTONE;
        boolean large = valueOrTombstone.length >= DataBlock.LARGE_VALUE_BYTES;
        int length =
                8
                        + key.length
                        + (large ? DataBlock.LARGE_VALUE_STUB_BYTES : valueOrTombstone.length);
        block = ensureCapacity(block, blockLength, length);
        if (count == 0) firstKey = key;
        if (count == offsets.length) offsets = Arrays.copyOf(offsets, 2 * count);
        offsets[count++] = blockLength;
        DataBlock.putInt32(block, blockLength, key.length);
        int valueLength = large ? -valueOrTombstone.length : valueOrTombstone.length;
        DataBlock.putInt32(block, blockLength + 4, tombstone ? -1 : valueLength);
        System.arraycopy(key, 0, block, blockLength + 8, key.length);
        int valueOffset = blockLength + 8 + key.length;
        if (large) addLargeValue(valueOrTombstone, valueOffset);
        else System.arraycopy(valueOrTombstone, 0, block, valueOffset, valueOrTombstone.length);
        blockLength += length;
        lastKey = key;
        entries++;
        if (tombstone) tombstones++;
        if (blockLength >= blockBytes) finishDataBlock();
    }

    /** Writes the ends of a long value into the block, and what lies between into a middle. */
    private void addLargeValue(byte[] value, int stubOffset) throws IOException {
        int suffixStart = value.length - DataBlock.SUFFIX_BYTES;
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

    /** Marks a keyspace as hiding what older tables hold of it. */
    void clear(int keyspace) {
        cleared.set(keyspace);
    }

    boolean isEmpty() {
        return entries == 0 && cleared.isEmpty();
    }

    /** Writes the rest; returns the length of the file. */
    long finish() throws IOException {
        finishDataBlock();
        flushRun();
        long indexOffset = position();
        byte[] encoded = encodeIndex();
        DataBlock.putInt32(
                encoded,
                encoded.length - 4,
                DataBlock.crc(encoded, encoded.length - 4, id, indexOffset));
        write(encoded, encoded.length);
        ByteBuffer footer = ByteBuffer.allocate(FOOTER_BYTES);
        footer.putLong(indexOffset).putInt(encoded.length).putLong(entries).putLong(tombstones);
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
        for (int id = cleared.nextSetBit(0); id >= 0; id = cleared.nextSetBit(id + 1)) {
            int keyspace = id;
            if (index.stream().noneMatch(existing -> existing.keyspace == keyspace)) {
                index.add(new KeyspaceIndex(keyspace));
            }
        }
        for (KeyspaceIndex keyspaceIndex : index) {
            out.writeByte(keyspaceIndex.keyspace);
            out.writeBoolean(cleared.get(keyspaceIndex.keyspace));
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
        out.writeInt(0); // the checksum
        return bytes.toByteArray();
    }

    private void finishDataBlock() throws IOException {
        if (count == 0) return;
        finishOverflowBlock();
        int extraBytes =
                4 * count
                        + DataBlock.OVERFLOW_HANDLE_BYTES * overflowHandles.size()
                        + DataBlock.TRAILER_BYTES;
        block = ensureCapacity(block, blockLength, extraBytes);
        for (int i = 0; i < count; i++, blockLength += 4) {
            DataBlock.putInt32(block, blockLength, offsets[i]);
        }
        for (OverflowHandle handle : overflowHandles) {
            DataBlock.putInt64(block, blockLength, handle.offset);
            DataBlock.putInt32(block, blockLength + 8, handle.length);
            blockLength += DataBlock.OVERFLOW_HANDLE_BYTES;
        }
        DataBlock.putInt32(block, blockLength, overflowHandles.size());
        DataBlock.putInt32(block, blockLength + 4, count);
        blockLength += DataBlock.TRAILER_BYTES;
        KeyspaceIndex current = index.getLast();
        current.firstKeys.add(firstKey);
        current.lengths.add(blockLength);
        current.lastKey = lastKey;
        run.add(Arrays.copyOf(block, blockLength));
        runLength += blockLength;
        if (runLength >= RUN_BYTES) flushRun();
        overflowHandles.clear();
        blockLength = 0;
        count = 0;
        if (block.length > 16 * blockBytes) block = new byte[blockBytes * 2];
    }

    private void flushRun() throws IOException {
        for (byte[] dataBlock : run) {
            long offset = position();
            int crcOffset = dataBlock.length - 4;
            DataBlock.putInt32(
                    dataBlock, crcOffset, DataBlock.crc(dataBlock, crcOffset, id, offset));
            index.getLast().offsets.add(offset);
            write(dataBlock, dataBlock.length);
        }
        run.clear();
        runLength = 0;
    }

    private static byte[] ensureCapacity(byte[] bytes, int used, int extraBytes) {
        long needed = (long) used + extraBytes;
        if (needed <= bytes.length) return bytes;
        if (needed > Integer.MAX_VALUE - 64) {
            throw new IllegalArgumentException("an entry of " + extraBytes + " bytes is too large");
        }
        return Arrays.copyOf(bytes, (int) Math.min(Integer.MAX_VALUE - 64, needed * 2));
    }

    /** Where the next byte goes. */
    private long position() {
        return chunkOffset + chunk.position();
    }

    private void write(byte[] bytes, int length) throws IOException {
        int written = 0;
        while (written < length) {
            int step = Math.min(chunk.remaining(), length - written);
            chunk.put(bytes, written, step);
            written += step;
            if (!chunk.hasRemaining()) flushChunk();
        }
    }

    private void flushChunk() throws IOException {
        if (chunk.position() == 0) return;
        ByteBuffer full = chunk.flip();
        int length = full.remaining();
        // The sink may keep the buffer.
        chunk = ByteBuffer.allocate(CHUNK_BYTES);
        sink.write(full, chunkOffset);
        chunkOffset += length;
    }

    private static IllegalArgumentException notAscending() {
        return new IllegalArgumentException(
                "keys must ascend, and keyspaces in the order of their ids");
    }
}
