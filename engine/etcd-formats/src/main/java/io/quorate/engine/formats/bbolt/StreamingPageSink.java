package io.quorate.engine.formats.bbolt;

import static io.quorate.engine.formats.bbolt.BoltFormat.BRANCH;
import static io.quorate.engine.formats.bbolt.BoltFormat.ELEMENT_BYTES;
import static io.quorate.engine.formats.bbolt.BoltFormat.FREELIST;
import static io.quorate.engine.formats.bbolt.BoltFormat.HEADER_BYTES;
import static io.quorate.engine.formats.bbolt.BoltFormat.META;
import static io.quorate.engine.formats.bbolt.BoltFormat.META_BYTES;
import static io.quorate.engine.formats.bbolt.BoltFormat.PAGE_BYTES;

import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.List;

/** Writes pages to a stream in ID order, starting with the meta pages and the freelist. */
final class StreamingPageSink extends PageSink {
    private final OutputStream out;

    /** A reusable buffer that grows to the size of the largest page. */
    private byte[] page = new byte[16 * PAGE_BYTES];

    /**
     * @param root the page ID of the root bucket
     * @param pageCount the total number of pages in the file
     */
    StreamingPageSink(OutputStream out, long root, long pageCount) throws IOException {
        this.out = out;
        writeMetaPage(0, root, pageCount, 2);
        writeMetaPage(1, root, pageCount, 1);
        clear(PAGE_BYTES);
        BoltFormat.writeHeader(page, 0, 2, FREELIST, 0, 0);
        out.write(page, 0, PAGE_BYTES);
    }

    private void writeMetaPage(int id, long root, long pageCount, long transactionId)
            throws IOException {
        clear(PAGE_BYTES);
        BoltFormat.writeHeader(page, 0, id, META, 0, 0);
        int offset = HEADER_BYTES;
        BoltFormat.u32(page, offset, BoltFormat.MAGIC);
        BoltFormat.u32(page, offset + 4, BoltFormat.VERSION);
        BoltFormat.u32(page, offset + 8, PAGE_BYTES);
        BoltFormat.u64(page, offset + 16, root);
        BoltFormat.u64(page, offset + 32, 2);
        BoltFormat.u64(page, offset + 40, pageCount);
        BoltFormat.u64(page, offset + 48, transactionId);
        int end = offset + META_BYTES - Long.BYTES;
        BoltFormat.u64(page, end, BoltFormat.fnv1a(page, offset, end));
        out.write(page, 0, PAGE_BYTES);
    }

    @Override
    void writeLeaf(long id, int pages, List<byte[]> keys, List<byte[]> values, int flags)
            throws IOException {
        ensureCapacity(pages);
        padAndWrite(FileLayout.writeLeaf(page, 0, id, pages - 1, keys, values, flags), pages);
    }

    @Override
    void writeBranch(long id, int pages, List<byte[]> keys, List<Long> children)
            throws IOException {
        ensureCapacity(pages);
        BoltFormat.writeHeader(page, 0, id, BRANCH, keys.size(), pages - 1);
        int elementOffset = HEADER_BYTES;
        int dataOffset = elementOffset + ELEMENT_BYTES * keys.size();
        for (int i = 0; i < keys.size(); i++, elementOffset += ELEMENT_BYTES) {
            byte[] key = keys.get(i);
            BoltFormat.u32(page, elementOffset, dataOffset - elementOffset);
            BoltFormat.u32(page, elementOffset + 4, key.length);
            BoltFormat.u64(page, elementOffset + 8, children.get(i));
            System.arraycopy(key, 0, page, dataOffset, key.length);
            dataOffset += key.length;
        }
        padAndWrite(dataOffset, pages);
    }

    private void ensureCapacity(int pages) {
        int bytes = Math.multiplyExact(pages, PAGE_BYTES);
        if (page.length < bytes) page = new byte[bytes];
    }

    private void padAndWrite(int end, int pages) throws IOException {
        Arrays.fill(page, end, pages * PAGE_BYTES, (byte) 0);
        out.write(page, 0, pages * PAGE_BYTES);
    }

    private void clear(int bytes) {
        Arrays.fill(page, 0, bytes, (byte) 0);
    }
}
