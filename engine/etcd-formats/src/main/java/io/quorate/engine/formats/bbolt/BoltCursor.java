package io.quorate.engine.formats.bbolt;

import io.quorate.spi.storage.Cursor;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;

/** A walk over the keys of one bucket, ascending. One page of each level is in the heap. */
public final class BoltCursor implements Cursor {
    /** More than any tree has; less than a circle of pages. */
    private static final int MAX_DEPTH = 64;

    private final BoltFile file;
    private final boolean expectBuckets;
    private final byte[] toExclusive;
    private final Deque<Frame> path = new ArrayDeque<>();
    private byte[] key;
    private PageView leaf;
    private int index;
    private long pagesRead;

    /**
     * @param expectBuckets whether the values must be buckets; else none may be
     * @param from first key, or null
     * @param toExclusive end, or null
     */
    BoltCursor(
            BoltFile file, PageView root, boolean expectBuckets, byte[] from, byte[] toExclusive) {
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

    /** A walk over nothing. */
    static BoltCursor empty(BoltFile file) {
        return new BoltCursor(file);
    }

    @Override
    public boolean next() {
        while (leaf != null && ++index >= leaf.count()) nextLeaf();
        if (leaf == null) return false;
        if (leaf.isBucket(index) != expectBuckets) {
            throw leaf.corrupt(
                    expectBuckets
                            ? "has a value in the place of a bucket"
                            : "has a bucket in a bucket");
        }
        byte[] candidate = leaf.key(index);
        if (key != null && Arrays.compareUnsigned(key, candidate) >= 0) {
            throw leaf.corrupt("has keys out of order");
        }
        if (toExclusive != null && Arrays.compareUnsigned(candidate, toExclusive) >= 0) {
            leaf = null;
            return false;
        }
        key = candidate;
        return true;
    }

    @Override
    public byte[] key() {
        return key;
    }

    @Override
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
            if (++parent.index < parent.page.count()) {
                descend(child(parent.page, parent.index), null);
                return;
            }
            path.pop();
        }
    }

    /**
     * Goes down to the leaf that holds the first key at or after {@code from}, or the one before.
     */
    private void descend(PageView page, byte[] from) {
        while (!page.isLeaf()) {
            int child = from == null ? 0 : Math.max(0, upperBound(page, from) - 1);
            path.push(new Frame(page, child));
            if (path.size() > MAX_DEPTH) throw page.corrupt("is part of a circle");
            page = child(page, child);
        }
        leaf = page;
        index = (from == null ? 0 : lowerBound(page, from)) - 1;
    }

    /** Branches that share empty leaves would otherwise make a walk take exponential time. */
    private PageView child(PageView branch, int element) {
        if (++pagesRead > file.pages()) throw branch.corrupt("leads to a page more than once");
        return file.page(branch.child(element));
    }

    /** The first element whose key is above the key. */
    private static int upperBound(PageView page, byte[] key) {
        int low = 0;
        int high = page.count();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (page.compareKey(middle, key) <= 0) low = middle + 1;
            else high = middle;
        }
        return low;
    }

    /** The first element whose key is not below the key. */
    private static int lowerBound(PageView page, byte[] key) {
        int low = 0;
        int high = page.count();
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
