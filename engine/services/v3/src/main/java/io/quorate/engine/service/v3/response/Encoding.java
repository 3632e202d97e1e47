package io.quorate.engine.service.v3.response;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;

import io.quorate.engine.state.model.ZeroCopyBytes;
import io.quorate.engine.state.schema.KeyValueCodec;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The wire format of a protobuf message, as a sequence of parts whose sizes are known, but which
 * may have yet to be read. Fields are added in the order of their numbers, which must be 1 to 15.
 * Not thread-safe.
 */
public final class Encoding {
    /** Consecutive fields of a message, which are read in pages. Not thread-safe. */
    public interface Part {
        /** Returns the encoded size in bytes. */
        long size();

        /** Returns whether the content is in memory, so that reading does not block. */
        boolean isResident();

        /**
         * Fills a page with the next bytes.
         *
         * @param offset the number of bytes that have been read
         * @param page no larger than the rest of the part
         */
        void read(int offset, ByteBuffer page);

        /** Returns whether {@link #rewind} is supported. */
        default boolean canRewind() {
            return false;
        }

        /** Lets a part that has been read to its end be read again, with the same result. */
        default void rewind() {}

        /** Releases what the part holds between pages. Idempotent. */
        default void close() {}
    }

    private record Literal(ByteString bytes) implements Part {
        @Override
        public long size() {
            return bytes.size();
        }

        @Override
        public boolean isResident() {
            return true;
        }

        @Override
        public boolean canRewind() {
            return true;
        }

        @Override
        public void read(int offset, ByteBuffer page) {
            bytes.substring(offset, offset + page.remaining()).copyTo(page);
        }
    }

    private final List<Part> parts = new ArrayList<>(4);
    private long size;
    private boolean resident = true;

    /** Appends the fields that are set in a message. */
    public Encoding add(MessageLite fields) {
        return add(fields.toByteString());
    }

    /** Appends a part. */
    public Encoding add(Part part) {
        if (part.size() == 0) return this;
        parts.add(part);
        size += part.size();
        resident &= part.isResident();
        return this;
    }

    Encoding add(ByteString bytes) {
        return add(new Literal(bytes));
    }

    /** Appends a length-delimited field. */
    Encoding addField(int fieldNumber, byte[] content) {
        return addHeader(fieldNumber, content.length).add(ZeroCopyBytes.of(content));
    }

    /** Appends a nested message. */
    Encoding addMessage(int fieldNumber, Encoding message) {
        addHeader(fieldNumber, message.size);
        message.parts.forEach(this::add);
        return this;
    }

    private Encoding addHeader(int fieldNumber, long length) {
        return add(ZeroCopyBytes.of(KeyValueCodec.fieldHeader(fieldNumber, length)));
    }

    List<Part> parts() {
        return parts;
    }

    long size() {
        return size;
    }

    boolean isResident() {
        return resident;
    }
}
