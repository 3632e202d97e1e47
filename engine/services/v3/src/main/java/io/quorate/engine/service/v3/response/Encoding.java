package io.quorate.engine.service.v3.response;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.UnsafeByteOperations;

import io.quorate.engine.state.mvcc.RangeScan;
import io.quorate.engine.state.schema.KeyValueCodec;

import java.util.ArrayList;
import java.util.List;

/**
 * The wire format of a protobuf message, as a sequence of literal bytes and ranges that have yet to
 * be read. Fields are added in the order of their numbers, which must be 1 to 15. Not thread-safe.
 */
final class Encoding {
    private final List<Part> parts = new ArrayList<>(3);
    private long size;

    /** Appends the fields that are set in a message. */
    Encoding add(MessageLite fields) {
        return add(fields.toByteString());
    }

    Encoding add(ByteString bytes) {
        if (!bytes.isEmpty()) addPart(new Literal(bytes));
        size += bytes.size();
        return this;
    }

    /** Appends a range as a repeated field with the given total size. */
    Encoding addRange(int fieldNumber, RangeScan scan, long encodedBytes) {
        if (encodedBytes > 0) addPart(new Range(fieldNumber, scan, encodedBytes));
        size += encodedBytes;
        return this;
    }

    /** Appends a nested message. */
    Encoding addMessage(int fieldNumber, Encoding message) {
        add(UnsafeByteOperations.unsafeWrap(KeyValueCodec.fieldHeader(fieldNumber, message.size)));
        message.parts.forEach(this::addPart);
        size += message.size;
        return this;
    }

    private void addPart(Part part) {
        if (part instanceof Literal(ByteString next)
                && !parts.isEmpty()
                && parts.getLast() instanceof Literal(ByteString previous)) {
            parts.set(parts.size() - 1, new Literal(previous.concat(next)));
        } else {
            parts.add(part);
        }
    }

    List<Part> parts() {
        return parts;
    }

    long size() {
        return size;
    }

    sealed interface Part {
        long size();
    }

    record Literal(ByteString bytes) implements Part {
        @Override
        public long size() {
            return bytes.size();
        }
    }

    record Range(int fieldNumber, RangeScan scan, long size) implements Part {}
}
