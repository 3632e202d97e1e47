package io.quorate.engine.formats.bbolt;

import static io.quorate.engine.formats.bbolt.BoltFormat.BUCKET_HEADER_BYTES;
import static io.quorate.engine.formats.bbolt.BoltFormat.BUCKET_LEAF_FLAG;
import static io.quorate.engine.formats.bbolt.BoltFormat.ELEMENT_BYTES;
import static io.quorate.engine.formats.bbolt.BoltFormat.LEAF;
import static io.quorate.engine.formats.bbolt.BoltFormat.PAGE_BYTES;
import static io.quorate.engine.formats.bbolt.BoltFormat.PAGE_HEADER_BYTES;

import io.quorate.spi.storage.Cursor;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.List;

/**
 * Lays out content in pages: first the B+ tree of each bucket, then the tree of the root bucket.
 */
final class FileLayout implements BoltContent.Sink {
    /** A single-page bucket up to this size is stored inline in the root bucket. */
    private static final int MAX_INLINE_BUCKET_BYTES = PAGE_BYTES / 4;

    private static final byte[] EMPTY = {};

    private final PageSink pageSink;
    private final BucketTreeBuilder rootTree;
    private byte[] currentBucketName = new byte[0];
    private @Nullable BucketTreeBuilder bucketTree;

    FileLayout(PageSink pageSink) {
        this.pageSink = pageSink;
        this.rootTree = new BucketTreeBuilder(pageSink, BUCKET_LEAF_FLAG);
    }

    @Override
    public void beginBucket(byte[] bucketName) throws IOException {
        endBucket();
        currentBucketName = bucketName;
        bucketTree = new BucketTreeBuilder(pageSink, 0);
    }

    @Override
    public void put(byte[] key, byte[] value) throws IOException {
        currentBucket().put(key, value);
    }

    @Override
    public void put(Cursor cursor) throws IOException {
        if (pageSink.needsValues()) {
            put(cursor.key(), cursor.value());
        } else {
            int valueLength = cursor.readValuePrefixAndSuffix(EMPTY, EMPTY);
            currentBucket().put(cursor.key(), EMPTY, valueLength);
        }
    }

    private BucketTreeBuilder currentBucket() {
        if (bucketTree == null) {
            throw new IllegalArgumentException("cannot add a key before the first bucket");
        }
        return bucketTree;
    }

    /** Completes the file and returns the page ID of the root bucket. */
    long finish() throws IOException {
        endBucket();
        return rootTree.finish();
    }

    private void endBucket() throws IOException {
        if (bucketTree == null) return;
        rootTree.put(
                currentBucketName,
                bucketTree.fitsInOneLeaf(MAX_INLINE_BUCKET_BYTES)
                        ? inlineBucketValue(bucketTree)
                        : referenceBucketValue(bucketTree));
        bucketTree = null;
    }

    private static byte[] referenceBucketValue(BucketTreeBuilder bucketTree) throws IOException {
        byte[] value = new byte[BUCKET_HEADER_BYTES];
        BoltFormat.u64(value, 0, bucketTree.finish());
        return value;
    }

    private static byte[] inlineBucketValue(BucketTreeBuilder bucketTree) {
        List<byte[]> keys = bucketTree.keys();
        List<byte[]> values = bucketTree.values();
        int bytes = BUCKET_HEADER_BYTES + (int) bucketTree.leafBytes();
        byte[] value = new byte[bytes];
        writeLeaf(value, BUCKET_HEADER_BYTES, 0, 0, keys, values, 0);
        return value;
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
        int elementOffset = offset + PAGE_HEADER_BYTES;
        int dataOffset = elementOffset + ELEMENT_BYTES * keys.size();
        for (int i = 0; i < keys.size(); i++, elementOffset += ELEMENT_BYTES) {
            byte[] key = keys.get(i);
            byte[] value = values.get(i);
            BoltFormat.u32(buffer, elementOffset, flags);
            BoltFormat.u32(buffer, elementOffset + 4, dataOffset - elementOffset);
            BoltFormat.u32(buffer, elementOffset + 8, key.length);
            BoltFormat.u32(buffer, elementOffset + 12, value.length);
            System.arraycopy(key, 0, buffer, dataOffset, key.length);
            System.arraycopy(value, 0, buffer, dataOffset + key.length, value.length);
            dataOffset += key.length + value.length;
        }
        return dataOffset;
    }
}
