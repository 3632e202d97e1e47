package io.quorate.engine.formats.bbolt;

import static io.quorate.engine.formats.bbolt.BoltFormat.ELEMENT_BYTES;
import static io.quorate.engine.formats.bbolt.BoltFormat.PAGE_BYTES;
import static io.quorate.engine.formats.bbolt.BoltFormat.PAGE_HEADER_BYTES;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;

/**
 * Bulk-loads the B+ tree of one bucket from sorted keys. Each page is emitted as soon as it is
 * full, so only one node per level is held in memory.
 */
final class BucketTreeBuilder {
    /** Like bbolt, leaves some free space in each leaf for later writes. */
    private static final int LEAF_FILL_BYTES = PAGE_BYTES * 9 / 10;

    /** An element above this size would leave much of a single page unused. */
    private static final int LARGE_ELEMENT_BYTES = PAGE_BYTES / 4;

    /**
     * Large elements share a leaf with overflow pages, up to this size. A leaf is padded to whole
     * pages, so one leaf for each value of a few kilobytes would make the file half as large again.
     * bbolt splits such a leaf when it first changes it.
     */
    private static final int MULTI_PAGE_LEAF_BYTES = 16 * PAGE_BYTES;

    /**
     * A branch page holds back one child when it is emitted, so that the next page never has a
     * single child.
     */
    private static final int MIN_BRANCH_CHILDREN = 3;

    private final PageSink pageSink;
    private final int elementFlags;
    private final List<byte[]> keys = new ArrayList<>();
    private final List<byte[]> values = new ArrayList<>();
    private final List<Level> levels = new ArrayList<>();
    private long leafBytes = PAGE_HEADER_BYTES;

    /**
     * @param elementFlags the flags of every leaf element
     */
    BucketTreeBuilder(PageSink pageSink, int elementFlags) {
        this.pageSink = pageSink;
        this.elementFlags = elementFlags;
    }

    void put(byte[] key, byte[] value) throws IOException {
        put(key, value, value.length);
    }

    /** Adds an entry whose value may be an empty placeholder, if the page sink needs no values. */
    void put(byte[] key, byte[] value, int valueLength) throws IOException {
        checkKey(key);
        long bytes = ELEMENT_BYTES + (long) key.length + valueLength;
        boolean multiPage = bytes > LARGE_ELEMENT_BYTES || leafBytes > PAGE_BYTES;
        int maxLeafBytes = multiPage ? MULTI_PAGE_LEAF_BYTES : LEAF_FILL_BYTES;
        if (!keys.isEmpty() && leafBytes + bytes > maxLeafBytes) {
            byte[] lastKey = keys.getLast();
            flushLeaf();
            checkOrder(lastKey, key);
        } else if (!keys.isEmpty()) {
            checkOrder(keys.getLast(), key);
        }
        keys.add(key);
        values.add(value);
        leafBytes += bytes;
    }

    /** Returns whether the tree is a single leaf page of at most the given size. */
    boolean fitsInOneLeaf(int bytes) {
        return levels.isEmpty() && leafBytes <= bytes;
    }

    /** Returns the encoded size of the leaf that is being filled. */
    long leafBytes() {
        return leafBytes;
    }

    /** Returns the keys of a tree that consists of a single leaf. */
    List<byte[]> keys() {
        return keys;
    }

    List<byte[]> values() {
        return values;
    }

    /** Emits the remaining pages and returns the ID of the root page. */
    long finish() throws IOException {
        if (!keys.isEmpty() || levels.isEmpty()) flushLeaf();
        int height = 0;
        while (height < levels.size() - 1 || levels.get(height).keys.size() > 1) {
            flushBranch(height++, 0);
        }
        return levels.get(height).children.getFirst();
    }

    private void flushLeaf() throws IOException {
        byte[] firstKey = keys.isEmpty() ? new byte[0] : keys.getFirst();
        long id = pageSink.appendLeaf(keys, values, leafBytes, elementFlags);
        keys.clear();
        values.clear();
        leafBytes = PAGE_HEADER_BYTES;
        addChild(0, firstKey, id);
    }

    private void addChild(int height, byte[] firstKey, long child) throws IOException {
        if (height == levels.size()) levels.add(new Level());
        Level level = levels.get(height);
        long bytes = ELEMENT_BYTES + (long) firstKey.length;
        boolean full = level.bytes + bytes > PAGE_BYTES;
        if (full && level.keys.size() >= MIN_BRANCH_CHILDREN) flushBranch(height, 1);
        level.add(firstKey, child);
    }

    /** Emits the branch page of a level, except for its last {@code retainedChildren} children. */
    private void flushBranch(int height, int retainedChildren) throws IOException {
        Level level = levels.get(height);
        int split = level.keys.size() - retainedChildren;
        byte[] firstKey = level.keys.getFirst();
        long id =
                pageSink.appendBranch(
                        level.keys.subList(0, split), level.children.subList(0, split));
        level.removeFirst(split);
        addChild(height + 1, firstKey, id);
    }

    /**
     * Rejects an empty key, but accepts keys above bbolt's limit of 32768 bytes. That limit applies
     * to {@code Put} only: the page format has 32-bit key sizes, and bbolt reads such keys. A store
     * may contain longer user or role names that were created before names were validated, and a
     * backup must neither fail on them nor lose them.
     */
    private static void checkKey(byte[] key) {
        if (key.length == 0) {
            throw new IllegalArgumentException("bbolt does not allow an empty key");
        }
    }

    private static void checkOrder(byte[] lastKey, byte[] key) {
        if (Arrays.compareUnsigned(lastKey, key) >= 0) {
            HexFormat hex = HexFormat.of();
            throw new IllegalArgumentException(
                    "keys must be ascending, but "
                            + hex.formatHex(key)
                            + " follows "
                            + hex.formatHex(lastKey));
        }
    }

    /** The branch page being filled at one level of the tree. */
    private static final class Level {
        private final List<byte[]> keys = new ArrayList<>();
        private final List<Long> children = new ArrayList<>();
        private long bytes = PAGE_HEADER_BYTES;

        void add(byte[] firstKey, long child) {
            keys.add(firstKey);
            children.add(child);
            bytes += ELEMENT_BYTES + firstKey.length;
        }

        void removeFirst(int split) {
            keys.subList(0, split).clear();
            children.subList(0, split).clear();
            bytes = PAGE_HEADER_BYTES;
            for (byte[] key : keys) bytes += ELEMENT_BYTES + key.length;
        }
    }
}
