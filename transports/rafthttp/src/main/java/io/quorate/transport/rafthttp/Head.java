package io.quorate.transport.rafthttp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.api.text.MemberUrl;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The head of an HTTP/1.1 request or answer.
 *
 * @param line the first one
 * @param fields by name; those that were read are found in any case of letters
 */
record Head(String line, Map<String, String> fields) {
    /** No line is longer, so that a reader can go back over the first. */
    static final int LINE_BYTES_MAX = 8 << 10;

    private static final int FIELDS_MAX = 64;
    private static final Pattern STATUS = Pattern.compile("HTTP/1\\.[01] (\\d{3})( .*)?");

    static Head request(String method, String path, MemberUrl url) {
        return new Head(method + " " + path + " HTTP/1.1", Map.of("Host", url.authority()));
    }

    /** The reason behind the status is left empty (RFC 9112 §4). */
    static Head answer(int status) {
        return new Head("HTTP/1.1 " + status + " ", Map.of());
    }

    /** The same with one more field. */
    Head with(String name, Object value) {
        Map<String, String> more = new LinkedHashMap<>(fields);
        more.put(name, value.toString());
        return new Head(line, more);
    }

    /** The value of a field; empty for none. */
    String field(String name) {
        return fields.getOrDefault(name, "");
    }

    /** The status of an answer; 0 when this is none. */
    int status() {
        Matcher status = STATUS.matcher(line);
        return status.matches() ? Integer.parseInt(status.group(1)) : 0;
    }

    byte[] bytes() {
        StringBuilder text = new StringBuilder(line).append("\r\n");
        fields.forEach((name, value) -> text.append(name + ": " + value + "\r\n"));
        return text.append("\r\n").toString().getBytes(ISO_8859_1);
    }

    static Head read(InputStream in) throws IOException {
        return new Head(readLine(in), readFields(in));
    }

    /** Reads up to the empty line, and past it. */
    static Map<String, String> readFields(InputStream in) throws IOException {
        Map<String, String> fields = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        for (int count = 0; count <= FIELDS_MAX; count++) {
            String line = readLine(in);
            if (line.isEmpty()) return fields;
            int colon = line.indexOf(':');
            if (colon < 1) throw new ProtocolException("a header without a name");
            fields.merge(
                    line.substring(0, colon),
                    line.substring(colon + 1).strip(),
                    (first, next) -> first + "," + next);
        }
        throw new ProtocolException("more than " + FIELDS_MAX + " headers");
    }

    static String readLine(InputStream in) throws IOException {
        StringBuilder line = new StringBuilder();
        while (line.length() < LINE_BYTES_MAX) {
            int next = in.read();
            if (next < 0) throw new EOFException("the other side closed the connection");
            if (next == '\n') return line.toString().stripTrailing();
            if (next < ' ' && next != '\r' && next != '\t') {
                throw new ProtocolException(
                        "bytes that are not HTTP; use the same scheme (http or https) and the same --transport for all members");
            }
            line.append((char) next);
        }
        throw new ProtocolException("a line of more than " + LINE_BYTES_MAX + " bytes");
    }
}
