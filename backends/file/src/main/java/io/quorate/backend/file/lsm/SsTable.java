package io.quorate.backend.file.lsm;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * An immutable SSTable file that is open for reading; {@link SsTableWriter} describes the format.
 * Its index is kept on the heap, and its blocks are read on demand. The file stays open and on disk
 * while its reference count is positive. Thread-safe.
 */
final class SsTable {
    /** The result of a point lookup: a value or a tombstone. */
    record Entry(DataBlock block, int entryIndex, DataBlock.OverflowReader overflowReader) {
        /** Returns the value, or {@link MemTable#TOMBSTONE}. */
        byte[] value() {
            return block.value(entryIndex, overflowReader, DataBlock.NO_BUFFER);
        }

        /** Returns the length of the value, or -1 for a tombstone, without I/O. */
        int valueLength() {
            return block.valueLength(entryIndex);
        }
    }

    /** Size of the fixed part of an index entry: block offset, block length and key length. */
    private static final int INDEX_ENTRY_BYTES = 16;

    /** Approximate heap usage of an index entry, excluding the bytes of its key. */
    private static final int INDEX_ENTRY_MEMORY_BYTES = 40;

    private final Path path;
    private final long id;
    private final long bytes;
    private final FileIo.Channel channel;
    private final BlockReader reader;
    private final BlockCache cache;
    private final KeyspaceIndex[] keyspaceIndexes = new KeyspaceIndex[256];
    private long entryCount;
    private long tombstoneCount;
    private long indexMemoryBytes;
    private final AtomicInteger refCount = new AtomicInteger();
    private volatile boolean obsolete;

    /** The index of the data blocks of one keyspace. */
    private record KeyspaceIndex(
            boolean cleared, byte[] lastKey, byte[][] firstKeys, long[] offsets, int[] lengths) {}

    private SsTable(Path path, long id, long bytes, FileIo.Channel channel, BlockCache cache) {
        this.path = path;
        this.id = id;
        this.bytes = bytes;
        this.channel = channel;
        this.reader = new BlockReader(channel, path, id, bytes);
        this.cache = cache;
    }

    static String fileName(long id) {
        return "%016x.table".formatted(id);
    }

    /** Returns the table ID in a file name, or 0 if the file is not an SSTable. */
    static long parseId(Path path) {
        String name = path.getFileName().toString();
        return name.matches("[0-9a-f]{16}\\.table") ? Long.parseUnsignedLong(name, 0, 16, 16) : 0;
    }

    /**
     * Opens an SSTable and reads its index.
     *
     * @param bytes the file length that the manifest records
     */
    static SsTable open(FileIo io, Path directory, long id, long bytes, BlockCache cache)
            throws IOException {
        Path path = directory.resolve(fileName(id));
        if (!io.exists(path)) throw corruptionError(path, "is missing");
        FileIo.Channel channel = io.open(path, FileIo.Mode.READ);
        boolean opened = false;
        try {
            if (channel.size() != bytes) {
                throw corruptionError(path, "has " + channel.size() + " bytes, expected " + bytes);
            }
            SsTable table = new SsTable(path, id, bytes, channel, cache);
            table.readIndex();
            opened = true;
            return table;
        } finally {
            if (!opened) channel.close();
        }
    }

    long id() {
        return id;
    }

    Path path() {
        return path;
    }

    long bytes() {
        return bytes;
    }

    long indexMemoryBytes() {
        return indexMemoryBytes;
    }

    /** Returns the heap usage of the index entry for a block. */
    static long indexMemoryBytes(byte[] firstKey) {
        return (long) INDEX_ENTRY_MEMORY_BYTES + firstKey.length;
    }

    long tombstoneCount() {
        return tombstoneCount;
    }

    /** Returns whether this table deletes the whole keyspace in all older tables. */
    boolean hasKeyspaceTombstone(int keyspace) {
        return keyspaceIndexes[keyspace] != null && keyspaceIndexes[keyspace].cleared;
    }

