package io.quorate.api.http;

import io.quorate.api.http.hpack.HeaderBlockBuilder;

import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * Header fields of one answer or of many. They are encoded once for each version of HTTP that asks
 * for them. Immutable.
 */
public final class HeaderFields {
    private final String[] fields;

    // Null until they are needed; threads that race make equal ones.
    private volatile byte[] http1;
    private volatile byte[] http2;

    private HeaderFields(String[] fields) {
        this.fields = fields;
    }

    /**
     * @param fields names and values in turn; what HTTP does not allow in a value becomes a blank
     */
    public static HeaderFields of(String... fields) {
        String[] sanitized = fields.clone();
        for (int i = 1; i < sanitized.length; i += 2) {
            sanitized[i] = replaceControlCharacters(sanitized[i]);
        }
        return new HeaderFields(sanitized);
    }

    private static String replaceControlCharacters(String value) {
        String sanitized = value;
        for (int i = 0; i < sanitized.length(); i++) {
            char c = sanitized.charAt(i);
            if (c < ' ' || c == 0x7f) sanitized = sanitized.replace(c, ' ');
        }
        return sanitized;
    }

    /** As lines of HTTP/1.1, each with its end; not to be changed. */
    public byte[] encodeHttp1() {
        if (http1 == null) {
            StringBuilder lines = new StringBuilder(192);
            for (int i = 0; i < fields.length; i += 2) {
                lines.append(fields[i]).append(": ").append(fields[i + 1]).append("\r\n");
            }
            http1 = lines.toString().getBytes(StandardCharsets.ISO_8859_1);
        }
        return http1;
    }

    /** As a header block that needs no table. */
    public byte[] encodeHttp2() {
        if (http2 == null) {
            HeaderBlockBuilder block = new HeaderBlockBuilder();
            for (int i = 0; i < fields.length; i += 2) {
                block.add(fields[i].toLowerCase(Locale.ROOT), fields[i + 1]);
            }
            http2 = block.build();
        }
        return http2;
    }
}
