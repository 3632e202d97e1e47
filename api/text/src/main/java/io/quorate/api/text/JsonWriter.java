package io.quorate.api.text;

import java.util.Base64;

/**
 * Writes JSON text. Its caller sees to names and values coming in turn; commas are its business.
 * Not thread-safe.
 */
public final class JsonWriter {
    private static final String HEX = "0123456789abcdef";

    /** By character: whether no kind of writer escapes it. */
    private static final boolean[] PLAIN = new boolean[256];

    static {
        for (char c = ' '; c < PLAIN.length; c++) PLAIN[c] = "\"\\<>&".indexOf(c) < 0;
    }

    private final StringBuilder out = new StringBuilder(256);
    private final boolean html;
    private final String space;
    private boolean comma;

    private JsonWriter(boolean html, String space) {
        this.html = html;
        this.space = space;
    }

    /** Escapes what Go's encoding/json escapes: also {@code < > &} and U+2028, U+2029. */
    public static JsonWriter likeGo() {
        return new JsonWriter(true, "");
    }

    /** Escapes what JSON demands. */
    public static JsonWriter plain() {
        return new JsonWriter(false, "");
    }

    /** The same for people: with a space behind each comma and colon. */
    public static JsonWriter spaced() {
        return new JsonWriter(false, " ");
    }

    /** One text in quotes, with the escapes of {@link #likeGo}. */
    public static String quote(String text) {
        return likeGo().value(text).toString();
    }

    public JsonWriter beginObject() {
        return begin('{');
    }

    public JsonWriter endObject() {
        return end('}');
    }

    public JsonWriter beginArray() {
        return begin('[');
    }

    public JsonWriter endArray() {
        return end(']');
    }

    private JsonWriter begin(char bracket) {
        separate();
        out.append(bracket);
        comma = false;
        return this;
    }

    private JsonWriter end(char bracket) {
        out.append(bracket);
        comma = true;
        return this;
    }

    /** The name of the next value. */
    public JsonWriter name(String name) {
        separate();
        append(name);
        out.append(':').append(space);
        comma = false;
        return this;
    }

    public JsonWriter value(String text) {
        separate();
        append(text);
        return this;
    }

    public JsonWriter value(long number) {
        separate();
        out.append(number);
        return this;
    }

    /** The number as an unsigned one. */
    public JsonWriter unsigned(long number) {
        separate();
        out.append(Long.toUnsignedString(number));
        return this;
    }

    /** As JSON has it: a number that is none, such as infinity, becomes a text. */
    public JsonWriter value(double number) {
        if (!Double.isFinite(number)) return value(String.valueOf(number));
        separate();
        out.append(number);
        return this;
    }

    public JsonWriter value(boolean truth) {
        separate();
        out.append(truth);
        return this;
    }

    /** Standard base64 with padding, in quotes. */
    public JsonWriter value(byte[] bytes) {
        separate();
        out.append('"').append(Base64.getEncoder().encodeToString(bytes)).append('"');
        return this;
    }

    public JsonWriter nullValue() {
        separate();
        out.append("null");
        return this;
    }

    private void separate() {
        if (comma) {
            out.append(',').append(space);
        }
        comma = true;
    }

    private void append(String text) {
        out.append('"');
        if (isPlain(text)) {
            out.append(text);
        } else {
            escape(text);
        }
        out.append('"');
    }

    /** Whether a text can surely be copied as a whole. */
    private static boolean isPlain(String text) {
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c >= PLAIN.length || !PLAIN[c]) return false;
        }
        return true;
    }

    private void escape(String text) {
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            switch (c) {
                case '"', '\\' -> out.append('\\').append(c);
                case '\n' -> out.append("\\n");
                case '\r' -> out.append("\\r");
                case '\t' -> out.append("\\t");
                case '\b' -> out.append("\\b");
                case '\f' -> out.append("\\f");
                case '<', '>', '&', '\u2028', '\u2029' -> {
                    if (html) {
                        unicode(c);
                    } else {
                        out.append(c);
                    }
                }
                default -> {
                    if (c < ' ') {
                        unicode(c);
                    } else {
                        out.append(c);
                    }
                }
            }
        }
    }

    private void unicode(char c) {
        out.append("\\u");
        for (int shift = 12; shift >= 0; shift -= 4) {
            out.append(HEX.charAt(c >> shift & 15));
        }
    }

    /** What was written so far. */
    @Override
    public String toString() {
        return out.toString();
    }
}
