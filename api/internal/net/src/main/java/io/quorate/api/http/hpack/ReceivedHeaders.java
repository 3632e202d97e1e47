package io.quorate.api.http.hpack;

import java.util.ArrayList;
import java.util.List;

/**
 * A decoded header list of a request, a response or trailers. Pseudo-headers are stored separately,
 * and the other fields in order. {@link HpackDecoder} populates it. Afterwards it is read-only,
 * except that the reader thread counts received content against {@code content-length}.
 */
public final class ReceivedHeaders {
    private static final int MAX_CONTENT_LENGTH_DIGITS = 18;

    private String method = "";
    private String scheme = "";
    private String path = "";
    private String authority = "";
    private String status = "";
    private final List<String> namesAndValues = new ArrayList<>(16);
    private boolean regularFieldSeen;
    private boolean malformed;
    private boolean tooLarge;
    private boolean tableOverflow;
    private boolean pseudoHeaderSeen;
    private int listBytes;

    /**
     * The bytes declared by {@code content-length} that have not arrived yet; -1 without that
     * header.
     */
    private long remainingContentBytes = -1;

    /**
     * Adds a field, and marks the list as malformed if the field violates RFC 9113 §8.2 or §8.3.
     */
    void add(String name, String value) {
        if (name.isEmpty()) {
            malformed = true;
        } else if (name.charAt(0) == ':') {
            addPseudoHeader(name, value);
        } else {
            regularFieldSeen = true;
            malformed |=
                    !isValidName(name) || isConnectionSpecific(name, value) || !isValidValue(value);
            if (name.equals("content-length")) parseContentLength(value);
            namesAndValues.add(name);
            namesAndValues.add(value);
        }
    }

    private void parseContentLength(String value) {
        if (value.isEmpty()
                || value.length() > MAX_CONTENT_LENGTH_DIGITS
                || !value.chars().allMatch(c -> c >= '0' && c <= '9')) {
            malformed = true;
            return;
        }
        long length = Long.parseLong(value);
        malformed |= remainingContentBytes >= 0 && remainingContentBytes != length;
        remainingContentBytes = length;
    }

    /**
     * Counts received content against {@code content-length}.
     *
     * @param last whether the content ends with these bytes
     * @return false if the received length contradicts {@code content-length} (RFC 9113 §8.1.1)
     */
    public boolean acceptContent(int bytes, boolean last) {
        if (remainingContentBytes < 0) return true;
        if (last ? bytes != remainingContentBytes : bytes > remainingContentBytes) return false;
        remainingContentBytes -= bytes;
        return true;
    }

    /** Returns the decoded size, as defined for SETTINGS_MAX_HEADER_LIST_SIZE. */
    public int listBytes() {
        return listBytes;
    }

    void listBytes(int bytes) {
        listBytes = bytes;
    }

    private void addPseudoHeader(String name, String value) {
        pseudoHeaderSeen = true;
        malformed |= regularFieldSeen || value.isEmpty() && !name.equals(":authority");
        malformed |= !isValidPseudoValue(value);
        switch (name) {
            case ":method" -> method = markMalformedIfDuplicate(method, value);
            case ":scheme" -> scheme = markMalformedIfDuplicate(scheme, value);
            case ":path" -> path = markMalformedIfDuplicate(path, value);
            case ":authority" -> authority = markMalformedIfDuplicate(authority, value);
            case ":status" -> status = markMalformedIfDuplicate(status, value);
            default -> malformed = true;
        }
    }

    private String markMalformedIfDuplicate(String previous, String value) {
        malformed |= !previous.isEmpty();
        return value;
    }

    private static boolean isValidName(String name) {
        for (int i = 0; i < name.length(); i++) {
            char c = name.charAt(i);
            if (c <= ' ' || c >= 0x7f || c >= 'A' && c <= 'Z' || c == ':') {
                return false;
            }
        }
        return true;
    }

    /**
     * Rejects whitespace and control characters, because pseudo-header values may be copied into an
     * HTTP/1.1 request line, where whitespace is a delimiter.
     */
    private static boolean isValidPseudoValue(String value) {
        for (int i = 0; i < value.length(); i++) {
            char c = value.charAt(i);
            if (c <= ' ' || c == 0x7f) return false;
        }
        return true;
    }

    private static boolean isValidValue(String value) {
        for (int i = 0; i < value.length(); i++) {
            char c = value.charAt(i);
            if (c == 0 || c == '\r' || c == '\n') {
                return false;
            }
        }
        return true;
    }

    private static boolean isConnectionSpecific(String name, String value) {
        return switch (name) {
            case "connection", "proxy-connection", "keep-alive", "transfer-encoding", "upgrade" ->
                    true;
            case "te" -> !value.equals("trailers");
            default -> false;
        };
    }

    /** Records that the list exceeded the size limit and is incomplete. */
    void markTooLarge() {
        tooLarge = true;
    }

    public boolean isTooLarge() {
        return tooLarge;
    }

    void markTableOverflow() {
        tableOverflow = true;
    }

    /** Returns whether a field was to be indexed, but is larger than the whole dynamic table. */
    public boolean hasTableOverflow() {
        return tableOverflow;
    }

    /**
     * Returns whether these are invalid request headers, which require a stream error of type
     * PROTOCOL_ERROR.
     */
    public boolean isMalformedRequest() {
        return malformed
                || method.isEmpty()
                || path.isEmpty()
                || scheme.isEmpty()
                || !status.isEmpty();
    }

    /** Returns whether these fields are invalid as request trailers (RFC 9113 §8.1). */
    public boolean isMalformedTrailers() {
        return malformed || pseudoHeaderSeen;
    }

    /**
     * Returns whether these fields are valid neither as response headers nor as response trailers.
     */
    public boolean isMalformedResponse() {
        return malformed || !method.isEmpty() || !path.isEmpty() || !scheme.isEmpty();
    }

    /** Returns the {@code :status} of a response; empty for trailers. */
    public String status() {
        return status;
    }

    public String method() {
        return method;
    }

    public String path() {
        return path;
    }

    public String authority() {
        return authority;
    }

    public int size() {
        return namesAndValues.size() / 2;
    }

    public String name(int i) {
        return namesAndValues.get(2 * i);
    }

    public String value(int i) {
        return namesAndValues.get(2 * i + 1);
    }

    /** Returns the first value of a header, or an empty string if it is absent. */
    public String firstValue(String name) {
        for (int i = 0; i < namesAndValues.size(); i += 2) {
            if (namesAndValues.get(i).equals(name)) {
                return namesAndValues.get(i + 1);
            }
        }
        return "";
    }

    /**
     * Returns alternating names and values, with {@code host} derived from {@code :authority} if it
     * is absent.
     */
    public List<String> fieldsWithHost() {
        List<String> result = namesAndValues;
        if (!authority.isEmpty() && firstValue("host").isEmpty()) {
            result = new ArrayList<>(namesAndValues);
            result.add("host");
            result.add(authority);
        }
        return result;
    }

    public boolean hasGrpcContentType() {
        String type = firstValue("content-type");
        if (!type.startsWith("application/grpc")) {
            return false;
        }
        int prefixLength = "application/grpc".length();
        return type.length() == prefixLength
                || type.charAt(prefixLength) == '+'
                || type.charAt(prefixLength) == ';';
    }
}
