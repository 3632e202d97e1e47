package io.quorate.engine.service.v3.convert;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;

/**
 * Keys and values between protobuf and the state, shared instead of copied. Sound because neither
 * side ever writes into an array that it has handed over or was given.
 */
public final class ZeroCopyBytes {
    private static final byte[] NONE = {};

    private ZeroCopyBytes() {}

    /** The array behind a parsed field; a copy when the field is not all of one array. */
    public static byte[] of(ByteString field) {
        if (field.isEmpty()) {
            return NONE;
        }
        ArrayCapture capture = new ArrayCapture(field.size());
        try {
            UnsafeByteOperations.unsafeWriteTo(field, capture);
        } catch (IOException e) {
            throw new UncheckedIOException(e); // Whole does no I/O
        }
        return capture.array != null ? capture.array : field.toByteArray();
    }

    public static ByteString of(byte[] bytes) {
        return bytes.length == 0 ? ByteString.EMPTY : UnsafeByteOperations.unsafeWrap(bytes);
    }

    /** Keeps the array that it is offered when that array holds the field and nothing else. */
    private static final class ArrayCapture extends ByteOutput {
        private final int size;
        private byte[] array;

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