    /** Returns the entry for a key, which may be a tombstone, or null if there is none. */
    @Nullable Entry find(int keyspace, byte[] key) {
        KeyspaceIndex keyspaceIndex = keyspaceIndexes[keyspace];
        if (keyspaceIndex == null || keyspaceIndex.firstKeys.length == 0) return null;
        if (Arrays.compareUnsigned(key, keyspaceIndex.lastKey) > 0) return null;
        int blockIndex = findBlockIndex(keyspaceIndex, key);
        if (blockIndex < 0) return null;
        DataBlock block = readCachedBlock(keyspaceIndex, blockIndex);
        int entryIndex = block.search(key);
        return entryIndex < 0 ? null : new Entry(block, entryIndex, reader);
    }

    /**
     * Returns the index of the last block whose first key is at most {@code key}, or -1 if there is
     * none.
     */
    private static int findBlockIndex(KeyspaceIndex keyspaceIndex, byte[] key) {
        int low = 0;
        int high = keyspaceIndex.firstKeys.length - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            if (Arrays.compareUnsigned(keyspaceIndex.firstKeys[middle], key) <= 0) {
                low = middle + 1;
            } else high = middle - 1;
        }
        return high;
    }

    /**
     * Returns an iterator over the entries of a keyspace in [from, toExclusive).
     *
     * @param fillCache whether to use the block cache; false for full scans, which would pollute it
     */
    EntryIterator iterator(
            int keyspace,
            byte @Nullable [] from,
            byte @Nullable [] toExclusive,
            boolean descending,
            boolean fillCache) {
        KeyspaceIndex keyspaceIndex = keyspaceIndexes[keyspace];
        if (keyspaceIndex == null || keyspaceIndex.firstKeys.length == 0) {
            return EntryIterator.EMPTY;
        }
        // Revision keys are written in ascending order, so most SSTables do not overlap the range
        // and need no I/O.
        boolean belowRange =
                from != null && Arrays.compareUnsigned(keyspaceIndex.lastKey, from) < 0;
        boolean aboveRange =
                toExclusive != null
                        && Arrays.compareUnsigned(keyspaceIndex.firstKeys[0], toExclusive) >= 0;
        if (belowRange || aboveRange) return EntryIterator.EMPTY;
        return new TableIterator(keyspaceIndex, from, toExclusive, descending, fillCache);
    }

    /**
     * Verifies the checksums of all data and overflow blocks, the key order and the entry count.
     */
    void verify() throws IOException {
        readIndex();
        long seenCount = 0;
        var buffer = new BlockBuffer();
        for (int keyspace = 0; keyspace < keyspaceIndexes.length; keyspace++) {
            KeyspaceIndex keyspaceIndex = keyspaceIndexes[keyspace];
            if (keyspaceIndex == null) continue;
            byte[] previousKey = null;
            for (int i = 0; i < keyspaceIndex.firstKeys.length; i++) {
                DataBlock block = buffer.read(keyspaceIndex, i);
                for (int overflowIndex = 0;
                        overflowIndex < block.overflowCount();
                        overflowIndex++) {
                    reader.readBlock(
                            block.overflowOffset(overflowIndex),
                            block.overflowLength(overflowIndex));
                }
                for (int entryIndex = 0;
                        entryIndex < block.entryCount();
                        entryIndex++, seenCount++) {
                    byte[] key = block.key(entryIndex);
                    if (previousKey != null && Arrays.compareUnsigned(key, previousKey) <= 0) {
                        throw corruptionError(
                                path,
                                "has keys out of order in the block at offset "
                                        + keyspaceIndex.offsets[i]);
                    }
                    previousKey = key;
                }
            }
        }
        if (seenCount != entryCount) {
            throw corruptionError(path, "has " + seenCount + " entries, expected " + entryCount);
        }
    }

    void retain() {
        refCount.incrementAndGet();
    }

    /** Releases a reference, and returns true if it was the last one. */
    boolean release() {
        return refCount.decrementAndGet() == 0;
    }

    /**
     * Marks the table as removed from the manifest, so that its file is deleted with the last
     * reference.
     */
    void markObsolete() {
        obsolete = true;
    }

    boolean isObsolete() {
        return obsolete;
    }

    void close() throws IOException {
        cache.invalidate(id);
        channel.close();
    }

    private void readIndex() throws IOException {
        if (bytes < SsTableWriter.FOOTER_BYTES) throw corruptionError(path, "is too short");
        long footerOffset = bytes - SsTableWriter.FOOTER_BYTES;
        byte[] footerBytes = reader.readUnverified(footerOffset, SsTableWriter.FOOTER_BYTES);
        ByteBuffer footer = ByteBuffer.wrap(footerBytes);
        long indexOffset = footer.getLong();
        int indexLength = footer.getInt();
        entryCount = footer.getLong();
        tombstoneCount = footer.getLong();
        boolean valid =
                footer.getLong() == SsTableWriter.MAGIC
                        && DataBlock.hasValidChecksum(footerBytes, id, footerOffset);
        if (!valid || indexOffset + indexLength != footerOffset || indexLength < 4) {
            throw corruptionError(path, "has a corrupt footer");
        }
        byte[] index = reader.readUnverified(indexOffset, indexLength);
        if (!DataBlock.hasValidChecksum(index, id, indexOffset)) {
            throw corruptionError(path, "has a corrupt index");
        }
        parseIndex(ByteBuffer.wrap(index, 0, indexLength - 4));
    }

    private void parseIndex(ByteBuffer index) {
        long memoryBytes = 0;
        while (index.hasRemaining()) {
            requireIndexBytes(index, 2 + Integer.BYTES);
            int keyspace = Byte.toUnsignedInt(index.get());
            boolean cleared = index.get() != 0;
            int count = index.getInt();
            byte[] lastKey = readIndexKey(index);
            requireIndexBytes(index, (long) count * INDEX_ENTRY_BYTES);
            byte[][] firstKeys = new byte[count][];
            long[] offsets = new long[count];
            int[] lengths = new int[count];
            for (int i = 0; i < count; i++) {
                requireIndexBytes(index, INDEX_ENTRY_BYTES);
                offsets[i] = index.getLong();
                lengths[i] = index.getInt();
                firstKeys[i] = readIndexKey(index);
                memoryBytes += indexMemoryBytes(firstKeys[i]);
            }
            keyspaceIndexes[keyspace] =
                    new KeyspaceIndex(cleared, lastKey, firstKeys, offsets, lengths);
        }
        indexMemoryBytes = memoryBytes;
    }

    private void requireIndexBytes(ByteBuffer index, long count) {
        if (count < 0 || count > index.remaining()) {
            throw corruptionError(path, "has a malformed index");
        }
    }

    private byte[] readIndexKey(ByteBuffer buffer) {
        requireIndexBytes(buffer, Integer.BYTES);
        int length = buffer.getInt();
        requireIndexBytes(buffer, length);
        byte[] key = new byte[length];
        buffer.get(key);
        return key;
    }

    private DataBlock readCachedBlock(KeyspaceIndex keyspaceIndex, int blockIndex) {
        long offset = keyspaceIndex.offsets[blockIndex];
        int length = keyspaceIndex.lengths[blockIndex];
        byte[] cached = cache.get(id, offset);
        if (cached != null && cached.length == length) return new DataBlock(cached, length);
        byte[] blockBytes = reader.readBlock(offset, length);
        DataBlock block = parseBlock(blockBytes, offset, length);
        cache.put(id, offset, blockBytes);
        return block;
    }

    private DataBlock parseBlock(byte[] blockBytes, long offset, int length) {
        if (!DataBlock.isWellFormed(blockBytes, length)) {
            throw corruptionError(path, "has a malformed block at offset " + offset);
        }
        return new DataBlock(blockBytes, length);
    }

    /**
     * Reads blocks without the cache. Each block overwrites the previous one, so that a merge does
     * not fill the young generation. Not thread-safe.
     */
    private final class BlockBuffer {
        private byte[] buffer = {};

        DataBlock read(KeyspaceIndex keyspaceIndex, int blockIndex) {
            long offset = keyspaceIndex.offsets[blockIndex];
            int length = keyspaceIndex.lengths[blockIndex];
            buffer = reader.readBlock(offset, length, buffer);
            return parseBlock(buffer, offset, length);
        }
    }

    static StorageException.CorruptionException corruptionError(Path path, String problem) {
        return new StorageException.CorruptionException(
                path + " " + problem + "; restore this member from its peers or from a backup",
                null);
    }

    private final class TableIterator implements EntryIterator {
        private final KeyspaceIndex keyspaceIndex;
        private final byte @Nullable [] endKey;
        private final boolean descending;

        /** Null if the iterator uses the cache. */
        private final @Nullable BlockBuffer buffer;

        private int blockIndex;
        private @Nullable DataBlock block;
        private int entryIndex;
        private byte @Nullable [] key;
        private final BlockReader.ReadAhead overflowReader = reader.readAhead();

        TableIterator(
                KeyspaceIndex keyspaceIndex,
                byte @Nullable [] from,
                byte @Nullable [] toExclusive,
                boolean descending,
                boolean fillCache) {
            this.keyspaceIndex = keyspaceIndex;
            this.descending = descending;
            this.buffer = fillCache ? null : new BlockBuffer();
            endKey = descending ? from : toExclusive;
            seek(descending ? toExclusive : from);
        }

        private DataBlock readBlock() {
            return buffer == null
                    ? readCachedBlock(keyspaceIndex, blockIndex)
                    : buffer.read(keyspaceIndex, blockIndex);
        }

        private void seek(byte @Nullable [] start) {
            if (start == null) {
                blockIndex = descending ? keyspaceIndex.firstKeys.length - 1 : 0;
                block = readBlock();
                entryIndex = descending ? block.entryCount() : -1;
                return;
            }
            blockIndex = Math.max(0, findBlockIndex(keyspaceIndex, start));
            block = readBlock();
            int searchResult = block.search(start);
            int lowerBound = searchResult < 0 ? -searchResult - 1 : searchResult;
            entryIndex = descending ? lowerBound : lowerBound - 1;
        }

        @Override
        public boolean next() {
            if (block == null) return false;
            entryIndex += descending ? -1 : 1;
            if (entryIndex < 0 || entryIndex >= block.entryCount()) {
                blockIndex += descending ? -1 : 1;
                if (blockIndex < 0 || blockIndex >= keyspaceIndex.firstKeys.length) return finish();
                block = readBlock();
                entryIndex = descending ? block.entryCount() - 1 : 0;
            }
            key = block.key(entryIndex);
            if (endKey == null) return true;
            int comparison = Arrays.compareUnsigned(key, endKey);
            return descending ? comparison >= 0 || finish() : comparison < 0 || finish();
        }

        private boolean finish() {
            block = null;
            key = null;
            overflowReader.release();
            return false;
        }

        @Override
        @SuppressWarnings("NullAway") // non-null while the iterator is positioned
        public byte[] key() {
            return key;
        }

        @Override
        @SuppressWarnings("NullAway") // non-null while the iterator is positioned
        public byte[] value(byte[] valueBuffer) {
            return block.value(entryIndex, overflowReader, valueBuffer);
        }

        @Override
        @SuppressWarnings("NullAway") // non-null while the iterator is positioned
        public int readValuePrefixAndSuffix(byte[] prefix, byte[] suffix) {
            return block.readValuePrefixAndSuffix(entryIndex, prefix, suffix);
        }

        @Override
        @SuppressWarnings("NullAway") // non-null while the iterator is positioned
        public int valueLength() {
            return block.valueLength(entryIndex);
        }
    }
}
