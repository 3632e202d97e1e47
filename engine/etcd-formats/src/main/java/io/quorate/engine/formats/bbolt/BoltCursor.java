package io.quorate.engine.formats.bbolt;

import io.quorate.spi.storage.Cursor;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;

/**
 * An ascending cursor over the keys of one bucket. It holds one page per tree level in memory. Not
 * thread-safe.
 */
public final class BoltCursor implements Cursor {
    /** Deeper than any valid tree; exceeding it indicates a page cycle. */
    private static final int MAX_DEPTH = 64;

    private final BoltFile file;
    private final boolean expectBuckets;
    private final byte @Nullable [] toExclusive;
    private final Deque<Frame> path = new ArrayDeque<>();
    private byte @Nullable [] key;
    private @Nullable PageView leaf;
    private int index;
    private long pagesRead;

    /**
     * @param expectBuckets whether all values must be buckets; otherwise none may be
     * @param from the first key, or null
     * @param toExclusive the exclusive upper bound, or null
     */
    BoltCursor(
            BoltFile file,
            PageView root,
            boolean expectBuckets,
            byte @Nullable [] from,
            byte @Nullable [] toExclusive) {
        this.file = file;
        this.expectBuckets = expectBuckets;
        this.toExclusive = toExclusive;
        descend(root, from);
    }

    private BoltCursor(BoltFile file) {
        this.file = file;
        this.expectBuckets = false;
        this.toExclusive = null;
    }

    /** Returns a cursor without entries. */
    static BoltCursor empty(BoltFile file) {
        return new BoltCursor(file);
    }

    @Override
    public boolean next() {
        while (leaf != null && ++index >= leaf.elementCount()) nextLeaf();
        if (leaf == null) return false;
        if (leaf.isBucket(index) != expectBuckets) {
            throw leaf.corrupt(
                    expectBuckets
                            ? "has a value where a bucket is expected"
                            : "has a nested bucket");
        }
        byte[] nextKey = leaf.key(index);
        if (key != null && Arrays.compareUnsigned(key, nextKey) >= 0) {
            throw leaf.corrupt("has keys out of order");
        }
        if (toExclusive != null && Arrays.compareUnsigned(nextKey, toExclusive) >= 0) {
            leaf = null;
            return false;
        }
        key = nextKey;
        return true;
    }

    @Override
    @SuppressWarnings("NullAway") // non-null while the cursor is positioned
    public byte[] key() {
        return key;
    }

    @Override
    @SuppressWarnings("NullAway") // non-null while the cursor is positioned
    public byte[] value() {
        return leaf.value(index);
    }

    @Override
    public void close() {
        leaf = null;
        path.clear();
    }

    private void nextLeaf() {
        leaf = null;
        while (!path.isEmpty()) {
            Frame parent = path.peek();
            if (++parent.index < parent.page.elementCount()) {
                descend(readChild(parent.page, parent.index), null);
                return;
            }
            path.pop();
        }
    }

    /**
     * Descends to the leaf that contains the first key at or after {@code from}, or to the leaf
     * before it.
     */
    private void descend(PageView page, byte @Nullable [] from) {
        while (!page.isLeaf()) {
            int childIndex = from == null ? 0 : Math.max(0, upperBound(page, from) - 1);
            path.push(new Frame(page, childIndex));
            if (path.size() > MAX_DEPTH) throw page.corrupt("is part of a page cycle");
            page = readChild(page, childIndex);
        }
        leaf = page;
        index = (from == null ? 0 : lowerBound(page, from)) - 1;
    }

    /**
     * Reads a child page. The total number of pages read is limited, because branches that share
     * empty leaves could otherwise make a scan take exponential time.
     */
    private PageView readChild(PageView branch, int element) {
        if (++pagesRead > file.pageCount()) {
            throw branch.corrupt("refers to a page that was already visited");
        }
        return file.page(branch.childPageId(element));
    }

    /** Returns the index of the first element whose key is greater than {@code key}. */
    private static int upperBound(PageView page, byte[] key) {
        int low = 0;
        int high = page.elementCount();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (page.compareKey(middle, key) <= 0) low = middle + 1;
            else high = middle;
        }
        return low;
    }

    /** Returns the index of the first element whose key is not less than {@code key}. */
    private static int lowerBound(PageView page, byte[] key) {
        int low = 0;
        int high = page.elementCount();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (page.compareKey(middle, key) < 0) low = middle + 1;
            else high = middle;
        }
        return low;
    }

    private static final class Frame {
        final PageView page;
        int index;

        Frame(PageView page, int index) {
            this.page = page;
            this.index = index;
        }
    }
}
