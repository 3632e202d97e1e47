package io.quorate.api.grpc;

import io.grpc.Attributes;

import java.util.ArrayList;
import java.util.List;

/**
 * A decoded header list, of a request, a response or trailers: pseudo headers apart, the rest in
 * order. Born empty, filled by {@link HpackDecoder}, then read only, except that the reader thread
 * counts the content against {@code content-length}.
 */
final class ReceivedHeaders {
    private static final int LENGTH_DIGITS_MAX = 18;

    private String method = "";
    private String scheme = "";
    private String path = "";
    private String authority = "";
    private String status = "";
    private final List<String> fields = new ArrayList<>(16);
    private boolean regularSeen;
    private boolean malformed;
    private boolean tooLarge;
    private boolean pseudoSeen;
    private int listBytes;

    /** Bytes that {@code content-length} announces and that have not arrived; -1 without it. */
    private long contentLeft = -1;

    /** Takes one field, and notes when it breaks RFC 9113 §8.2 or §8.3. */
    void add(String name, String value) {
        if (name.isEmpty()) {
            malformed = true;
        } else if (name.charAt(0) == ':') {
            addPseudo(name, value);
        } else {
            regularSeen = true;
            malformed |= !validName(name) || connectionSpecific(name, value) || !validValue(value);
            if (name.equals("content-length")) contentLength(value);
            fields.add(name);
            fields.add(value);
        }
    }

    private void contentLength(String value) {
        if (value.isEmpty()
                || value.length() > LENGTH_DIGITS_MAX
                || !value.chars().allMatch(c -> c >= '0' && c <= '9')) {
            malformed = true;
            return;
        }
        long length = Long.parseLong(value);
        malformed |= contentLeft >= 0 && contentLeft != length;
        contentLeft = length;
    }

    /**
     * Counts received content.
     *
     * @param last whether the content ends with these bytes
     * @return false if that contradicts {@code content-length} (RFC 9113 §8.1.1)
     */
    boolean acceptContent(int bytes, boolean last) {
        if (contentLeft < 0) return true;
        if (last ? bytes != contentLeft : bytes > contentLeft) return false;
        contentLeft -= bytes;
        return true;
    }

    /** The decoded size as SETTINGS_MAX_HEADER_LIST_SIZE counts it. */
    int listBytes() {
        return listBytes;
    }

    void listBytes(int bytes) {
        listBytes = bytes;
    }

    private void addPseudo(String name, String value) {
        pseudoSeen = true;
        malformed |= regularSeen || value.isEmpty() && !name.equals(":authority");
        malformed |= !validPseudoValue(value);
        switch (name) {
            case ":method" -> method = once(method, value);
            case ":scheme" -> scheme = once(scheme, value);
            case ":path" -> path = once(path, value);
            case ":authority" -> authority = once(authority, value);
            case ":status" -> status = once(status, value);
            default -> malformed = true;
        }
    }

    private String once(String old, String value) {
        malformed |= !old.isEmpty();
        return value;
    }

    private static boolean validName(String name) {
        for (int i = 0; i < name.length(); i++) {
            char c = name.charAt(i);
            if (c <= ' ' || c >= 0x7f || c >= 'A' && c <= 'Z' || c == ':') {
                return false;
            }
        }
        return true;
    }

    /** These values may end up in an HTTP/1.1 request line, where white space is a delimiter. */
    private static boolean validPseudoValue(String value) {
        for (int i = 0; i < value.length(); i++) {
            char c = value.charAt(i);
            if (c <= ' ' || c == 0x7f) return false;
        }
        return true;
    }

    private static boolean validValue(String value) {
        for (int i = 0; i < value.length(); i++) {
            char c = value.charAt(i);
            if (c == 0 || c == '\r' || c == '\n') {
                return false;
            }
        }
        return true;
    }

    private static boolean connectionSpecific(String name, String value) {
        return switch (name) {
            case "connection", "proxy-connection", "keep-alive", "transfer-encoding", "upgrade" ->
                    true;
            case "te" -> !value.equals("trailers");
            default -> false;
        };
    }

    /** The list went over the limit; what is here is only its beginning. */
    void markTooLarge() {
        tooLarge = true;
    }

    boolean tooLarge() {
        return tooLarge;
    }

    /** True when the request must be answered by a stream error PROTOCOL_ERROR. */
    boolean malformed() {
        return malformed
                || method.isEmpty()
                || path.isEmpty()
                || scheme.isEmpty()
                || !status.isEmpty();
    }

    /** True when these fields are not valid as the trailers of a request (RFC 9113 §8.1). */
    boolean malformedTrailers() {
        return malformed || pseudoSeen;
    }

    /** True when this is neither the head of a response nor trailers. */
    boolean malformedResponse() {
        return malformed || !method.isEmpty() || !path.isEmpty() || !scheme.isEmpty();
    }

    /** The {@code :status} of a response; empty in trailers. */
    String status() {
        return status;
    }

    String method() {
        return method;
    }

    String path() {
        return path;
    }

    String authority() {
        return authority;
    }

    int size() {
        return fields.size() / 2;
    }

    String name(int i) {
        return fields.get(2 * i);
    }

    String value(int i) {
        return fields.get(2 * i + 1);
    }

    /** The first value of a header, or the empty string. */
    String first(String name) {
        for (int i = 0; i < fields.size(); i += 2) {
            if (fields.get(i).equals(name)) {
                return fields.get(i + 1);
            }
        }
        return "";
    }

    /** The head of a plain HTTP request, whose host may stand in a pseudo header. */
    HttpRequest request(Attributes attributes) {
        List<String> all = fields;
        if (!authority.isEmpty() && first("host").isEmpty()) {
            all = new ArrayList<>(fields);
            all.add("host");
            all.add(authority);
        }
        return new HttpRequest(method, path, all, attributes);
    }

    boolean grpcContentType() {
        String type = first("content-type");
        if (!type.startsWith("application/grpc")) {
            return false;
        }
        int n = "application/grpc".length();
        return type.length() == n || type.charAt(n) == '+' || type.charAt(n) == ';';
    }
}
