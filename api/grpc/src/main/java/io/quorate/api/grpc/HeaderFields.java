package io.quorate.api.grpc;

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
        String[] allowed = fields.clone();
        for (int i = 1; i < allowed.length; i += 2) allowed[i] = withoutControls(allowed[i]);
        return new HeaderFields(allowed);
    }

    private static String withoutControls(String value) {
        String allowed = value;
        for (int i = 0; i < allowed.length(); i++) {
            char c = allowed.charAt(i);
            if (c < ' ' || c == 0x7f) allowed = allowed.replace(c, ' ');
        }
        return allowed;
    }

    /** As lines of HTTP/1.1, each with its end; not to be changed. */
    public byte[] http1() {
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
    byte[] http2() {
        if (http2 == null) {
            HeaderBlock block = new HeaderBlock();
            for (int i = 0; i < fields.length; i += 2) {
                block.add(fields[i].toLowerCase(Locale.ROOT), fields[i + 1]);
            }
            http2 = block.build();
        }
        return http2;
    }
}
