package io.quorate.api.json;

import com.google.protobuf.UnsafeByteOperations;

import io.quorate.api.proto.memory.ParsedSize;

import org.jspecify.annotations.Nullable;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Transcodes one gateway JSON value to the protobuf wire format, with the rules and error messages
 * of Go's protojson. The input must be well-formed JSON, which {@link JsonValueScanner} has
 * verified.
 */
final class GatewayJsonParser {
    /** Enough for the digits of a 64-bit integer, also in exponent notation. */
    private static final int MAX_NUMBER_CHARS = 64;

    /** Error messages quote at most this much of a token. */
    private static final int MAX_QUOTED_BYTES = 4 << 10;

    private static final Pattern NUMBER =
            Pattern.compile("-?(0|[1-9][0-9]*)(\\.[0-9]+)?([eE][+-]?[0-9]{1,3})?");

    private final byte[] input;
    private final int inputStart;
    private final int inputEnd;
    private final ByteOutput output;
    private int position;

    /**
     * Creates a parser.
     *
     * @param inputStart the offset of the value's first byte, which must not be whitespace
     */
    GatewayJsonParser(byte[] input, int inputStart, int inputEnd) {
        this.input = input;
        this.inputStart = inputStart;
        this.inputEnd = inputEnd;
        this.position = inputStart;
        this.output = new ByteOutput(inputEnd - inputStart);
    }

    byte[] parse(MessageSchema schema) throws JsonException {
        parseMessage(schema, 0);
        return output.toByteArray();
    }

    private void parseMessage(MessageSchema schema, int depth) throws JsonException {
        if (depth > ParsedSize.MAX_DEPTH) {
            throw new JsonException(ParsedSize.TOO_DEEP);
        }
        if (input[position] != '{') {
            throw unexpectedToken();
        }
        long seenFields = 0;
        long seenOneofs = 0;
        position++;
        skipWhitespace();
        while (input[position] != '}') {
            int nameStart = position;
            MessageSchema.Field field = parseFieldName(schema);
            skipWhitespace();
            position++; // the colon
            skipWhitespace();
            if (field == null) {
                skipValue();
            } else if ((seenFields & field.fieldBit) != 0) {
                throw error(nameStart, "duplicate field " + tokenText(nameStart));
            } else if (input[position] == 'n') {
                skipValue(); // null means that the field is absent
            } else if (field.repeated) {
                parseRepeated(field, depth);
            } else if ((seenOneofs & field.oneofBit) != 0) {
                throw oneofAlreadySet(field, nameStart);
            } else {
                seenOneofs |= field.oneofBit;
                parseValue(field, depth);
            }
            seenFields |= field == null ? 0 : field.fieldBit;
            skipSeparator();
        }
        position++;
    }

    /** Parses a field name and returns the field, or null if it is unknown. */
    private MessageSchema.@Nullable Field parseFieldName(MessageSchema schema)
            throws JsonException {
        int end = position + 1;
        while (input[end] != '"' && input[end] != '\\' && input[end] > 0) {
            end++;
        }
        if (input[end] == '"') {
            MessageSchema.Field field = schema.field(input, position + 1, end);
            position = end + 1;
            return field;
        }
        byte[] name = parseString();
        return schema.field(name, 0, name.length);
    }

    private void parseRepeated(MessageSchema.Field field, int depth) throws JsonException {
        if (input[position] != '[') {
            throw unexpectedToken();
        }
        position++;
        skipWhitespace();
        while (input[position] != ']') {
            parseValue(field, depth);
            skipSeparator();
        }
        position++;
    }

    /**
     * Parses one value and writes it to the output. Default values are written too, because in a
     * oneof they determine which field is set.
     */
    private void parseValue(MessageSchema.Field field, int depth) throws JsonException {
        switch (field.kind) {
            case MESSAGE -> {
                output.putVarint(field.tag);
                int start = output.length();
                parseMessage(field.messageSchema(), depth + 1);
                output.insertLengthPrefix(start);
            }
            case STRING -> {
                if (input[position] != '"') {
                    throw invalidValue(field);
                }
                byte[] string = parseString();
                writeLengthDelimited(field, string, string.length);
            }
            case BYTES -> parseBytes(field);
            case ENUM -> parseEnum(field);
            case BOOL -> {
                byte first = input[position];
                if (first != 't' && first != 'f') {
                    throw invalidValue(field);
                }
                skipValue();
                writeVarint(field, first == 't' ? 1 : 0);
            }
            case INT32, UINT32, INT64, UINT64 -> writeVarint(field, parseInteger(field));
        }
    }

    /** Parses an enum name or number. An unknown name is ignored, like an unknown field. */
    private void parseEnum(MessageSchema.Field field) throws JsonException {
        if (input[position] == '"') {
            String name = new String(parseString(), StandardCharsets.UTF_8);
            field.enumNumber(name).ifPresent(number -> writeVarint(field, number));
        } else {
            writeVarint(field, parseInteger(field));
        }
    }

