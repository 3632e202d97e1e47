package io.quorate.api.common;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class JsonWriterTest {
    @Test
    void insertsSeparators() {
        assertEquals(
                "{\"a\":[1,18446744073709551615,0.5,\"Infinity\"],\"b\":{},\"c\":null,\"d\":\"AP8=\"}",
                writeSampleDocument(JsonWriter.plain()));
        assertEquals(
                "{\"a\": [1, 18446744073709551615, 0.5, \"Infinity\"], \"b\": {}, \"c\": null,"
                        + " \"d\": \"AP8=\"}",
                writeSampleDocument(JsonWriter.spaced()));
    }

    private static String writeSampleDocument(JsonWriter json) {
        json.beginObject().name("a").beginArray();
        json.value(1).unsigned(-1).value(0.5).value(Double.POSITIVE_INFINITY).endArray();
        json.name("b").beginObject().endObject().name("c").nullValue();
        return json.name("d").value(new byte[] {0, -1}).endObject().toString();
    }

    @Test
    void hexEscapesAreLowerCaseAndSlashesAreNotEscaped() {
        assertEquals("\"/\\u001f\\b\\f\u007f\"", JsonWriter.quote("/\u001f\b\f\u007f"));
        assertEquals("\"/\\u001f\"", JsonWriter.plain().value("/\u001f").toString());
    }

    @Test
    void deepNestingAndLongNamesRoundTrip() {
        String name = "k".repeat(100_000);
        JsonWriter json = JsonWriter.goCompatible().beginObject().name(name);
        for (int depth = 0; depth < 4000; depth++) json.beginArray();
        for (int depth = 0; depth < 4000; depth++) json.endArray();
        String text = json.endObject().toString();
        assertEquals("{\"" + name + "\":" + "[".repeat(4000) + "]".repeat(4000) + "}", text);
        JsonReader reader = new JsonReader(text);
        reader.beginObject();
        assertEquals(name, reader.name());
    }

    @Test
    void quoteEscapesLikeGoAndPlainWriterEscapesMinimally() {
        String text = "\"\\ \n\u0001 <&> \u2028";
        assertEquals(
                "\"\\\"\\\\ \\n\\u0001 \\u003c\\u0026\\u003e \\u2028\"", JsonWriter.quote(text));
        assertEquals(
                "\"\\\"\\\\ \\n\\u0001 <&> \u2028\"", JsonWriter.plain().value(text).toString());
    }
}
