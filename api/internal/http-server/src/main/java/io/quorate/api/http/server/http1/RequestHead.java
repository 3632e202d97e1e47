package io.quorate.api.http.server.http1;

import io.grpc.Attributes;
import io.quorate.api.http.HttpRequest;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The head of an HTTP/1 request (RFC 9112). Parsing is strict: to prevent request smuggling,
 * anything that two parsers might interpret differently is rejected.
 *
 * @param request the method, target and headers
 * @param http10 whether the request uses HTTP/1.0
 * @param bodyBytes the content length, or {@link #CHUNKED}
 * @param closeConnection whether the client asks to close the connection after the response
 */
record RequestHead(HttpRequest request, boolean http10, long bodyBytes, boolean closeConnection) {
    /** The value of {@link #bodyBytes} for chunked transfer coding. */
    static final long CHUNKED = -1;

    /** Returns whether the client waits for {@code 100 Continue} before it sends the body. */
    boolean expectsContinue() {
        return bodyBytes != 0 && request.header("expect").equalsIgnoreCase("100-continue");
    }

    /**
     * Returns the offset after the empty line that ends a head, or -1 if the range contains none.
     */
    static int findEnd(byte[] bytes, int from, int to) {
        for (int i = from + 1; i < to; i++) {
            if (bytes[i] != '\n') continue;
            int lineStart = bytes[i - 1] == '\r' ? i - 1 : i;
            if (lineStart > from && bytes[lineStart - 1] == '\n') return i + 1;
        }
        return -1;
    }

    /**
     * Copies a head, and turns each bare LF into CRLF. Like Go, the server accepts LF as a line
     * terminator in a head (RFC 9112 §2.2).
     */
    static byte[] withCrlf(byte[] bytes, int from, int to) {
        byte[] copy = new byte[to - from + lineCount(bytes, from, to)];
        int length = 0;
        for (int i = from; i < to; i++) {
            if (bytes[i] == '\n' && bytes[i - 1] != '\r') copy[length++] = '\r';
            copy[length++] = bytes[i];
        }
        return Arrays.copyOf(copy, length);
    }

    /** Returns the number of line terminators in a range. */
    static int lineCount(byte[] bytes, int from, int to) {
        int count = 0;
        for (int i = from; i < to; i++) {
            if (bytes[i] == '\n') count++;
        }
        return count;
    }

    /**
     * Parses a complete request head whose lines end in CRLF.
     *
     * @param attributes the connection attributes
     * @throws BadRequestException if the head is malformed or requires an unsupported feature
     */
    static RequestHead parse(byte[] bytes, int from, int to, Attributes attributes)
            throws BadRequestException {
        return new Parser(bytes, from, to).parse(attributes);
    }

    private static final class Parser {
        private static final int MAX_LENGTH_DIGITS = 18;

        /** Maps each token character to lower case, and all other bytes to 0. */
        private static final byte[] LOWER_CASE_TOKEN_CHARS = new byte[256];

        static {
            for (char c : "!#$%&'*+-.^_`|~0123456789".toCharArray()) {
                LOWER_CASE_TOKEN_CHARS[c] = (byte) c;
            }
            for (char c = 'a'; c <= 'z'; c++) LOWER_CASE_TOKEN_CHARS[c] = (byte) c;
            for (char c = 'A'; c <= 'Z'; c++) LOWER_CASE_TOKEN_CHARS[c] = (byte) (c + 'a' - 'A');
        }

        private final byte[] bytes;
        private final int end;
        private int position;

        private final List<String> fields = new ArrayList<>(16);
        private String contentLength = "";
        private String transferEncoding = "";
        private String connectionOptions = "";
        private int hostHeaderCount;

        Parser(byte[] bytes, int from, int to) {
            this.bytes = bytes;
            this.position = from;
            this.end = to - 2; // excludes the final empty line
        }

        RequestHead parse(Attributes attributes) throws BadRequestException {
            String method = readUntil(' ');
            String target = readUntil(' ');
            String version = readUntil('\r');
            if (!isToken(method) || target.isEmpty() || bytes[position++] != '\n') {
                throw new BadRequestException(400);
            }
            boolean http10 = version.equals("HTTP/1.0");
            if (!http10 && !version.equals("HTTP/1.1")) {
                throw new BadRequestException(version.startsWith("HTTP/") ? 505 : 400);
            }
            while (position < end) {
                readField();
            }
            if (hostHeaderCount != 1 && !(http10 && hostHeaderCount == 0)) {
                throw new BadRequestException(400);
            }
            // HTTP/1.0 has no transfer codings (RFC 9112 §6.1).
            if (http10 && !transferEncoding.isEmpty()) throw new BadRequestException(400);
            HttpRequest request = new HttpRequest(method, target, fields, attributes);
            boolean closeConnection =
                    http10
                            ? !containsToken(connectionOptions, "keep-alive")
                            : containsToken(connectionOptions, "close");
            return new RequestHead(request, http10, bodyBytes(), closeConnection);
        }

        /** Reads visible characters up to the terminator, and consumes the terminator. */
        private String readUntil(char terminator) throws BadRequestException {
            int start = position;
            while (bytes[position] != terminator) {
                if (bytes[position] >= 0 && bytes[position] <= ' ' || bytes[position] == 0x7f) {
                    throw new BadRequestException(400);
                }
                position++;
            }
            return new String(bytes, start, position++ - start, StandardCharsets.ISO_8859_1);
        }

        private void readField() throws BadRequestException {
            String name = readFieldName();
            String value = readFieldValue();
            fields.add(name);
            fields.add(value);
            recordFramingField(name, value);
        }

        /** Reads a field name and its colon, and returns the name in lower case. */
        private String readFieldName() throws BadRequestException {
            int start = position;
            while (LOWER_CASE_TOKEN_CHARS[bytes[position] & 0xff] != 0) {
                position++;
            }
            if (position == start || bytes[position] != ':') {
                throw new BadRequestException(400);
            }
            byte[] name = new byte[position - start];
            for (int i = 0; i < name.length; i++) {
                name[i] = LOWER_CASE_TOKEN_CHARS[bytes[start + i] & 0xff];
            }
            position++;
            return new String(name, StandardCharsets.ISO_8859_1);
        }

        /** Reads the rest of a field line, and returns it without surrounding whitespace. */
        private String readFieldValue() throws BadRequestException {
            while (isBlank(bytes[position])) {
                position++;
            }
            int start = position;
            int valueEnd = position;
            for (; bytes[position] != '\r'; position++) {
                byte c = bytes[position];
                if (isBlank(c)) {
                    continue;
                }
                if (c >= 0 && c < ' ' || c == 0x7f) {
                    throw new BadRequestException(400);
                }
                valueEnd = position + 1;
            }
            if (bytes[position + 1] != '\n') {
                throw new BadRequestException(400);
            }
            position += 2;
            return new String(bytes, start, valueEnd - start, StandardCharsets.ISO_8859_1);
        }

        private static boolean isBlank(byte c) {
            return c == ' ' || c == '\t';
        }

        private void recordFramingField(String name, String value) throws BadRequestException {
            switch (name) {
                case "content-length" -> {
                    if (value.isEmpty()
                            || !contentLength.isEmpty() && !contentLength.equals(value)) {
                        throw new BadRequestException(400);
                    }
                    contentLength = value;
                }
                case "transfer-encoding" -> {
                    if (value.isEmpty() || !transferEncoding.isEmpty()) {
                        throw new BadRequestException(501);
                    }
                    transferEncoding = value;
                }
                case "connection" -> connectionOptions += "," + value;
                case "host" -> hostHeaderCount++;
                default -> {
                    // Irrelevant to framing and connection management.
                }
            }
        }

        private long bodyBytes() throws BadRequestException {
            if (!transferEncoding.isEmpty()) {
                if (!contentLength.isEmpty()) {
                    throw new BadRequestException(400);
                }
                if (!transferEncoding.equalsIgnoreCase("chunked")) {
                    throw new BadRequestException(501);
                }
                return CHUNKED;
            }
            if (contentLength.isEmpty()) {
                return 0;
            }
            if (contentLength.length() > MAX_LENGTH_DIGITS || !isDigits(contentLength)) {
                throw new BadRequestException(400);
            }
            return Long.parseLong(contentLength);
        }

        private static boolean isDigits(String text) {
            for (int i = 0; i < text.length(); i++) {
                if (text.charAt(i) < '0' || text.charAt(i) > '9') return false;
            }
            return true;
        }

        private static boolean containsToken(String values, String token) {
            if (values.isEmpty()) {
                return false;
            }
            for (String value : values.split(",")) {
                if (value.strip().equalsIgnoreCase(token)) {
                    return true;
                }
            }
            return false;
        }

        private static boolean isToken(String text) {
            for (int i = 0; i < text.length(); i++) {
                if (LOWER_CASE_TOKEN_CHARS[text.charAt(i)] == 0) {
                    return false;
                }
            }
            return !text.isEmpty();
        }
    }
}
