package io.quorate.packager;

import io.quorate.api.common.JsonWriter;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Writes maps, lists, strings, booleans and integers as JSON. Keys are sorted, so the output is
 * deterministic.
 */
final class JsonFiles {
    private JsonFiles() {}

    static Path write(Path file, Object value) throws IOException {
        JsonWriter json = JsonWriter.plain();
        writeValue(json, value);
        return Files.writeString(file, json + "\n");
    }

    private static void writeValue(JsonWriter json, Object value) {
        switch (value) {
            case Map<?, ?> map -> {
                json.beginObject();
                new TreeMap<>(map)
                        .forEach((name, field) -> writeValue(json.name((String) name), field));
                json.endObject();
            }
            case List<?> list -> {
                json.beginArray();
                list.forEach(element -> writeValue(json, element));
                json.endArray();
            }
            case String text -> json.value(text);
            case Number number -> json.value(number.longValue());
            case Boolean flag -> json.value(flag);
            default -> throw new IllegalArgumentException("cannot encode as JSON: " + value);
        }
    }
}
