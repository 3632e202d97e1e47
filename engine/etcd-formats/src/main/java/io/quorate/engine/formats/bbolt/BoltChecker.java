package io.quorate.engine.formats.bbolt;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.BitSet;

/** Checks the structure of a bbolt file by reading every page once; see {@link BoltFile#check}. */
final class BoltChecker {
    private static final int MAX_DEPTH = 64;

    private final BoltFile file;
    private final BitSet visitedPages = new BitSet();
    private byte @Nullable [] lastKey;
    private long recordBytes;

    BoltChecker(BoltFile file) {
        this.file = file;
    }

    /** Returns the total size of the keys and values that {@link #checkFile} has seen. */
    long recordBytes() {
        return recordBytes;
    }

    void checkFile() {
        if (file.pageCount() > Integer.MAX_VALUE) {
            throw file.corruptFile("claims to have " + file.pageCount() + " pages");
        }
        visitedPages.set(0, 2);
        checkBuckets(file.rootPageId(), 0);
        if (file.freelistPageId() == BoltFormat.NO_FREELIST) return;
        checkFreelist(file.freelistPageId());
        int firstUnreachablePage = visitedPages.nextClearBit(0);
        if (firstUnreachablePage < file.pageCount()) {
            throw file.corruptFile(
                    "has page " + firstUnreachablePage + ", which is neither reachable nor free");
        }
    }

    /** Checks a page of the root bucket's tree and all buckets below it. */
    private void checkBuckets(long pageId, int depth) {
        PageView page = readAndMarkVisited(pageId, depth);
        for (int i = 0; i < page.elementCount(); i++) {
            if (!page.isLeaf()) {
                checkBuckets(page.childPageId(i), depth + 1);
            } else if (!page.isBucket(i)) {
                throw page.corrupt("has a value where a bucket is expected");
            } else {
                checkBucket(page.value(i));
            }
        }
    }

    private void checkBucket(byte[] value) {
        lastKey = null;
        PageView root = file.bucketRoot(value);
        long pageId = BoltFormat.u64(value, 0);
        if (pageId != 0) checkKeys(pageId, 0);
        else checkLeaf(root);
    }

    private void checkKeys(long pageId, int depth) {
        PageView page = readAndMarkVisited(pageId, depth);
        if (page.isLeaf()) {
            checkLeaf(page);
            return;
        }
        for (int i = 0; i < page.elementCount(); i++) {
            byte[] firstKey = page.key(i);
            if (lastKey != null && Arrays.compareUnsigned(firstKey, lastKey) <= 0) {
                throw page.corrupt("has keys out of order");
            }
            checkKeys(page.childPageId(i), depth + 1);
        }
    }

    private void checkLeaf(PageView page) {
        if (!page.isLeaf()) throw page.corrupt("is a branch page where a leaf is expected");
        for (int i = 0; i < page.elementCount(); i++) {
            if (page.isBucket(i)) throw page.corrupt("has a nested bucket");
            byte[] key = page.key(i);
            if (lastKey != null && Arrays.compareUnsigned(lastKey, key) >= 0) {
                throw page.corrupt("has keys out of order");
            }
            recordBytes += key.length + page.value(i).length;
            lastKey = key;
        }
    }

    private PageView readAndMarkVisited(long pageId, int depth) {
        if (depth > MAX_DEPTH) throw file.corruptFile("has a page cycle at page " + pageId);
        byte[] page = file.readPage(pageId);
        markVisited(pageId, BoltFile.overflowCount(page));
        return new PageView(page, 0, file.path() + ": page " + pageId);
    }

    private void markVisited(long pageId, long overflow) {
        int end = (int) (pageId + overflow + 1);
        int duplicatePage = visitedPages.nextSetBit((int) pageId);
        if (duplicatePage >= 0 && duplicatePage < end) {
            throw file.corruptFile("has multiple references to page " + duplicatePage);
        }
        visitedPages.set((int) pageId, end);
    }

    private void checkFreelist(long pageId) {
        byte[] page = file.readPage(pageId);
        if (BoltFormat.u16(page, 8) != BoltFormat.FREELIST) {
            throw file.corruptFile("has an invalid freelist page " + pageId);
        }
        markVisited(pageId, BoltFile.overflowCount(page));
        long count = BoltFormat.u16(page, 10);
        int offset = BoltFormat.PAGE_HEADER_BYTES;
        if (count == BoltFormat.COUNT_OVERFLOW) {
            count = BoltFormat.u64(page, offset);
            offset += Long.BYTES;
        }
        if (count < 0 || count > (page.length - offset) / Long.BYTES) {
            throw file.corruptFile("has a freelist that exceeds its page");
        }
        for (int i = 0; i < count; i++) markFree(BoltFormat.u64(page, offset + i * Long.BYTES));
    }

    private void markFree(long pageId) {
        if (pageId < 2 || pageId >= file.pageCount()) {
            throw file.corruptFile("has out-of-range page " + pageId + " on its freelist");
        }
        markVisited(pageId, 0);
    }
}
