package io.quorate.backend.file.lsm;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A table file, open for reading. Immutable; its index lives in the heap, its blocks do not. Kept
 * open, and on disk, while somebody holds a reference.
 */
final class SsTable {
    /** One key found, or not. */
    record Entry(DataBlock readBlock, int entryIndex, DataBlock.OverflowReader overflowReader) {
        /** The value, or {@link MemTable#TOMBSTONE}. */
        byte[] value() {
            return readBlock.value(entryIndex, overflowReader);
        }

        /** Bytes of the value, -1 for a tombstone; reads nothing. */
        int valueLength() {
            return readBlock.valueLength(entryIndex);
        }
    }

    /** Offset, length and key length of one block. */
    private static final int INDEX_ENTRY_BYTES = 16;

    private final Path path;
    private final long id;
    private final long bytes;
    private final FileIo.Channel channel;
    private final BlockCache cache;
    private final KeyspaceIndex[] keyspaces = new KeyspaceIndex[256];
    private long entries;
    private long tombstones;
    private final AtomicInteger references = new AtomicInteger();
    private volatile boolean obsolete;

    /** The blocks of one keyspace. */
    private record KeyspaceIndex(
            boolean cleared, byte[] lastKey, byte[][] firstKeys, long[] offsets, int[] lengths) {}

    private SsTable(Path path, long id, long bytes, FileIo.Channel channel, BlockCache cache) {
        this.path = path;
        this.id = id;
        this.bytes = bytes;
        this.channel = channel;
        this.cache = cache;
    }

    static String fileName(long id) {
        return "%016x.table".formatted(id);
    }

    /** The id in a file name, or 0 when it is not a table's. */
    static long parseId(Path path) {
        String name = path.getFileName().toString();
        return name.matches("[0-9a-f]{16}\\.table") ? Long.parseUnsignedLong(name, 0, 16, 16) : 0;
    }

