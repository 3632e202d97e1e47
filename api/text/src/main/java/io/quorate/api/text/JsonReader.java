package io.quorate.api.text;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Reads a JSON text (RFC 8259) from its start to its end, a name or value at a time. Its caller
 * knows what may come:
 *
 * <pre>
 * for (boolean more = json.beginObject(); more; more = json.moreFields()) {
 *     switch (json.name()) {
 *         case "id" -&gt; id = json.word();
 *         default -&gt; json.skip();
 *     }
 * }
 * json.end();
 * </pre>
 *
 * For a text of any shape there is {@link #parse}. All methods throw an {@link
 * IllegalArgumentException} when something else comes. Not thread-safe.
 */
public final class JsonReader {
    /** So that a hostile text does not use up the stack. */
    private static final int DEPTH_MAX = 50;

    /**
     * Bounds the state of callers that read a nested structure; a v2 directory takes two levels.
     * Recursion this deep can overflow a default thread stack.
     */
    private static final int NESTING_MAX = 4096;

    private static final Pattern WORD =
            Pattern.compile("true|false|null|-?(0|[1-9][0-9]*)(\\.[0-9]+)?([eE][-+]?[0-9]+)?");

    private final String text;
    private int at;
    private int nesting;

    public JsonReader(String text) {
        this.text = text;
    }

    /**
     * A whole text: objects as maps in their order, of equal names the last one; arrays as lists;
     * numbers as doubles; texts, truth values and null as themselves.
     */
    public static Object parse(String text) {
        JsonReader json = new JsonReader(text);
        Object value = json.value(0);
        json.end();
        return value;
    }

    private Object value(int depth) {
        if (depth > DEPTH_MAX) throw unlike("less depth");
        return switch (kind()) {
            case OBJECT -> {
                Map<String, Object> fields = new LinkedHashMap<>();
                for (boolean more = beginObject(); more; more = moreFields()) {
                    fields.put(name(), value(depth + 1));
                }
                yield fields;
            }
            case ARRAY -> {
                List<Object> elements = new ArrayList<>();
                for (boolean more = beginArray(); more; more = moreElements()) {
                    elements.add(value(depth + 1));
                }
                yield elements;
            }
            case TEXT -> text();
            case WORD -> plain(word());
        };
    }

    private static Object plain(String word) {
        return switch (word) {
            case "true" -> true;
            case "false" -> false;
            case "null" -> null;
            default -> Double.valueOf(word);
        };
    }

    /** What a value is. */
    public enum Kind {
        OBJECT,
        ARRAY,
        TEXT,
        /** A number, true, false or null. */
        WORD
    }

    /** What comes next, which is a value. */
    public Kind kind() {
        return switch (peek()) {
            case '{' -> Kind.OBJECT;
            case '[' -> Kind.ARRAY;
            case '"' -> Kind.TEXT;
            default -> Kind.WORD;
        };
    }

    /** Goes into an object; whether it has a field. */
    public boolean beginObject() {
        return begin('{', '}');
    }

    /** After the value of a field: whether there is another one. */
    public boolean moreFields() {
        return more('}');
    }

    /** The name of a field. */
    public String name() {
        String name = text();
        expect(':');
        return name;
    }

    /** Goes into an array; whether it has an element. */
    public boolean beginArray() {
        return begin('[', ']');
    }

    /** After an element: whether there is another one. */
    public boolean moreElements() {
        return more(']');
    }

    /** A text, without its quotes and escapes. */
    public String text() {
        expect('"');
        StringBuilder read = new StringBuilder();
        for (char c = take(); c != '"'; c = take()) {
            read.append(c == '\\' ? escaped() : c);
        }
        return read.toString();
    }

    private char escaped() {
        char c = take();
        return switch (c) {
            case 'b' -> '\b';
            case 'f' -> '\f';
            case 'n' -> '\n';
            case 'r' -> '\r';
            case 't' -> '\t';
            case 'u' -> {
                int from = at;
                at += 4;
                if (at > text.length()) throw unlike("four digits");
                yield (char) HexFormat.fromHexDigits(text, from, at);
            }
            case '"', '\\', '/' -> c;
            default -> throw unlike("an escape");
        };
    }

    /** A number, true, false or null, as it stands there. */
    public String word() {
        peek();
        int start = at;
        while (at < text.length() && ",]}\"[{: \t\r\n".indexOf(text.charAt(at)) < 0) at++;
        String word = text.substring(start, at);
        if (!WORD.matcher(word).matches()) throw unlike("a value");
        return word;
    }

    /** Passes over a value. */
    public void skip() {
        skip(0);
    }

    private void skip(int depth) {
        if (depth > DEPTH_MAX) throw unlike("less depth");
        switch (kind()) {
            case OBJECT -> {
                for (boolean more = beginObject(); more; more = moreFields()) {
                    name();
                    skip(depth + 1);
                }
            }
            case ARRAY -> {
                for (boolean more = beginArray(); more; more = moreElements()) skip(depth + 1);
            }
            case TEXT -> text();
            case WORD -> word();
        }
    }

    /** Nothing may come any more. */
    public void end() {
        if (!text.substring(at).isBlank()) throw unlike("the end");
    }

    private boolean begin(char start, char end) {
        expect(start);
        if (accept(end)) return false;
        if (++nesting > NESTING_MAX) throw unlike("less depth");
        return true;
    }

    private boolean more(char end) {
        if (accept(end)) {
            nesting--;
            return false;
        }
        expect(',');
        return true;
    }

    private char take() {
        if (at == text.length()) throw unlike("more");
        return text.charAt(at++);
    }

    private char peek() {
        while (at < text.length() && Character.isWhitespace(text.charAt(at))) at++;
        if (at == text.length()) throw unlike("more");
        return text.charAt(at);
    }

    private boolean accept(char wanted) {
        if (peek() != wanted) return false;
        at++;
        return true;
    }

    private void expect(char wanted) {
        if (!accept(wanted)) throw unlike("'" + wanted + "'");
    }

    private IllegalArgumentException unlike(String wanted) {
        return new IllegalArgumentException("not JSON: " + wanted + " expected at character " + at);
    }
}