    private void writeVarint(MessageSchema.Field field, long value) {
        output.putVarint(field.tag);
        output.putVarint(value);
    }

    private void writeLengthDelimited(MessageSchema.Field field, byte[] bytes, int length) {
        output.putVarint(field.tag);
        output.putVarint(length);
        output.put(bytes, 0, length);
    }

    // ---- Base64

    /** Accepts the standard and the URL-safe alphabet, with or without padding. */
    private void parseBytes(MessageSchema.Field field) throws JsonException {
        int start = position;
        if (input[start] != '"') {
            throw invalidValue(field);
        }
        boolean urlSafe = false;
        int end = start + 1;
        for (; input[end] != '"'; end++) {
            if (input[end] <= 0 || input[end] == '\\') {
                parseEscapedBytes(field);
                return;
            }
            urlSafe |= input[end] == '-' || input[end] == '_';
        }
        parseBytes(field, ByteBuffer.wrap(input, start + 1, end - start - 1), urlSafe);
        position = end + 1;
    }

    /** Handles base64 with escapes. Some tools wrap long lines, and Go ignores the line breaks. */
    private void parseEscapedBytes(MessageSchema.Field field) throws JsonException {
        int start = position;
        String encoded =
                new String(parseString(), StandardCharsets.ISO_8859_1).replaceAll("[\r\n]", "");
        int end = position;
        position = start;
        parseBytes(
                field,
                ByteBuffer.wrap(encoded.getBytes(StandardCharsets.ISO_8859_1)),
                encoded.indexOf('-') >= 0 || encoded.indexOf('_') >= 0);
        position = end;
    }

    private void parseBytes(MessageSchema.Field field, ByteBuffer encoded, boolean urlSafe)
            throws JsonException {
        ByteBuffer bytes;
        try {
            bytes = (urlSafe ? Base64.getUrlDecoder() : Base64.getDecoder()).decode(encoded);
        } catch (IllegalArgumentException e) {
            throw invalidValue(field);
        }
        writeLengthDelimited(field, bytes.array(), bytes.limit());
    }

    // ---- Numbers

    /** Parses a number with an integral value, optionally quoted. */
    private long parseInteger(MessageSchema.Field field) throws JsonException {
        int start = position;
        int end = tokenEnd(start);
        boolean quoted = input[start] == '"';
        int digitsStart = quoted ? start + 1 : start;
        int digitsEnd = quoted ? end - 1 : end;
        long value = parseDigits(digitsStart, digitsEnd);
        if (value < 0 || value > Integer.MAX_VALUE && !field.kind.is64Bit()) {
            value =
                    parseNumber(digitsStart, digitsEnd)
                            .filter(field.kind::inRange)
                            .orElseThrow(() -> invalidValue(field))
                            .longValue();
        }
        position = end;
        return value;
    }

    /** Fast path for up to 18 decimal digits. Returns a negative value for any other input. */
    private long parseDigits(int start, int end) {
        if (start == end || end - start > 18 || input[start] == '0' && end - start > 1) {
            return -1;
        }
        long value = 0;
        for (int i = start; i < end; i++) {
            int digit = input[i] - '0';
            if (digit < 0 || digit > 9) {
                return -1;
            }
            value = 10 * value + digit;
        }
        return value;
    }

    private Optional<BigInteger> parseNumber(int start, int end) {
        if (end - start > MAX_NUMBER_CHARS) {
            return Optional.empty();
        }
        String number = new String(input, start, end - start, StandardCharsets.ISO_8859_1);
        if (!NUMBER.matcher(number).matches()) {
            return Optional.empty();
        }
        try {
            return Optional.of(new BigDecimal(number).toBigIntegerExact());
        } catch (ArithmeticException e) {
            return Optional.empty();
        }
    }

    // ---- Strings

    /** Decodes the string at the current position and advances past it. */
    private byte[] parseString() throws JsonException {
        int start = position;
        boolean plainAscii = true;
        int end = start + 1;
        for (; input[end] != '"'; end++) {
            plainAscii &= input[end] > 0;
            if (input[end] == '\\') {
                plainAscii = false;
                end++;
            }
        }
        byte[] stringBytes = Arrays.copyOfRange(input, start + 1, end);
        if (!plainAscii) {
            if (!UnsafeByteOperations.unsafeWrap(stringBytes).isValidUtf8()) {
                throw syntaxError(start, "invalid UTF-8 in string");
            }
            stringBytes = unescape(stringBytes, start);
        }
        position = end + 1;
        return stringBytes;
    }

