package io.quorate.engine.state.model;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;

/**
 * Converts keys and values between {@link ByteString} and {@code byte[]} without copying. This is
 * safe because neither protobuf nor the state machine modifies an array once it is shared.
 */
public final class ZeroCopyBytes {
    private static final byte[] EMPTY = {};

    private ZeroCopyBytes() {}

    /**
     * Returns the backing array of a field, or a copy if the field does not span exactly one array.
     */
    public static byte[] of(ByteString field) {
        if (field.isEmpty()) {
            return EMPTY;
        }
        ArrayCapture capture = new ArrayCapture(field.size());
        try {
            UnsafeByteOperations.unsafeWriteTo(field, capture);
        } catch (IOException e) {
            throw new UncheckedIOException(e); // ArrayCapture performs no I/O
        }
        return capture.array != null ? capture.array : field.toByteArray();
    }

    public static ByteString of(byte[] bytes) {
        return bytes.length == 0 ? ByteString.EMPTY : UnsafeByteOperations.unsafeWrap(bytes);
    }

    /** Captures the backing array if it contains exactly the field's bytes. */
    private static final class ArrayCapture extends ByteOutput {
        private final int size;
        private byte @Nullable [] array;

        ArrayCapture(int size) {
            this.size = size;
        }

        @Override
        public void writeLazy(byte[] value, int offset, int length) {
            if (offset == 0 && length == size && value.length == size) {
                array = value;
            }
        }

        @Override
        public void write(byte value) {}

        @Override
        public void write(byte[] value, int offset, int length) {}

        @Override
        public void write(ByteBuffer value) {}

        @Override
        public void writeLazy(ByteBuffer value) {}
    }
}