    /**
     * @param bytes the length that the manifest knows
     */
    static SsTable open(FileIo io, Path directory, long id, long bytes, BlockCache cache)
            throws IOException {
        Path path = directory.resolve(fileName(id));
        if (!io.exists(path)) throw corrupt(path, "is missing", null);
        FileIo.Channel channel = io.open(path, FileIo.Mode.READ);
        boolean opened = false;
        try {
            if (channel.size() != bytes) {
                throw corrupt(path, "has " + channel.size() + " bytes, not " + bytes, null);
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

    long entries() {
        return entries;
    }

    long tombstones() {
        return tombstones;
    }

    boolean isCleared(int keyspace) {
        return keyspaces[keyspace] != null && keyspaces[keyspace].cleared;
    }

    boolean containsKeyspace(int keyspace) {
        return keyspaces[keyspace] != null;
    }

    /** The entry of a key, which may be a tombstone, or null. */
    Entry find(int keyspace, byte[] key) {
        KeyspaceIndex blocks = keyspaces[keyspace];
        if (blocks == null || blocks.firstKeys.length == 0) return null;
        if (Arrays.compareUnsigned(key, blocks.lastKey) > 0) return null;
        int blockIndex = blockFor(blocks, key);
        if (blockIndex < 0) return null;
        DataBlock block = readBlock(blocks, blockIndex, true);
        int entryIndex = block.search(key);
        return entryIndex < 0 ? null : new Entry(block, entryIndex, this::readCached);
    }

    /** The last block whose first key is at most this one; -1 when all are larger. */
    private static int blockFor(KeyspaceIndex blocks, byte[] key) {
        int low = 0;
        int high = blocks.firstKeys.length - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            if (Arrays.compareUnsigned(blocks.firstKeys[middle], key) <= 0) low = middle + 1;
            else high = middle - 1;
        }
        return high;
    }

    /**
     * A walk over a keyspace in [from, toExclusive).
     *
     * @param fillCache whether blocks read enter the cache; a merge would only spoil it
     */
    EntryIterator iterator(
            int keyspace, byte[] from, byte[] toExclusive, boolean descending, boolean fillCache) {
        KeyspaceIndex blocks = keyspaces[keyspace];
        if (blocks == null || blocks.firstKeys.length == 0) return EntryIterator.EMPTY;
        // Revisions ascend, so most tables lie wholly beside the range; no block of them is read.
        boolean belowRange = from != null && Arrays.compareUnsigned(blocks.lastKey, from) < 0;
        boolean aboveRange =
                toExclusive != null
                        && Arrays.compareUnsigned(blocks.firstKeys[0], toExclusive) >= 0;
        if (belowRange || aboveRange) return EntryIterator.EMPTY;
        return new TableIterator(blocks, from, toExclusive, descending, fillCache);
    }

    /** Reads every block with its middles, and the order of the keys. */
    void verify() throws IOException {
        readIndex();
        long seen = 0;
        for (int keyspace = 0; keyspace < keyspaces.length; keyspace++) {
            KeyspaceIndex blocks = keyspaces[keyspace];
            if (blocks == null) continue;
            byte[] last = null;
            for (int i = 0; i < blocks.firstKeys.length; i++) {
                DataBlock block = readBlock(blocks, i, false);
                for (int overflowIndex = 0;
                        overflowIndex < block.overflowCount();
                        overflowIndex++) {
                    block.readOverflow(
                            overflowIndex, (offset, length) -> bytes(offset, length, false));
                }
                for (int entryIndex = 0; entryIndex < block.count(); entryIndex++, seen++) {
                    byte[] key = block.key(entryIndex);
                    if (last != null && Arrays.compareUnsigned(key, last) <= 0) {
                        throw corrupt(path, "is out of order at " + blocks.offsets[i], null);
                    }
                    last = key;
                }
            }
        }
        if (seen != entries) {
            throw corrupt(path, "has " + seen + " entries, not " + entries, null);
        }
    }

    void retain() {
        references.incrementAndGet();
    }

    /** Gives up a reference; true for the last one. */
    boolean release() {
        return references.decrementAndGet() == 0;
    }

    /** No manifest names it any more: the file goes with the last reference. */
    void markObsolete() {
        obsolete = true;
    }

    boolean isObsolete() {
        return obsolete;
    }

    void close() throws IOException {
        channel.close();
    }

    private void readIndex() throws IOException {
        if (bytes < SsTableWriter.FOOTER_BYTES) throw corrupt(path, "is too short", null);
        long footerOffset = bytes - SsTableWriter.FOOTER_BYTES;
        byte[] footerBytes = read(footerOffset, SsTableWriter.FOOTER_BYTES);
        ByteBuffer footer = ByteBuffer.wrap(footerBytes);
        long indexOffset = footer.getLong();
        int indexLength = footer.getInt();
        entries = footer.getLong();
        tombstones = footer.getLong();
        boolean valid =
                footer.getLong() == SsTableWriter.MAGIC
                        && DataBlock.hasValidChecksum(footerBytes, id, footerOffset);
        if (!valid || indexOffset + indexLength != footerOffset || indexLength < 4) {
            throw corrupt(path, "has a damaged footer", null);
        }
        byte[] index = read(indexOffset, indexLength);
        if (!DataBlock.hasValidChecksum(index, id, indexOffset)) {
            throw corrupt(path, "has a damaged index", null);
        }
        parseIndex(ByteBuffer.wrap(index, 0, indexLength - 4));
    }

    private void parseIndex(ByteBuffer index) {
        while (index.hasRemaining()) {
            requireIndexBytes(index, 2 + Integer.BYTES);
            int keyspace = Byte.toUnsignedInt(index.get());
            boolean cleared = index.get() != 0;
            int count = index.getInt();
            byte[] lastKey = key(index);
            requireIndexBytes(index, (long) count * INDEX_ENTRY_BYTES);
            byte[][] firstKeys = new byte[count][];
            long[] offsets = new long[count];
            int[] lengths = new int[count];
            for (int i = 0; i < count; i++) {
                requireIndexBytes(index, INDEX_ENTRY_BYTES);
                offsets[i] = index.getLong();
                lengths[i] = index.getInt();
                firstKeys[i] = key(index);
            }
            keyspaces[keyspace] = new KeyspaceIndex(cleared, lastKey, firstKeys, offsets, lengths);
        }
    }

    private void requireIndexBytes(ByteBuffer index, long count) {
        if (count < 0 || count > index.remaining()) {
            throw corrupt(path, "has a malformed index", null);
        }
    }

    private byte[] key(ByteBuffer from) {
        requireIndexBytes(from, Integer.BYTES);
        int length = from.getInt();
        requireIndexBytes(from, length);
        byte[] key = new byte[length];
        from.get(key);
        return key;
    }

    private DataBlock readBlock(KeyspaceIndex blocks, int blockIndex, boolean fillCache) {
        return new DataBlock(
                bytes(blocks.offsets[blockIndex], blocks.lengths[blockIndex], fillCache, true));
    }

    private byte[] readCached(long offset, int length) {
        return bytes(offset, length, true);
    }

    private byte[] bytes(long offset, int length, boolean fillCache) {
        return bytes(offset, length, fillCache, false);
    }

    /** A block, or a middle, as it was written. */
    private byte[] bytes(long offset, int length, boolean fillCache, boolean isDataBlock) {
        byte[] cached = fillCache ? cache.get(id, offset) : null;
        if (cached != null && cached.length == length) return cached;
        byte[] read;
        try {
            read = read(offset, length);
        } catch (IOException e) {
            throw StorageException.of("cannot read " + path, e);
        }
        if (!DataBlock.hasValidChecksum(read, id, offset)) {
            throw corrupt(path, "is damaged at " + offset, null);
        }
        if (isDataBlock && !DataBlock.isWellFormed(read)) {
            throw corrupt(path, "has a malformed block at " + offset, null);
        }
        if (fillCache) cache.put(id, offset, read);
        return read;
    }

    private byte[] read(long offset, int length) throws IOException {
        if (offset < 0 || length < Integer.BYTES || offset > bytes - length) {
            throw corrupt(path, "refers to " + length + " bytes at " + offset, null);
        }
        ByteBuffer target = ByteBuffer.allocate(length);
        while (target.hasRemaining()) {
            int count = channel.read(target, offset + target.position());
            if (count < 0) throw corrupt(path, "ends at " + (offset + target.position()), null);
        }
        return target.array();
    }

    private static StorageException.CorruptionException corrupt(
            Path path, String problem, Throwable cause) {
        return new StorageException.CorruptionException(
                path + " " + problem + "; restore this member from its peers or from a backup",
                cause);
    }

    private final class TableIterator implements EntryIterator {
        private final KeyspaceIndex blocks;
        private final byte[] endKey;
        private final boolean descending;
        private final boolean fillCache;
        private int blockIndex;
        private DataBlock block;
        private int entryIndex;
        private byte[] key;
        // The middle read last: neighbours share it.
        private byte[] overflow;
        private long overflowOffset = -1;

        TableIterator(
                KeyspaceIndex blocks,
                byte[] from,
                byte[] toExclusive,
                boolean descending,
                boolean fillCache) {
            this.blocks = blocks;
            this.descending = descending;
            this.fillCache = fillCache;
            endKey = descending ? from : toExclusive;
            seek(descending ? toExclusive : from);
        }

        private void seek(byte[] start) {
            if (start == null) {
                blockIndex = descending ? blocks.firstKeys.length - 1 : 0;
                block = readBlock(blocks, blockIndex, fillCache);
                entryIndex = descending ? block.count() : -1;
                return;
            }
            blockIndex = Math.max(0, blockFor(blocks, start));
            block = readBlock(blocks, blockIndex, fillCache);
            int found = block.search(start);
            int lower = found < 0 ? -found - 1 : found;
            entryIndex = descending ? lower : lower - 1;
        }

        @Override
        public boolean next() {
            if (block == null) return false;
            entryIndex += descending ? -1 : 1;
            if (entryIndex < 0 || entryIndex >= block.count()) {
                blockIndex += descending ? -1 : 1;
                if (blockIndex < 0 || blockIndex >= blocks.firstKeys.length) return finish();
                block = readBlock(blocks, blockIndex, fillCache);
                entryIndex = descending ? block.count() - 1 : 0;
            }
            key = block.key(entryIndex);
            if (endKey == null) return true;
            int comparison = Arrays.compareUnsigned(key, endKey);
            return descending ? comparison >= 0 || finish() : comparison < 0 || finish();
        }

        private boolean finish() {
            block = null;
            key = null;
            return false;
        }

        @Override
        public byte[] key() {
            return key;
        }

        @Override
        public byte[] value() {
            return block.value(entryIndex, this::readOverflow);
        }

        private byte[] readOverflow(long offset, int length) {
            if (overflow == null || offset != overflowOffset || length != overflow.length) {
                overflow = bytes(offset, length, fillCache);
                overflowOffset = offset;
            }
            return overflow;
        }

        @Override
        public int readPrefixAndSuffix(byte[] first, byte[] last) {
            return block.readPrefixAndSuffix(entryIndex, first, last);
        }

        @Override
        public boolean isTombstone() {
            return block.isTombstone(entryIndex);
        }
    }
}
