package io.quorate.api.json;

import com.google.protobuf.CodedInputStream;

import org.jspecify.annotations.Nullable;

import java.io.EOFException;
import java.io.IOException;
import java.util.Base64;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Transcodes one serialized message to gateway JSON. The input must be in the order that protobuf's
 * own serializers produce: fields by number, with the elements of a repeated field adjacent.
 */
final class GatewayJsonWriter {
    private static final byte[] TRUE = {'t', 'r', 'u', 'e'};
    private static final byte[] FALSE = {'f', 'a', 'l', 's', 'e'};
    private static final String HEX_DIGITS = "0123456789abcdef";
    private static final int WIRE_TYPE_BITS = 3;

    /** Long fields are read in slices of this size. A multiple of 3, so base64 needs no padding. */
    private static final int SLICE_BYTES = 3 << 10;

    /** The JSON of a slice of bytes, with room for the adjacent field names. */
    static final int MAX_SLICE_JSON_BYTES = 2 * SLICE_BYTES;

    private final CodedInputStream input;
    private final ByteOutput json;
    private final @Nullable Consumer<byte[]> chunks;

    /**
     * Creates a writer.
     *
     * @param chunks receives the content of {@code json} whenever it fills a chunk; null to
     *     accumulate all output
     */
    GatewayJsonWriter(CodedInputStream input, ByteOutput json, @Nullable Consumer<byte[]> chunks) {
        this.input = input;
        this.json = json;
        this.chunks = chunks;
    }

    /** Writes the input, up to its current limit, as a JSON object. */
    void write(MessageSchema schema) throws IOException {
        json.put('{');
        boolean first = true;
        for (int tag = input.readTag(); tag != 0; ) {
            MessageSchema.Field field = schema.field(tag >>> WIRE_TYPE_BITS);
            if (field == null) {
                input.skipField(tag);
                tag = input.readTag();
                continue;
            }
            if (!first) {
                json.put(',');
            }
            first = false;
            json.put(field.jsonKeyPrefix);
            if (field.repeated) {
                tag = writeRepeated(field, tag);
            } else {
                writeValue(field);
                tag = input.readTag();
            }
        }
        if (input.getBytesUntilLimit() > 0) throw new EOFException("truncated protobuf message");
        json.put('}');
    }

    /**
     * Handles both encodings of a repeated field: one tag per element, or packed.
     *
     * @return the tag that follows the field
     */
    private int writeRepeated(MessageSchema.Field field, int tag) throws IOException {
        json.put('[');
        int nextTag;
        if (tag == field.tag) {
            writeValue(field);
            while ((nextTag = input.readTag()) == tag) {
                json.put(',');
                writeValue(field);
            }
        } else {
            int outerLimit = input.pushLimit(input.readRawVarint32());
            while (!input.isAtEnd()) {
                writeValue(field);
                if (!input.isAtEnd()) {
                    json.put(',');
                }
            }
            input.popLimit(outerLimit);
            nextTag = input.readTag();
        }
        json.put(']');
        return nextTag;
    }

    private void writeValue(MessageSchema.Field field) throws IOException {
        emitFullChunk();
        long valueOrLength = input.readRawVarint64();
        switch (field.kind) {
            case INT32 -> json.putDecimal(valueOrLength);
            case UINT32 -> json.putUnsignedDecimal(valueOrLength);
            case INT64 -> {
                json.put('"');
                json.putDecimal(valueOrLength);
                json.put('"');
            }
            case UINT64 -> {
                json.put('"');
                json.putUnsignedDecimal(valueOrLength);
                json.put('"');
            }
            case BOOL -> json.put(valueOrLength == 0 ? FALSE : TRUE);
            case ENUM -> {
                Optional<byte[]> name = field.quotedEnumName((int) valueOrLength);
                if (name.isPresent()) {
                    json.put(name.get());
                } else {
                    json.putDecimal(valueOrLength);
                }
            }
            case STRING, BYTES -> writeQuoted(field.kind, (int) valueOrLength);
            case MESSAGE -> {
                int outerLimit = input.pushLimit((int) valueOrLength);
                write(field.messageSchema());
                input.popLimit(outerLimit);
            }
        }
    }

    private void writeQuoted(MessageSchema.Kind kind, int length) throws IOException {
        json.put('"');
        for (int remaining = length; remaining > 0; remaining -= SLICE_BYTES) {
            byte[] slice = input.readRawBytes(Math.min(remaining, SLICE_BYTES));
            if (kind == MessageSchema.Kind.BYTES) {
                json.put(Base64.getEncoder().encode(slice));
            } else {
                writeEscaped(slice);
            }
            emitFullChunk();
        }
        json.put('"');
    }

    private void emitFullChunk() {
        if (chunks != null && json.length() >= GatewayJson.CHUNK_BYTES) chunks.accept(json.take());
    }

    private void writeEscaped(byte[] utf8) {
        for (byte c : utf8) {
            if (c == '"' || c == '\\' || c >= 0 && c < ' ') {
                writeEscape(c);
            } else {
                json.put(c);
            }
        }
    }

    private void writeEscape(byte c) {
        json.put('\\');
        switch (c) {
            case '"', '\\' -> json.put(c);
            case '\n' -> json.put('n');
            case '\r' -> json.put('r');
            case '\t' -> json.put('t');
            case '\b' -> json.put('b');
            case '\f' -> json.put('f');
            default -> {
                json.put('u');
                json.put('0');
                json.put('0');
                json.put(HEX_DIGITS.charAt(c >> 4));
                json.put(HEX_DIGITS.charAt(c & 15));
            }
        }
    }
}
