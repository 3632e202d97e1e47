package io.quorate.engine.service.console.query;

import io.quorate.api.common.JsonReader;
import io.quorate.engine.state.model.KeySpan;

import java.util.Base64;
import java.util.Map;
import java.util.OptionalLong;

/**
 * The JSON arguments of a query. Missing fields have empty or zero values; malformed ones cause a
 * {@link ConsoleException}.
 */
public record QueryArguments(Map<?, ?> fields) {
    public static QueryArguments parse(String json) {
        try {
            if (JsonReader.parse(json) instanceof Map<?, ?> fields) {
                return new QueryArguments(fields);
            }
        } catch (IllegalArgumentException e) {
            throw new ConsoleException(400, "request body must be JSON: " + e.getMessage());
        }
        throw new ConsoleException(400, "request body must be a JSON object");
    }

    /** Returns the key or prefix that the query refers to. */
    public byte[] key() {
        return bytes("key");
    }

    /** Returns the keys under the prefix, starting where the previous page ended. */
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
        return get(name, String.class, "", "a string");
    }

    public long number(String name) {
        return get(name, Double.class, 0.0, "a number").longValue();
    }

    /** Returns a lease ID, which is hexadecimal text. JSON numbers cannot hold 64 bits. */
    public OptionalLong leaseId(String name) {
        String text = text(name);
        try {
            return text.isEmpty()
                    ? OptionalLong.empty()
                    : OptionalLong.of(Long.parseLong(text, 16));
        } catch (NumberFormatException e) {
            throw malformed(name, "a hexadecimal lease ID");
        }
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
