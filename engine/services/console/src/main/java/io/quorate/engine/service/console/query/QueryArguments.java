package io.quorate.engine.service.console.query;

import io.quorate.api.common.JsonReader;
import io.quorate.engine.state.model.KeySpan;

import java.util.Base64;
import java.util.Map;

/**
 * The JSON object of a question. What is absent is empty; what is malformed is a {@link
 * ConsoleException}.
 */
public record QueryArguments(Map<?, ?> fields) {
    public static QueryArguments parse(String json) {
        try {
            if (JsonReader.parse(json) instanceof Map<?, ?> fields) {
                return new QueryArguments(fields);
            }
        } catch (IllegalArgumentException e) {
            throw new ConsoleException(400, "a question must be JSON: " + e.getMessage());
        }
        throw new ConsoleException(400, "a question must be a JSON object");
    }

    /** The key, or the prefix, that the question is about. */
    public byte[] key() {
        return bytes("key");
    }

    /** The keys with that prefix, from where an earlier answer has stopped. */
    public KeySpan remainingRange() {
        return KeySpan.prefix(key())
                .intersect(new KeySpan(bytes("from"), null))
                .orElseThrow(() -> malformed("from", "a key with the prefix"));
    }

    public byte[] bytes(String name) {
        try {
            return Base64.getDecoder().decode(text(name));
        } catch (IllegalArgumentException e) {
            throw malformed(name, "base64");
        }
    }

    public String text(String name) {
        return get(name, String.class, "", "a text");
    }

    public long number(String name) {
        return get(name, Double.class, 0.0, "a number").longValue();
    }

    public boolean flag(String name) {
        return get(name, Boolean.class, false, "true or false");
    }

    private <T> T get(String name, Class<T> type, T defaultValue, String expected) {
        Object value = fields.get(name);
        if (value == null) return defaultValue;
        if (!type.isInstance(value)) throw malformed(name, expected);
        return type.cast(value);
    }

    private static ConsoleException malformed(String name, String expected) {
        return new ConsoleException(400, "\"" + name + "\" must be " + expected);
    }
}
