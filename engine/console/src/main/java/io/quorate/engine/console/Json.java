package io.quorate.engine.console;

import io.quorate.api.grpc.HeaderFields;
import io.quorate.api.text.JsonWriter;

import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;

/** Answers as JSON: a record is an object, bytes are base64, and what is empty is null. */
final class Json {
    static final HeaderFields TYPE = HeaderFields.of("Content-Type", "application/json");

    private static final ClassValue<RecordComponent[]> COMPONENTS =
            new ClassValue<>() {
                @Override
                protected RecordComponent[] computeValue(Class<?> type) {
                    return type.getRecordComponents();
                }
            };

    private final JsonWriter json = JsonWriter.plain();

    private Json() {}

    static byte[] of(Object answer) {
        Json writer = new Json();
        writer.write(answer);
        return writer.json.toString().getBytes(StandardCharsets.UTF_8);
    }

    private void write(Object value) {
        switch (value) {
            case String text -> json.value(text);
            case Boolean truth -> json.value(truth.booleanValue());
            case Integer number -> json.value(number.longValue());
            case Long number -> json.value(number.longValue());
            case byte[] bytes -> json.value(bytes);
            case Optional<?> maybe -> maybe.ifPresentOrElse(this::write, json::nullValue);
            case Collection<?> all -> {
                json.beginArray();
                all.forEach(this::write);
                json.endArray();
            }
            case Map<?, ?> map -> {
                json.beginObject();
                map.forEach(this::field);
                json.endObject();
            }
            case Record record -> object(record);
            default -> throw new IllegalArgumentException("no JSON for " + value.getClass());
        }
    }

    private void object(Record record) {
        json.beginObject();
        try {
            for (RecordComponent part : COMPONENTS.get(record.getClass())) {
                field(part.getName(), part.getAccessor().invoke(record));
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException("no JSON for " + record.getClass(), e);
        }
        json.endObject();
    }

    private void field(Object name, Object value) {
        json.name(name.toString());
        write(value);
    }
}
