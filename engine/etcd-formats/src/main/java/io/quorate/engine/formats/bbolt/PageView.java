package io.quorate.engine.formats.bbolt;

import static io.quorate.engine.formats.bbolt.BoltFormat.BRANCH;
import static io.quorate.engine.formats.bbolt.BoltFormat.BUCKET_LEAF_FLAG;
import static io.quorate.engine.formats.bbolt.BoltFormat.ELEMENT_BYTES;
import static io.quorate.engine.formats.bbolt.BoltFormat.LEAF;
import static io.quorate.engine.formats.bbolt.BoltFormat.PAGE_HEADER_BYTES;

import io.quorate.spi.storage.StorageException;

import java.util.Arrays;

/** A branch or leaf page in memory. All offsets in it are bounds-checked. */
final class PageView {
    private final byte[] bytes;
    private final int pageOffset;
    private final String location;
    private final int flags;
    private final int elementCount;

    /**
     * @param pageOffset the start of the page, which extends to the end of {@code bytes}
     * @param location describes the page in error messages
     * @throws StorageException.CorruptionException if the page has another type or is too small for
     *     its elements
     */
    PageView(byte[] bytes, int pageOffset, String location) {
        this.bytes = bytes;
        this.pageOffset = pageOffset;
        this.location = location;
        if (bytes.length - pageOffset < PAGE_HEADER_BYTES) throw corrupt("is truncated");
        this.flags = BoltFormat.u16(bytes, pageOffset + 8);
        this.elementCount = BoltFormat.u16(bytes, pageOffset + 10);
        if (flags != LEAF && flags != BRANCH) {
            throw corrupt(
                    "has flags 0x"
                            + Integer.toHexString(flags)
                            + " and is neither a branch nor a leaf");
        }
        if ((long) PAGE_HEADER_BYTES + (long) elementCount * ELEMENT_BYTES
                > bytes.length - pageOffset) {
            throw corrupt("is too small for its " + elementCount + " elements");
        }
        if (flags == BRANCH && elementCount == 0) throw corrupt("is a branch without children");
    }

    boolean isLeaf() {
        return flags == LEAF;
    }

    int elementCount() {
        return elementCount;
    }

    byte[] key(int i) {
        int element = elementOffset(i);
        long offset = keyOffset(element);
        return slice(element, offset, keyLength(element));
    }

    /** Returns the value of a leaf element. */
    byte[] value(int i) {
        int element = elementOffset(i);
        return slice(element, keyOffset(element) + keyLength(element), u32(element + 12));
    }

    /** Returns whether the value of a leaf element is a bucket. */
    boolean isBucket(int i) {
        return (u32(elementOffset(i)) & BUCKET_LEAF_FLAG) != 0;
    }

    /** Returns the ID of the page that a branch element refers to. */
    long childPageId(int i) {
        return BoltFormat.u64(bytes, elementOffset(i) + 8);
    }

    int compareKey(int i, byte[] key) {
        int element = elementOffset(i);
        long offset = keyOffset(element);
        long size = keyLength(element);
        checkBounds(element, offset, size);
        int start = element + (int) offset;
        return Arrays.compareUnsigned(bytes, start, start + (int) size, key, 0, key.length);
    }

    private int elementOffset(int i) {
        return pageOffset + PAGE_HEADER_BYTES + i * ELEMENT_BYTES;
    }

    private long keyOffset(int element) {
        return u32(isLeaf() ? element + 4 : element);
    }

    private long keyLength(int element) {
        return u32(isLeaf() ? element + 8 : element + 4);
    }

    private long u32(int offset) {
        return BoltFormat.u32(bytes, offset) & 0xFFFF_FFFFL;
    }

    private byte[] slice(int element, long offset, long size) {
        checkBounds(element, offset, size);
        int start = element + (int) offset;
        return Arrays.copyOfRange(bytes, start, start + (int) size);
    }

    private void checkBounds(int element, long offset, long size) {
        if (element + offset + size > bytes.length) {
            throw corrupt("has a key or value that extends past its end");
        }
    }

    StorageException.CorruptionException corrupt(String problem) {
        return BoltFile.corrupt(location + " " + problem);
    }
}
