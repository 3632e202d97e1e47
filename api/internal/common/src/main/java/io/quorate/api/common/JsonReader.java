package io.quorate.api.common;

import org.jspecify.annotations.Nullable;

import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;

import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A pull parser for JSON (RFC 8259). The caller drives it according to the expected structure:
 *
 * <pre>
 * for (boolean more = json.beginObject(); more; more = json.moreFields()) {
 *     switch (json.name()) {
 *         case "id" -&gt; id = json.literal();
 *         default -&gt; json.skip();
 *     }
 * }
 * json.end();
 * </pre>
 *
 * Use {@link #parse} for documents of unknown structure. All methods throw {@link
 * IllegalArgumentException} on unexpected input. Not thread-safe.
 */
public final class JsonReader {
    /**
     * The depth limit of {@link #parse} and {@link #skip()}, which prevents malicious input from
     * overflowing the stack.
     */
    private static final int MAX_RECURSION_DEPTH = 50;

    /**
     * The depth limit for callers that read a nested structure themselves; each v2 directory takes
     * two levels. Such callers should not use recursion, which can overflow a default thread stack
     * at this depth.
     */
    private static final int MAX_NESTING_DEPTH = 4096;

    /**
     * Callers bound the input size, and v2 keys appear as property names, so lengths are not
     * limited and names are not cached. The nesting limit has a margin because the parser runs one
     * token ahead of {@link #begin}.
     */
    private static final JsonFactory FACTORY =
            JsonFactory.builder()
                    .disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
                    .streamReadConstraints(
                            StreamReadConstraints.builder()
                                    .maxNestingDepth(MAX_NESTING_DEPTH + 2)
                                    .maxNameLength(Integer.MAX_VALUE)
                                    .maxStringLength(Integer.MAX_VALUE)
                                    .build())
                    .build();

    private final JsonParser parser;

    /** Whether the parser's current token has not been consumed yet. */
    private boolean peeked;

    public JsonReader(String input) {
        this.parser = FACTORY.createParser(ObjectReadContext.empty(), input);
    }

    /** Creates a reader of UTF-8 that decodes it incrementally. Malformed bytes become U+FFFD. */
    public JsonReader(InputStream utf8) {
        this.parser =
                FACTORY.createParser(
                        ObjectReadContext.empty(),
                        new InputStreamReader(utf8, StandardCharsets.UTF_8));
    }

    /**
     * Parses a complete document. Objects become insertion-ordered maps, in which the last
     * duplicate name wins. Arrays become lists, numbers become doubles, and strings, booleans and
     * null map to their Java counterparts.
     */
    public static @Nullable Object parse(String input) {
        JsonReader json = new JsonReader(input);
        Object value = json.readValue(0);
        json.end();
        return value;
    }

    private @Nullable Object readValue(int depth) {
        if (depth > MAX_RECURSION_DEPTH) throw nestingTooDeep();
        return switch (kind()) {
            case OBJECT -> {
                Map<String, Object> fields = new LinkedHashMap<>();
                for (boolean more = beginObject(); more; more = moreFields()) {
                    fields.put(name(), readValue(depth + 1));
                }
                yield fields;
            }
            case ARRAY -> {
                List<Object> elements = new ArrayList<>();
                for (boolean more = beginArray(); more; more = moreElements()) {
                    elements.add(readValue(depth + 1));
                }
                yield elements;
            }
            case STRING -> string();
            case LITERAL -> literalValue(literal());
        };
    }

    private static @Nullable Object literalValue(String literal) {
        return switch (literal) {
            case "true" -> true;
            case "false" -> false;
            case "null" -> null;
            default -> Double.valueOf(literal);
        };
    }

    /** The type of a value. */
    public enum Kind {
        OBJECT,
        ARRAY,
        STRING,
        /** A number, {@code true}, {@code false} or {@code null}. */
        LITERAL
    }

    /** Returns the type of the next value without consuming it. */
    public Kind kind() {
        return switch (peek()) {
            case START_OBJECT -> Kind.OBJECT;
            case START_ARRAY -> Kind.ARRAY;
            case VALUE_STRING -> Kind.STRING;
            default -> Kind.LITERAL;
        };
    }

    /** Enters an object, and returns whether it has a field. */
    public boolean beginObject() {
        return begin(JsonToken.START_OBJECT, JsonToken.END_OBJECT);
    }

    /** Returns whether another field follows the value just read. */
    public boolean moreFields() {
        return hasMore(JsonToken.END_OBJECT);
    }

    /** Reads a field name. */
    public String name() {
        return consume(peek() == JsonToken.PROPERTY_NAME, "a property name");
    }

    /** Enters an array, and returns whether it has an element. */
    public boolean beginArray() {
        return begin(JsonToken.START_ARRAY, JsonToken.END_ARRAY);
    }

    /** Returns whether another element follows the one just read. */
    public boolean moreElements() {
        return hasMore(JsonToken.END_ARRAY);
    }

    /** Reads a string and decodes its escapes. */
    public String string() {
        return consume(peek() == JsonToken.VALUE_STRING, "a string");
    }

    /** Reads a number, {@code true}, {@code false} or {@code null}, and returns it verbatim. */
    public String literal() {
        return consume(
                kind() == Kind.LITERAL && peek().isScalarValue(), "a number, boolean or null");
    }

    /** Skips the next value. */
    public void skip() {
        skip(0);
    }

    private void skip(int depth) {
        if (depth > MAX_RECURSION_DEPTH) throw nestingTooDeep();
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
            case STRING -> string();
            case LITERAL -> literal();
        }
    }

    /** Verifies that only whitespace remains. */
    public void end() {
        if (peeked || nextToken() != null) throw syntaxError("end of input");
        parser.close();
    }

    private boolean begin(JsonToken start, JsonToken end) {
        consume(peek() == start, "'" + start.asString() + "'");
        int nestingDepth = parser.streamReadContext().getNestingDepth();
        boolean more = hasMore(end);
        if (more && nestingDepth > MAX_NESTING_DEPTH) throw nestingTooDeep();
        return more;
    }

    private boolean hasMore(JsonToken end) {
        peeked = peek() != end;
        return peeked;
    }

    private JsonToken peek() {
        if (!peeked && nextToken() == null) throw syntaxError("more input");
        peeked = true;
        return parser.currentToken();
    }

    private JsonToken nextToken() {
        try {
            return parser.nextToken();
        } catch (JacksonException e) {
            throw syntaxError(e);
        }
    }

    /**
     * Consumes the peeked token and returns its text. Jackson decodes strings lazily, so a
     * malformed string is detected here.
     */
    private String consume(boolean isExpectedToken, String expected) {
        if (!isExpectedToken) throw syntaxError(expected);
        peeked = false;
        try {
            return parser.getString();
        } catch (JacksonException e) {
            throw syntaxError(e);
        }
    }

    private IllegalArgumentException syntaxError(JacksonException e) {
        return new IllegalArgumentException(
                "not JSON: " + e.getOriginalMessage() + positionSuffix(), e);
    }

    private IllegalArgumentException syntaxError(String expected) {
        return new IllegalArgumentException(
                "not JSON: " + expected + " expected" + positionSuffix());
    }

    private IllegalArgumentException nestingTooDeep() {
        return new IllegalArgumentException("not JSON: nesting too deep" + positionSuffix());
    }

    private String positionSuffix() {
        return " at character " + parser.currentLocation().getCharOffset();
    }
}
