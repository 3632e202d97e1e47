package io.quorate.engine.formats.bbolt;

import static io.quorate.engine.formats.bbolt.BoltFormat.BUCKET_BYTES;
import static io.quorate.engine.formats.bbolt.BoltFormat.BUCKET_LEAF_FLAG;
import static io.quorate.engine.formats.bbolt.BoltFormat.ELEMENT_BYTES;
import static io.quorate.engine.formats.bbolt.BoltFormat.HEADER_BYTES;
import static io.quorate.engine.formats.bbolt.BoltFormat.LEAF;
import static io.quorate.engine.formats.bbolt.BoltFormat.PAGE_BYTES;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.List;

/**
 * Lays out content in pages: first the B+ tree of each bucket, then the tree of the root bucket.
 */
final class FileLayout implements BoltContent.Sink {
    /** A single-page bucket up to this size is stored inline in the root bucket. */
    private static final int MAX_INLINE_BUCKET_BYTES = PAGE_BYTES / 4;

    private final PageSink pages;
    private final BucketTreeBuilder buckets;
    private byte[] name = new byte[0];
    private @Nullable BucketTreeBuilder tree;

    FileLayout(PageSink pages) {
        this.pages = pages;
        this.buckets = new BucketTreeBuilder(pages, BUCKET_LEAF_FLAG);
    }

    @Override
    public void beginBucket(byte[] bucketName) throws IOException {
        endBucket();
        name = bucketName;
        tree = new BucketTreeBuilder(pages, 0);
    }

    @Override
    public void put(byte[] key, byte[] value) throws IOException {
        if (tree == null) {
            throw new IllegalArgumentException("cannot add a key before the first bucket");
        }
        tree.put(key, value);
    }

    /** Completes the file and returns the page ID of the root bucket. */
    long finish() throws IOException {
        endBucket();
        return buckets.finish();
    }

    private void endBucket() throws IOException {
        if (tree == null) return;
        buckets.put(name, tree.fitsIn(MAX_INLINE_BUCKET_BYTES) ? inline(tree) : reference(tree));
        tree = null;
    }

    private static byte[] reference(BucketTreeBuilder tree) throws IOException {
        byte[] value = new byte[BUCKET_BYTES];
        BoltFormat.u64(value, 0, tree.finish());
        return value;
    }

    private static byte[] inline(BucketTreeBuilder tree) {
        List<byte[]> keys = tree.keys();
        List<byte[]> values = tree.values();
        int bytes = BUCKET_BYTES + leafBytes(keys, values);
        byte[] value = new byte[bytes];
        writeLeaf(value, BUCKET_BYTES, 0, 0, keys, values, 0);
        return value;
    }

    static int leafBytes(List<byte[]> keys, List<byte[]> values) {
        int bytes = HEADER_BYTES + ELEMENT_BYTES * keys.size();
        for (byte[] key : keys) bytes += key.length;
        for (byte[] value : values) bytes += value.length;
        return bytes;
    }

    /**
     * Writes the header, elements, keys and values of a leaf page, and returns the offset after
     * them.
     */
    static int writeLeaf(
            byte[] buffer,
            int offset,
            long id,
            int overflow,
            List<byte[]> keys,
            List<byte[]> values,
            int flags) {
        BoltFormat.writeHeader(buffer, offset, id, LEAF, keys.size(), overflow);
        int element = offset + HEADER_BYTES;
        int data = element + ELEMENT_BYTES * keys.size();
        for (int i = 0; i < keys.size(); i++, element += ELEMENT_BYTES) {
            byte[] key = keys.get(i);
            byte[] value = values.get(i);
            BoltFormat.u32(buffer, element, flags);
            BoltFormat.u32(buffer, element + 4, data - element);
            BoltFormat.u32(buffer, element + 8, key.length);
            BoltFormat.u32(buffer, element + 12, value.length);
            System.arraycopy(key, 0, buffer, data, key.length);
            System.arraycopy(value, 0, buffer, data + key.length, value.length);
            data += key.length + value.length;
        }
        return data;
    }
}
