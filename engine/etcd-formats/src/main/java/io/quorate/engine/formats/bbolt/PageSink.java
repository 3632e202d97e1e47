package io.quorate.engine.formats.bbolt;

import static io.quorate.engine.formats.bbolt.BoltFormat.ELEMENT_BYTES;
import static io.quorate.engine.formats.bbolt.BoltFormat.PAGE_BYTES;
import static io.quorate.engine.formats.bbolt.BoltFormat.PAGE_HEADER_BYTES;

import java.io.IOException;
import java.util.List;

/** Receives the pages of a new file, and assigns them consecutive IDs starting at 3. */
abstract class PageSink {
    /** Pages 0 to 2 are the two meta pages and the freelist. */
    static final int FIRST_PAGE_ID = 3;

    private long nextId = FIRST_PAGE_ID;

    /** Returns the number of pages allocated so far, including the meta pages and the freelist. */
    final long allocatedPageCount() {
        return nextId;
    }

    /** Returns false if only the lengths of values matter. */
    boolean needsValues() {
        return true;
    }

    /** Appends a leaf page whose encoding has the given size, and returns its ID. */
    final long appendLeaf(List<byte[]> keys, List<byte[]> values, long bytes, int flags)
            throws IOException {
        long id = nextId;
        int pages = pagesNeeded(bytes);
        nextId += pages;
        writeLeaf(id, pages, keys, values, flags);
        return id;
    }

    /** Appends a branch page and returns its ID. */
    final long appendBranch(List<byte[]> keys, List<Long> children) throws IOException {
        long id = nextId;
        int pages = pagesNeeded(branchBytes(keys));
        nextId += pages;
        writeBranch(id, pages, keys, children);
        return id;
    }

    abstract void writeLeaf(long id, int pages, List<byte[]> keys, List<byte[]> values, int flags)
            throws IOException;

    abstract void writeBranch(long id, int pages, List<byte[]> keys, List<Long> children)
            throws IOException;

    private static int pagesNeeded(long bytes) {
        return (int) ((bytes + PAGE_BYTES - 1) / PAGE_BYTES);
    }

    private static long branchBytes(List<byte[]> keys) {
        long bytes = PAGE_HEADER_BYTES + (long) ELEMENT_BYTES * keys.size();
        for (byte[] key : keys) bytes += key.length;
        return bytes;
    }

    /** Counts pages without writing them. */
    static final class Counting extends PageSink {
        @Override
        boolean needsValues() {
            return false;
        }

        @Override
        void writeLeaf(long id, int pages, List<byte[]> keys, List<byte[]> values, int flags) {}

        @Override
        void writeBranch(long id, int pages, List<byte[]> keys, List<Long> children) {}
    }
}