    private byte[] unescape(byte[] stringBytes, int start) throws JsonException {
        ByteOutput out = new ByteOutput(stringBytes.length);
        for (int i = 0; i < stringBytes.length; i++) {
            if (stringBytes[i] != '\\') {
                out.put(stringBytes[i]);
                continue;
            }
            byte c = stringBytes[++i];
            switch (c) {
                case 'n' -> out.put('\n');
                case 'r' -> out.put('\r');
                case 't' -> out.put('\t');
                case 'b' -> out.put('\b');
                case 'f' -> out.put('\f');
                case 'u' -> {
                    char codeUnit = parseHexCodeUnit(stringBytes, i + 1);
                    i += 4;
                    if (!Character.isSurrogate(codeUnit)) {
                        out.put(String.valueOf(codeUnit).getBytes(StandardCharsets.UTF_8));
                        continue;
                    }
                    boolean escapeFollows =
                            i + 6 < stringBytes.length
                                    && stringBytes[i + 1] == '\\'
                                    && stringBytes[i + 2] == 'u';
                    char lowSurrogate = escapeFollows ? parseHexCodeUnit(stringBytes, i + 3) : 0;
                    if (!Character.isSurrogatePair(codeUnit, lowSurrogate)) {
                        throw syntaxError(start, "invalid escape code in string");
                    }
                    i += 6;
                    String pair = String.valueOf(new char[] {codeUnit, lowSurrogate});
                    out.put(pair.getBytes(StandardCharsets.UTF_8));
                }
                default -> out.put(c);
            }
        }
        return out.toByteArray();
    }

    private static char parseHexCodeUnit(byte[] stringBytes, int offset) {
        int value = 0;
        for (int i = offset; i < offset + 4; i++) {
            value = value << 4 | Character.digit(stringBytes[i], 16);
        }
        return (char) value;
    }

    // ---- Whitespace and ignored values

    private void skipWhitespace() {
        while (input[position] == ' '
                || input[position] == '\n'
                || input[position] == '\r'
                || input[position] == '\t') {
            position++;
        }
    }

    /** Advances to the next element or to the closing bracket. */
    private void skipSeparator() {
        skipWhitespace();
        if (input[position] == ',') {
            position++;
            skipWhitespace();
        }
    }

    /** Skips a value. Strings are still validated, as in protojson. */
    private void skipValue() throws JsonException {
        int depth = 0;
        do {
            switch (input[position]) {
                case '"' -> parseString();
                case '{', '[' -> {
                    depth++;
                    position++;
                }
                case '}', ']' -> {
                    depth--;
                    position++;
                }
                case ',', ':', ' ', '\n', '\r', '\t' -> position++;
                default -> position = tokenEnd(position);
            }
        } while (depth > 0);
    }

    // ---- Errors

    /** Returns the end offset of the string, number or literal that begins at {@code start}. */
    private int tokenEnd(int start) {
        int end = start;
        if (input[end] == '"') {
            for (end++; input[end] != '"'; end++) {
                if (input[end] == '\\') {
                    end++;
                }
            }
            return end + 1;
        }
        while (end < inputEnd && ",:]} \n\r\t".indexOf(input[end]) < 0) {
            end++;
        }
        return end;
    }

    /** Returns a token as protojson quotes it: only the opening bracket of an object or array. */
    private String tokenText(int start) {
        boolean bracket = input[start] == '{' || input[start] == '[';
        int end = bracket ? start + 1 : tokenEnd(start);
        int length = Math.min(end - start, MAX_QUOTED_BYTES);
        return new String(input, start, length, StandardCharsets.UTF_8)
                + (start + length < end ? "..." : "");
    }

    private JsonException unexpectedToken() {
        return syntaxError(position, "unexpected token " + tokenText(position));
    }

    /** Returns the error for a value that is invalid for the field's type. */
    private JsonException invalidValue(MessageSchema.Field field) {
        return error(
                position,
                "invalid value for "
                        + field.kind.name().toLowerCase(Locale.ROOT)
                        + " field "
                        + field.camelCaseName
                        + ": "
                        + tokenText(position));
    }

    private JsonException oneofAlreadySet(MessageSchema.Field field, int nameStart) {
        return error(
                nameStart,
                "error parsing "
                        + tokenText(nameStart)
                        + ", oneof "
                        + field.oneofName
                        + " is already set");
    }

    private JsonException syntaxError(int offset, String detail) {
        return new JsonException("proto: syntax error " + formatPosition(offset) + ": " + detail);
    }

    private JsonException error(int offset, String detail) {
        return new JsonException("proto: " + formatPosition(offset) + ": " + detail);
    }

    private String formatPosition(int offset) {
        int line = 1;
        int column = 1;
        for (int i = inputStart; i < offset; i++) {
            if (input[i] == '\n') {
                line++;
                column = 1;
            } else if ((input[i] & 0xc0) != 0x80) {
                column++;
            }
        }
        return "(line " + line + ":" + column + ")";
    }
}
