package io.quorate.engine.service.console.query;

import io.quorate.api.common.JsonWriter;
import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;

import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;

/**
 * Encodes query results as JSON: records as objects, byte arrays as base64, and empty optionals as
 * null.
 */
public final class JsonEncoder {
    public static final HeaderFields CONTENT_TYPE =
            HeaderFields.of("Content-Type", "application/json");

    private static final ClassValue<RecordComponent[]> COMPONENTS =
            new ClassValue<>() {
                @Override
                protected RecordComponent[] computeValue(Class<?> type) {
                    return type.getRecordComponents();
                }
            };

    private final JsonWriter json = JsonWriter.plain();

    private JsonEncoder() {}

    public static byte[] encode(Object response) {
        JsonEncoder encoder = new JsonEncoder();
        encoder.write(response);
        return encoder.json.toString().getBytes(StandardCharsets.UTF_8);
    }

    /** Sends a small response. */
    public static void send(HttpResponseWriter responseWriter, int status, Object response) {
        responseWriter.send(new ResponseHead(status, CONTENT_TYPE), encode(response));
    }

    private void write(Object value) {
        switch (value) {
            case String text -> json.value(text);
            case Boolean bool -> json.value(bool.booleanValue());
            case Integer number -> json.value(number.longValue());
            case Long number -> json.value(number.longValue());
            case byte[] bytes -> json.value(bytes);
            case Optional<?> optional -> optional.ifPresentOrElse(this::write, json::nullValue);
            case Collection<?> elements -> {
                json.beginArray();
                elements.forEach(this::write);
                json.endArray();
            }
            case Map<?, ?> map -> {
                json.beginObject();
                map.forEach(this::writeField);
                json.endObject();
            }
            case Record record -> writeRecord(record);
            default ->
                    throw new IllegalArgumentException(
                            "cannot encode " + value.getClass() + " as JSON");
        }
    }

    private void writeRecord(Record record) {
        json.beginObject();
        try {
            for (RecordComponent component : COMPONENTS.get(record.getClass())) {
                var accessor = component.getAccessor();
                accessor.setAccessible(true);
                writeField(component.getName(), accessor.invoke(record));
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException(
                    "cannot encode " + record.getClass() + " as JSON", e);
        }
        json.endObject();
    }

    private void writeField(Object name, Object value) {
        json.name(name.toString());
        write(value);
    }
}
