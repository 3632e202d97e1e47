package io.quorate.api.http.server.http1;

import io.grpc.Attributes;
import io.quorate.api.http.HttpRequest;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * The head of a request of HTTP/1 (RFC 9112), read strictly: what two readers might understand in
 * two ways is refused, so that nobody hides a request in the body of another.
 *
 * @param request what is asked for
 * @param http10 whether the client speaks HTTP/1.0
 * @param bodyBytes length of the body, or {@link #CHUNKED}
 * @param closeConnection whether the client wants the connection closed after the answer
 */
record RequestHead(HttpRequest request, boolean http10, long bodyBytes, boolean closeConnection) {
    /** The body tells by itself where it ends. */
    static final long CHUNKED = -1;

    /** Whether the client sends its body when it is told to go on, and not before. */
    boolean expectsContinue() {
        return bodyBytes != 0 && request.header("expect").equalsIgnoreCase("100-continue");
    }

    /**
     * Where the head ends that begins there, behind its empty line; negative when that has not come
     * yet.
     */
    static int findEnd(byte[] bytes, int from, int to) {
        for (int i = from + 3; i < to; i++) {
            if (bytes[i] == '\n'
                    && bytes[i - 1] == '\r'
                    && bytes[i - 2] == '\n'
                    && bytes[i - 3] == '\r') {
                return i + 1;
            }
        }
        return -1;
    }

    /**
     * Reads a whole head.
     *
     * @param attributes of the connection
     * @throws BadRequestException for one that is malformed, or asks for what we have not
     */
    static RequestHead parse(byte[] bytes, int from, int to, Attributes attributes)
            throws BadRequestException {
        return new Parser(bytes, from, to).parse(attributes);
    }

    private static final class Parser {
        private static final int MAX_LENGTH_DIGITS = 18;

        /** Each character of a token in lower case; 0 for those that no token has. */
        private static final byte[] TOKEN = new byte[256];

        static {
            for (char c : "!#$%&'*+-.^_`|~0123456789".toCharArray()) TOKEN[c] = (byte) c;
            for (char c = 'a'; c <= 'z'; c++) TOKEN[c] = (byte) c;
            for (char c = 'A'; c <= 'Z'; c++) TOKEN[c] = (byte) (c + 'a' - 'A');
        }

        private final byte[] bytes;
        private final int end;
        private int position;

        private final List<String> fields = new ArrayList<>(16);
        private String contentLength = "";
        private String transferEncoding = "";
        private String connection = "";
        private int hostCount;

        Parser(byte[] bytes, int from, int to) {
            this.bytes = bytes;
            this.position = from;
            this.end = to - 2; // the empty line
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
            if (hostCount != 1 && !(http10 && hostCount == 0)) {
                throw new BadRequestException(400);
            }
            // HTTP/1.0 has no transfer codings (RFC 9112 §6.1).
            if (http10 && !transferEncoding.isEmpty()) throw new BadRequestException(400);
            HttpRequest request = new HttpRequest(method, target, fields, attributes);
            boolean closeConnection =
                    http10
                            ? !containsToken(connection, "keep-alive")
                            : containsToken(connection, "close");
            return new RequestHead(request, http10, bodyBytes(), closeConnection);
        }

        /** The visible characters before the one that ends them. */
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
            recordField(name, value);
        }

        /** In lower case, up to its colon. */
        private String readFieldName() throws BadRequestException {
            int start = position;
            while (TOKEN[bytes[position] & 0xff] != 0) {
                position++;
            }
            if (position == start || bytes[position] != ':') {
                throw new BadRequestException(400);
            }
            byte[] name = new byte[position - start];
            for (int i = 0; i < name.length; i++) {
                name[i] = TOKEN[bytes[start + i] & 0xff];
            }
            position++;
            return new String(name, StandardCharsets.ISO_8859_1);
        }

        /** Without the blanks around it, up to the end of its line. */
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

        private void recordField(String name, String value) throws BadRequestException {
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
                case "connection" -> connection += "," + value;
                case "host" -> hostCount++;
                default -> {
                    // Not the connection's business.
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
                if (TOKEN[text.charAt(i)] == 0) {
                    return false;
                }
            }
            return !text.isEmpty();
        }
    }
}
