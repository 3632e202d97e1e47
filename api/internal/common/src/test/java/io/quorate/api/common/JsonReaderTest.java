package io.quorate.api.common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

final class JsonReaderTest {
    @Test
    void readsSelectedFieldsAndSkipsOthers() {
        JsonReader json =
                new JsonReader(
                        " {\"n\" : -1.5e3,\"other\":{\"a\":[1,{}, \"]\"],\"b\":null}"
                                + " ,\"t\":[\"x\"]}\n");
        assertEquals(JsonReader.Kind.OBJECT, json.kind());
        assertTrue(json.beginObject());
        assertEquals("n", json.name());
        assertEquals("-1.5e3", json.literal());
        assertTrue(json.moreFields());
        assertEquals("other", json.name());
        json.skip();
        assertTrue(json.moreFields());
        assertEquals("t", json.name());
        assertEquals(JsonReader.Kind.ARRAY, json.kind());
        assertTrue(json.beginArray());
        assertEquals("x", json.string());
        assertFalse(json.moreElements());
        assertFalse(json.moreFields());
        json.end();
    }

    @Test
    void stringsRoundTrip() {
        StringBuilder text = new StringBuilder("é € 😀 \u2028");
        for (char c = 0; c < 128; c++) text.append(c);
        JsonReader json = new JsonReader(JsonWriter.quote(text.toString()));
        assertEquals(text.toString(), json.string());
        json.end();
        assertEquals("/A", new JsonReader("\"\\/\\u0041\"").string());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                " ",
                "{",
                "{\"a\"",
                "{\"a\":",
                "{\"a\":1",
                "{\"a\":1,}",
                "{\"a\":}",
                "{a:1}",
                "[1",
                "[1 2]",
                "[,]",
                "\"open",
                "\"\\x\"",
                "\"\\u12\"",
                "\"\\u12g4\"",
                "nil",
                "+1",
                "01",
                "1d",
                "NaN",
                "{} {}",
                "[]]"
            })
    void rejectsMalformedJson(String text) {
        JsonReader json = new JsonReader(text);
        assertThrows(
                IllegalArgumentException.class,
                () -> {
                    json.skip();
                    json.end();
                });
    }

    @Test
    void parseReturnsMapsAndLists() {
        Map<String, Object> fields = new HashMap<>();
        fields.put("a", List.of(1.0, -250.0, "x", true, false));
        fields.put("b", null);
        fields.put("c", Map.of("d", List.of()));
        assertEquals(
                fields,
                JsonReader.parse(
                        " {\"a\": [1, -2.5e2, \"x\", true, false], \"b\": 1, \"b\": null,"
                                + " \"c\" : {\"d\": [ ]}}\n"));
    }

    @Test
    void rejectsExcessiveNesting() {
        String deeplyNestedJson = "[".repeat(100_000);
        assertThrows(IllegalArgumentException.class, new JsonReader(deeplyNestedJson)::skip);
        assertThrows(IllegalArgumentException.class, () -> JsonReader.parse(deeplyNestedJson));
    }
}
