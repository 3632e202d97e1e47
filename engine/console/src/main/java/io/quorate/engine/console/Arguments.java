package io.quorate.engine.console;

import io.quorate.api.text.JsonReader;
import io.quorate.engine.state.KeySpan;

import java.util.Base64;
import java.util.Map;

/**
 * The JSON object of a question. What is absent is empty; what is malformed is a {@link Refusal}.
 */
record Arguments(Map<?, ?> fields) {
    static Arguments parse(String json) {
        try {
            if (JsonReader.parse(json) instanceof Map<?, ?> fields) return new Arguments(fields);
        } catch (IllegalArgumentException e) {
            throw new Refusal(400, "a question must be JSON: " + e.getMessage());
        }
        throw new Refusal(400, "a question must be a JSON object");
    }

    /** The key, or the prefix, that the question is about. */
    byte[] key() {
        return bytes("key");
    }

    /** The keys with that prefix, from where an earlier answer has stopped. */
    KeySpan rest() {
        return KeySpan.prefix(key())
                .and(new KeySpan(bytes("from"), null))
                .orElseThrow(() -> malformed("from", "a key with the prefix"));
    }

    byte[] bytes(String name) {
        try {
            return Base64.getDecoder().decode(text(name));
        } catch (IllegalArgumentException e) {
            throw malformed(name, "base64");
        }
    }

    String text(String name) {
        return get(name, String.class, "", "a text");
    }

    long number(String name) {
        return get(name, Double.class, 0.0, "a number").longValue();
    }

    boolean flag(String name) {
        return get(name, Boolean.class, false, "true or false");
    }

    private <T> T get(String name, Class<T> type, T absent, String form) {
        Object value = fields.get(name);
        if (value == null) return absent;
        if (!type.isInstance(value)) throw malformed(name, form);
        return type.cast(value);
    }

    private static Refusal malformed(String name, String form) {
        return new Refusal(400, "\"" + name + "\" must be " + form);
    }
}
