package io.quorate.engine.formats.bbolt;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.BitSet;

/** Checks the structure of a bbolt file by reading every page once; see {@link BoltFile#check}. */
final class BoltChecker {
    private static final int MAX_DEPTH = 64;

    private final BoltFile file;
    private final BitSet visited = new BitSet();
    private byte @Nullable [] lastKey;

    BoltChecker(BoltFile file) {
        this.file = file;
    }

    void run() {
        if (file.pageCount() > Integer.MAX_VALUE) {
            throw file.corruptFile("claims to have " + file.pageCount() + " pages");
        }
        visited.set(0, 2);
        checkBuckets(file.rootPage(), 0);
        if (file.freelistPage() == BoltFormat.NO_FREELIST) return;
        checkFreelist(file.freelistPage());
        int unreachable = visited.nextClearBit(0);
        if (unreachable < file.pageCount()) {
            throw file.corruptFile(
                    "has page " + unreachable + ", which is neither reachable nor free");
        }
    }

    /** Checks a page of the root bucket's tree and all buckets below it. */
    private void checkBuckets(long id, int depth) {
        PageView page = visit(id, depth);
        for (int i = 0; i < page.count(); i++) {
            if (!page.isLeaf()) {
                checkBuckets(page.child(i), depth + 1);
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
        long id = BoltFormat.u64(value, 0);
        if (id != 0) checkKeys(id, 0);
        else checkLeaf(root);
    }

    private void checkKeys(long id, int depth) {
        PageView page = visit(id, depth);
        if (page.isLeaf()) {
            checkLeaf(page);
            return;
        }
        for (int i = 0; i < page.count(); i++) {
            byte[] firstKey = page.key(i);
            if (lastKey != null && Arrays.compareUnsigned(firstKey, lastKey) <= 0) {
                throw page.corrupt("has keys out of order");
            }
            checkKeys(page.child(i), depth + 1);
        }
    }

    private void checkLeaf(PageView page) {
        if (!page.isLeaf()) throw page.corrupt("is a branch page where a leaf is expected");
        for (int i = 0; i < page.count(); i++) {
            if (page.isBucket(i)) throw page.corrupt("has a nested bucket");
            byte[] key = page.key(i);
            if (lastKey != null && Arrays.compareUnsigned(lastKey, key) >= 0) {
                throw page.corrupt("has keys out of order");
            }
            page.value(i);
            lastKey = key;
        }
    }

    private PageView visit(long id, int depth) {
        if (depth > MAX_DEPTH) throw file.corruptFile("has a page cycle at page " + id);
        byte[] page = file.readPage(id);
        markVisited(id, BoltFile.overflowCount(page));
        return new PageView(page, 0, file.path() + ": page " + id);
    }

    private void markVisited(long id, long overflow) {
        int end = (int) (id + overflow + 1);
        int duplicate = visited.nextSetBit((int) id);
        if (duplicate >= 0 && duplicate < end) {
            throw file.corruptFile("has multiple references to page " + duplicate);
        }
        visited.set((int) id, end);
    }

    private void checkFreelist(long id) {
        byte[] page = file.readPage(id);
        if (BoltFormat.u16(page, 8) != BoltFormat.FREELIST) {
            throw file.corruptFile("has an invalid freelist page " + id);
        }
        markVisited(id, BoltFile.overflowCount(page));
        long count = BoltFormat.u16(page, 10);
        int offset = BoltFormat.HEADER_BYTES;
        if (count == BoltFormat.COUNT_OVERFLOW) {
            count = BoltFormat.u64(page, offset);
            offset += Long.BYTES;
        }
        if (count < 0 || count > (page.length - offset) / Long.BYTES) {
            throw file.corruptFile("has a freelist that exceeds its page");
        }
        for (int i = 0; i < count; i++) markFree(BoltFormat.u64(page, offset + i * Long.BYTES));
    }

    private void markFree(long id) {
        if (id < 2 || id >= file.pageCount()) {
            throw file.corruptFile("has out-of-range page " + id + " on its freelist");
        }
        markVisited(id, 0);
    }
}
