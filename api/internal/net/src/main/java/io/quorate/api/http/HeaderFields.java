package io.quorate.api.http;

import io.quorate.api.http.hpack.HeaderBlockBuilder;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.function.BiConsumer;

/**
 * An immutable list of response header fields. The encoding for each HTTP version is computed once,
 * so an instance can be shared by many responses.
 */
public final class HeaderFields {
    private final String[] namesAndValues;

    // Initialized lazily. The race is benign, because all threads compute equal values.
    private volatile byte @Nullable [] http1Encoding;
    private volatile byte @Nullable [] http2Encoding;

    private HeaderFields(String[] namesAndValues) {
        this.namesAndValues = namesAndValues;
    }

    /**
     * Creates a list from alternating names and values. Control characters in values are replaced
     * with spaces.
     */
    public static HeaderFields of(String... namesAndValues) {
        String[] sanitized = namesAndValues.clone();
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

    /** Passes the name and value of each field to the action, in order. */
    public void forEach(BiConsumer<String, String> action) {
        for (int i = 0; i < namesAndValues.length; i += 2) {
            action.accept(namesAndValues[i], namesAndValues[i + 1]);
        }
    }

    /** Returns whether there is a field with this name, in any case. */
    public boolean contains(String name) {
        for (int i = 0; i < namesAndValues.length; i += 2) {
            if (namesAndValues[i].equalsIgnoreCase(name)) return true;
        }
        return false;
    }

    /**
     * Returns the fields as HTTP/1.1 header lines, each terminated by CRLF. Callers must not modify
     * the array.
     */
    public byte[] encodeHttp1() {
        if (http1Encoding == null) {
            StringBuilder lines = new StringBuilder(192);
            for (int i = 0; i < namesAndValues.length; i += 2) {
                lines.append(namesAndValues[i])
                        .append(": ")
                        .append(namesAndValues[i + 1])
                        .append("\r\n");
            }
            http1Encoding = lines.toString().getBytes(StandardCharsets.ISO_8859_1);
        }
        return http1Encoding;
    }

    /**
     * Returns the fields as an HPACK block that does not use the dynamic table. Callers must not
     * modify the array.
     */
    public byte[] encodeHttp2() {
        if (http2Encoding == null) {
            HeaderBlockBuilder block = new HeaderBlockBuilder();
            for (int i = 0; i < namesAndValues.length; i += 2) {
                block.add(namesAndValues[i].toLowerCase(Locale.ROOT), namesAndValues[i + 1]);
            }
            http2Encoding = block.build();
        }
        return http2Encoding;
    }
}
