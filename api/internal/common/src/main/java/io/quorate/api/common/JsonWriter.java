package io.quorate.api.common;

import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.PrettyPrinter;
import tools.jackson.core.SerializableString;
import tools.jackson.core.StreamWriteConstraints;
import tools.jackson.core.TokenStreamContext;
import tools.jackson.core.io.CharacterEscapes;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.core.util.DefaultPrettyPrinter;
import tools.jackson.core.util.JsonpCharacterEscapes;
import tools.jackson.core.util.Separators;

import java.io.StringWriter;
import java.util.function.Consumer;

/**
 * Writes JSON. The caller must alternate names and values correctly; the writer inserts the commas.
 * Not thread-safe.
 */
public final class JsonWriter {
    /** Nesting is not limited, because clients choose the depth of the v2 tree. */
    private static final JsonFactory PLAIN_FACTORY =
            JsonFactory.builder()
                    .disable(JsonWriteFeature.WRITE_HEX_UPPER_CASE)
                    .disable(JsonWriteFeature.ESCAPE_FORWARD_SLASHES)
                    .streamWriteConstraints(
                            StreamWriteConstraints.builder()
                                    .maxNestingDepth(Integer.MAX_VALUE)
                                    .build())
                    .build();

    private static final JsonFactory GO_FACTORY =
            PLAIN_FACTORY.rebuild().characterEscapes(new GoEscapes()).build();

    private static final ObjectWriteContext SPACED_CONTEXT =
            new ObjectWriteContext.Base() {
                @Override
                public PrettyPrinter getPrettyPrinter() {
                    return new DefaultPrettyPrinter(
                                    Separators.createDefaultInstance()
                                            .withObjectNameValueSpacing(Separators.Spacing.AFTER)
                                            .withObjectEntrySpacing(Separators.Spacing.AFTER)
                                            .withArrayElementSpacing(Separators.Spacing.AFTER)
                                            .withObjectEmptySeparator("")
                                            .withArrayEmptySeparator(""))
                            .withObjectIndenter(null)
                            .withArrayIndenter(null);
                }
            };

    private static final int CHUNK_CHARS = 16 << 10;

    private final StringWriter out;
    private final JsonGenerator generator;

    private JsonWriter(JsonFactory factory, ObjectWriteContext context) {
        this(factory, context, new StringWriter(256));
    }

    private JsonWriter(JsonFactory factory, ObjectWriteContext context, StringWriter out) {
        this.out = out;
        this.generator = factory.createGenerator(context, out);
    }

    /**
     * Returns a writer that escapes like Go's {@code encoding/json}, including {@code < > &},
     * U+2028 and U+2029.
     */
    public static JsonWriter goCompatible() {
        return new JsonWriter(GO_FACTORY, ObjectWriteContext.empty());
    }

    /**
     * Like {@link #goCompatible()}, for output of any size. {@link #toString} returns the last
     * chunk.
     *
     * @param chunks receives the other chunks as they are produced. Each has about 16,000 chars and
     *     ends at a code point boundary
     */
    public static JsonWriter goCompatible(Consumer<String> chunks) {
        return new JsonWriter(GO_FACTORY, ObjectWriteContext.empty(), new ChunkWriter(chunks));
    }

    /** Returns a writer that escapes only what JSON requires. */
    public static JsonWriter plain() {
        return new JsonWriter(PLAIN_FACTORY, ObjectWriteContext.empty());
    }

    /** Like {@link #plain}, with a space after each comma and colon for readability. */
    public static JsonWriter spaced() {
        return new JsonWriter(PLAIN_FACTORY, SPACED_CONTEXT);
    }

    /** Returns a JSON string literal, escaped as by {@link #goCompatible}. */
    public static String quote(String text) {
        return goCompatible().value(text).toString();
    }

    public JsonWriter beginObject() {
        generator.writeStartObject();
        return this;
    }

    public JsonWriter endObject() {
        generator.writeEndObject();
        return this;
    }

    public JsonWriter beginArray() {
        generator.writeStartArray();
        return this;
    }

    public JsonWriter endArray() {
        generator.writeEndArray();
        return this;
    }

    /** Writes the name of the next field. */
    public JsonWriter name(String name) {
        generator.writeName(name);
        return this;
    }

    public JsonWriter value(String text) {
        generator.writeString(text);
        return this;
    }

    public JsonWriter value(long number) {
        generator.writeNumber(number);
        return this;
    }

    /** Writes an unsigned 64-bit number. */
    public JsonWriter unsigned(long number) {
        generator.writeNumber(Long.toUnsignedString(number));
        return this;
    }

    /** Writes a number. NaN and infinities, which JSON cannot represent, are written as strings. */
    public JsonWriter value(double number) {
        generator.writeNumber(number);
        return this;
    }

    public JsonWriter value(boolean flag) {
        generator.writeBoolean(flag);
        return this;
    }

    /** Writes bytes as a string in standard base64 with padding. */
    public JsonWriter value(byte[] bytes) {
        generator.writeBinary(bytes);
        return this;
    }

    public JsonWriter nullValue() {
        generator.writeNull();
        return this;
    }

    /** Returns the output so far. After a complete value, nothing more can be written. */
    @Override
    public String toString() {
        if (!generator.isClosed()) {
            generator.flush();
            TokenStreamContext context = generator.streamWriteContext();
            // Closing returns the generator's buffer to Jackson's pool.
            if (context.inRoot() && context.getEntryCount() > 0) generator.close();
        }
        return out.toString();
    }

    /** Emits full chunks. Jackson passes its buffer to the overridden method. */
    private static final class ChunkWriter extends StringWriter {
        private final Consumer<String> chunks;

        ChunkWriter(Consumer<String> chunks) {
            this.chunks = chunks;
        }

        @Override
        public void write(char[] chars, int offset, int length) {
            StringBuffer buffer = getBuffer();
            if (buffer.length() >= CHUNK_CHARS) {
                int end =
                        buffer.length()
                                - (Character.isHighSurrogate(buffer.charAt(buffer.length() - 1))
                                        ? 1
                                        : 0);
                chunks.accept(buffer.substring(0, end));
                buffer.delete(0, end);
            }
            super.write(chars, offset, length);
        }
    }

    /** The additional escapes of Go's {@code encoding/json}. */
    private static final class GoEscapes extends CharacterEscapes {
        private static final long serialVersionUID = 1;

        private final int[] asciiEscapes = standardAsciiEscapesForJSON();

        GoEscapes() {
            asciiEscapes['/'] = ESCAPE_NONE;
            asciiEscapes['<'] = ESCAPE_STANDARD;
            asciiEscapes['>'] = ESCAPE_STANDARD;
            asciiEscapes['&'] = ESCAPE_STANDARD;
        }

        @Override
        public int[] getEscapeCodesForAscii() {
            return asciiEscapes;
        }

        @Override
        public SerializableString getEscapeSequence(int c) {
            return JsonpCharacterEscapes.instance().getEscapeSequence(c);
        }
    }
}
