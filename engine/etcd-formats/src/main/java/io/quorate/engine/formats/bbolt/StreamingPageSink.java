package io.quorate.engine.formats.bbolt;

import static io.quorate.engine.formats.bbolt.BoltFormat.BRANCH;
import static io.quorate.engine.formats.bbolt.BoltFormat.ELEMENT_BYTES;
import static io.quorate.engine.formats.bbolt.BoltFormat.FREELIST;
import static io.quorate.engine.formats.bbolt.BoltFormat.META;
import static io.quorate.engine.formats.bbolt.BoltFormat.META_BYTES;
import static io.quorate.engine.formats.bbolt.BoltFormat.PAGE_BYTES;
import static io.quorate.engine.formats.bbolt.BoltFormat.PAGE_HEADER_BYTES;

import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.List;

/** Writes pages to a stream in ID order, starting with the meta pages and the freelist. */
final class StreamingPageSink extends PageSink {
    private final OutputStream out;

    /** A reusable buffer that grows to the size of the largest page. */
    private byte[] buffer = new byte[16 * PAGE_BYTES];

    /**
     * @param rootPageId the page ID of the root bucket
     * @param pageCount the total number of pages in the file
     */
    StreamingPageSink(OutputStream out, long rootPageId, long pageCount) throws IOException {
        this.out = out;
        writeMetaPage(0, rootPageId, pageCount, 2);
        writeMetaPage(1, rootPageId, pageCount, 1);
        clearBuffer(PAGE_BYTES);
        BoltFormat.writeHeader(buffer, 0, 2, FREELIST, 0, 0);
        out.write(buffer, 0, PAGE_BYTES);
    }

    private void writeMetaPage(int id, long rootPageId, long pageCount, long transactionId)
            throws IOException {
        clearBuffer(PAGE_BYTES);
        BoltFormat.writeHeader(buffer, 0, id, META, 0, 0);
        int offset = PAGE_HEADER_BYTES;
        BoltFormat.u32(buffer, offset, BoltFormat.MAGIC);
        BoltFormat.u32(buffer, offset + 4, BoltFormat.VERSION);
        BoltFormat.u32(buffer, offset + 8, PAGE_BYTES);
        BoltFormat.u64(buffer, offset + 16, rootPageId);
        BoltFormat.u64(buffer, offset + 32, 2);
        BoltFormat.u64(buffer, offset + 40, pageCount);
        BoltFormat.u64(buffer, offset + 48, transactionId);
        int checksumOffset = offset + META_BYTES - Long.BYTES;
        BoltFormat.u64(buffer, checksumOffset, BoltFormat.fnv1a(buffer, offset, checksumOffset));
        out.write(buffer, 0, PAGE_BYTES);
    }

    @Override
    void writeLeaf(long id, int pages, List<byte[]> keys, List<byte[]> values, int flags)
            throws IOException {
        ensureCapacity(pages);
        padAndWrite(FileLayout.writeLeaf(buffer, 0, id, pages - 1, keys, values, flags), pages);
    }

    @Override
    void writeBranch(long id, int pages, List<byte[]> keys, List<Long> children)
            throws IOException {
        ensureCapacity(pages);
        BoltFormat.writeHeader(buffer, 0, id, BRANCH, keys.size(), pages - 1);
        int elementOffset = PAGE_HEADER_BYTES;
        int dataOffset = elementOffset + ELEMENT_BYTES * keys.size();
        for (int i = 0; i < keys.size(); i++, elementOffset += ELEMENT_BYTES) {
            byte[] key = keys.get(i);
            BoltFormat.u32(buffer, elementOffset, dataOffset - elementOffset);
            BoltFormat.u32(buffer, elementOffset + 4, key.length);
            BoltFormat.u64(buffer, elementOffset + 8, children.get(i));
            System.arraycopy(key, 0, buffer, dataOffset, key.length);
            dataOffset += key.length;
        }
        padAndWrite(dataOffset, pages);
    }

    private void ensureCapacity(int pages) {
        int bytes = Math.multiplyExact(pages, PAGE_BYTES);
        if (buffer.length < bytes) buffer = new byte[bytes];
    }

    private void padAndWrite(int end, int pages) throws IOException {
        Arrays.fill(buffer, end, pages * PAGE_BYTES, (byte) 0);
        out.write(buffer, 0, pages * PAGE_BYTES);
    }

    private void clearBuffer(int bytes) {
        Arrays.fill(buffer, 0, bytes, (byte) 0);
    }
}
