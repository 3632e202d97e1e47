package io.quorate.api.listener;

import io.grpc.Attributes;
import io.quorate.api.grpc.HttpRequest;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * The head of a request of HTTP/1 (RFC 9112), read strictly: what two readers might understand in
 * two ways is refused, so that nobody hides a request in the body of another.
 *
 * @param request what is asked for
 * @param old whether the client speaks HTTP/1.0
 * @param bodyBytes length of the body, or {@link #CHUNKED}
 * @param last whether the client wants the connection closed after the answer
 */
record HttpHead(HttpRequest request, boolean old, long bodyBytes, boolean last) {
    /** The body tells by itself where it ends. */
    static final long CHUNKED = -1;

    /** Whether the client sends its body when it is told to go on, and not before. */
    boolean isAsking() {
        return bodyBytes != 0 && request.header("expect").equalsIgnoreCase("100-continue");
    }

    /**
     * Where the head ends that begins there, behind its empty line; negative when that has not come
     * yet.
     */
    static int end(byte[] bytes, int from, int to) {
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
     * @throws BadRequest for one that is malformed, or asks for what we have not
     */
    static HttpHead parse(byte[] bytes, int from, int to, Attributes attributes) throws BadRequest {
        return new Parser(bytes, from, to).parse(attributes);
    }

    private static final class Parser {
        private static final int LENGTH_DIGITS = 18;

        /** Each character of a token in lower case; 0 for those that no token has. */
        private static final byte[] TOKEN = new byte[256];

        static {
            for (char c : "!#$%&'*+-.^_`|~0123456789".toCharArray()) TOKEN[c] = (byte) c;
            for (char c = 'a'; c <= 'z'; c++) TOKEN[c] = (byte) c;
            for (char c = 'A'; c <= 'Z'; c++) TOKEN[c] = (byte) (c + 'a' - 'A');
        }

        private final byte[] bytes;
        private final int end;
        private int at;

        private final List<String> fields = new ArrayList<>(16);
        private String length = "";
        private String encoding = "";
        private String connection = "";
        private int hosts;

        Parser(byte[] bytes, int from, int to) {
            this.bytes = bytes;
            this.at = from;
            this.end = to - 2; // the empty line
        }

        HttpHead parse(Attributes attributes) throws BadRequest {
            String method = word(' ');
            String target = word(' ');
            String version = word('\r');
            if (!isToken(method) || target.isEmpty() || bytes[at++] != '\n') {
                throw new BadRequest(400);
            }
            boolean old = version.equals("HTTP/1.0");
            if (!old && !version.equals("HTTP/1.1")) {
                throw new BadRequest(version.startsWith("HTTP/") ? 505 : 400);
            }
            while (at < end) {
                field();
            }
            if (hosts != 1 && !(old && hosts == 0)) {
                throw new BadRequest(400);
            }
            // HTTP/1.0 has no transfer codings (RFC 9112 §6.1).
            if (old && !encoding.isEmpty()) throw new BadRequest(400);
            HttpRequest request = new HttpRequest(method, target, fields, attributes);
            boolean last = old ? !lists(connection, "keep-alive") : lists(connection, "close");
            return new HttpHead(request, old, bodyBytes(), last);
        }

        /** The visible characters before the one that ends them. */
        private String word(char terminator) throws BadRequest {
            int start = at;
            while (bytes[at] != terminator) {
                if (bytes[at] >= 0 && bytes[at] <= ' ' || bytes[at] == 0x7f) {
                    throw new BadRequest(400);
                }
                at++;
            }
            return new String(bytes, start, at++ - start, StandardCharsets.ISO_8859_1);
        }

        private void field() throws BadRequest {
            String name = name();
            String value = value();
            fields.add(name);
            fields.add(value);
            note(name, value);
        }

        /** In lower case, up to its colon. */
        private String name() throws BadRequest {
            int start = at;
            while (TOKEN[bytes[at] & 0xff] != 0) {
                at++;
            }
            if (at == start || bytes[at] != ':') {
                throw new BadRequest(400);
            }
            byte[] name = new byte[at - start];
            for (int i = 0; i < name.length; i++) {
                name[i] = TOKEN[bytes[start + i] & 0xff];
            }
            at++;
            return new String(name, StandardCharsets.ISO_8859_1);
        }

        /** Without the blanks around it, up to the end of its line. */
        private String value() throws BadRequest {
            while (isBlank(bytes[at])) {
                at++;
            }
            int start = at;
            int last = at;
            for (; bytes[at] != '\r'; at++) {
                byte c = bytes[at];
                if (isBlank(c)) {
                    continue;
                }
                if (c >= 0 && c < ' ' || c == 0x7f) {
                    throw new BadRequest(400);
                }
                last = at + 1;
            }
            if (bytes[at + 1] != '\n') {
                throw new BadRequest(400);
            }
            at += 2;
            return new String(bytes, start, last - start, StandardCharsets.ISO_8859_1);
        }

        private static boolean isBlank(byte c) {
            return c == ' ' || c == '\t';
        }

        private void note(String name, String value) throws BadRequest {
            switch (name) {
                case "content-length" -> {
                    if (value.isEmpty() || !length.isEmpty() && !length.equals(value)) {
                        throw new BadRequest(400);
                    }
                    length = value;
                }
                case "transfer-encoding" -> {
                    if (value.isEmpty() || !encoding.isEmpty()) throw new BadRequest(501);
                    encoding = value;
                }
                case "connection" -> connection += "," + value;
                case "host" -> hosts++;
                default -> {
                    // Not the connection's business.
                }
            }
        }

        private long bodyBytes() throws BadRequest {
            if (!encoding.isEmpty()) {
                if (!length.isEmpty()) {
                    throw new BadRequest(400);
                }
                if (!encoding.equalsIgnoreCase("chunked")) {
                    throw new BadRequest(501);
                }
                return CHUNKED;
            }
            if (length.isEmpty()) {
                return 0;
            }
            if (length.length() > LENGTH_DIGITS || !isDigits(length)) {
                throw new BadRequest(400);
            }
            return Long.parseLong(length);
        }

        private static boolean isDigits(String text) {
            for (int i = 0; i < text.length(); i++) {
                if (text.charAt(i) < '0' || text.charAt(i) > '9') return false;
            }
            return true;
        }

        private static boolean lists(String values, String wanted) {
            if (values.isEmpty()) {
                return false;
            }
            for (String value : values.split(",")) {
                if (value.strip().equalsIgnoreCase(wanted)) {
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
