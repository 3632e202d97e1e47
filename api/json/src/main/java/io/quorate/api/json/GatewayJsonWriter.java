package io.quorate.api.json;

import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.Optional;

/**
 * Transcodes one serialized message to gateway JSON. The input must be in the order that protobuf's
 * own serializers produce: fields by number, with the elements of a repeated field adjacent.
 */
final class GatewayJsonWriter {
    private static final byte[] TRUE = {'t', 'r', 'u', 'e'};
    private static final byte[] FALSE = {'f', 'a', 'l', 's', 'e'};
    private static final String HEX_DIGITS = "0123456789abcdef";
    private static final int WIRE_TYPE_BITS = 3;
    private static final int LENGTH_DELIMITED = 2;

    private final byte[] input;
    private final ByteOutput json;
    private int position;

    GatewayJsonWriter(byte[] input, ByteOutput json) {
        this.input = input;
        this.json = json;
    }

    /** Writes the entire message as a JSON object. */
    void write(MessageSchema schema) {
        writeMessage(schema, input.length);
    }

    private void writeMessage(MessageSchema schema, int end) {
        json.put('{');
        boolean first = true;
        while (position < end) {
            int tag = (int) readVarint();
            MessageSchema.Field field = schema.field(tag >>> WIRE_TYPE_BITS);
            if (field == null) {
                skipField(tag);
                continue;
            }
            if (!first) {
                json.put(',');
            }
            first = false;
            json.put(field.jsonKeyPrefix);
            if (field.repeated) {
                writeRepeated(field, tag, end);
            } else {
                writeValue(field);
            }
        }
        json.put('}');
    }

    /** Handles both encodings of a repeated field: one tag per element, or packed. */
    private void writeRepeated(MessageSchema.Field field, int tag, int end) {
        json.put('[');
        if (tag == field.tag) {
            writeValue(field);
            while (position < end && input[position] == (byte) tag) {
                position++;
                json.put(',');
                writeValue(field);
            }
        } else {
            int packedLength = (int) readVarint();
            int packedEnd = position + packedLength;
            while (position < packedEnd) {
                writeValue(field);
                if (position < packedEnd) {
                    json.put(',');
                }
            }
        }
        json.put(']');
    }

    private void writeValue(MessageSchema.Field field) {
        long valueOrLength = readVarint();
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
            case STRING -> writeString(position + (int) valueOrLength);
            case BYTES -> {
                json.put('"');
                ByteBuffer bytes = ByteBuffer.wrap(input, position, (int) valueOrLength);
                ByteBuffer encoded = Base64.getEncoder().encode(bytes);
                json.put(encoded.array(), 0, encoded.limit());
                json.put('"');
                position += (int) valueOrLength;
            }
            case MESSAGE -> writeMessage(field.messageSchema(), position + (int) valueOrLength);
        }
    }

    private void writeString(int end) {
        json.put('"');
        int from = position;
        for (; position < end; position++) {
            byte c = input[position];
            if (c == '"' || c == '\\' || c >= 0 && c < ' ') {
                json.put(input, from, position);
                writeEscape(c);
                from = position + 1;
            }
        }
        json.put(input, from, end);
        json.put('"');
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

    private long readVarint() {
        byte first = input[position++];
        if (first >= 0) {
            return first;
        }
        long value = first & 0x7f;
        for (int shift = 7; ; shift += 7) {
            byte next = input[position++];
            value |= (long) (next & 0x7f) << shift;
            if (next >= 0) {
                return value;
            }
        }
    }

    /** Skips an unknown field. The API uses only the varint and length-delimited wire types. */
    private void skipField(int tag) {
        long valueOrLength = readVarint();
        if ((tag & 7) == LENGTH_DELIMITED) {
            position += (int) valueOrLength;
        }
    }
}
