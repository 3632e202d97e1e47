package io.quorate.engine.state.schema;

import java.nio.ByteBuffer;

/**
 * Copies encoded protobuf fields into pages, where a field may span any number of pages. It
 * remembers only an offset, so the caller may discard a field between pages. Not thread-safe.
 */
public final class FieldCopier {
    /** The bytes of the current field that earlier calls have copied. */
    private int copiedBytes;

    /**
     * Copies as much of the current field as fits.
     *
     * @param pieces the field is their concatenation; the same until this returns true
     * @return whether the field is complete, so that the next call starts another
     */
    public boolean copy(ByteBuffer page, byte[]... pieces) {
        int offset = 0;
        for (byte[] piece : pieces) {
            int from = Math.min(copiedBytes - offset, piece.length);
            int length = Math.min(piece.length - from, page.remaining());
            page.put(piece, from, length);
            copiedBytes += length;
            if (from + length < piece.length) return false;
            offset += piece.length;
        }
        copiedBytes = 0;
        return true;
    }
}
