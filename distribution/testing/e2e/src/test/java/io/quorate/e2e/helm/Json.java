package io.quorate.e2e.helm;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A node of a parsed Kubernetes object. As in Go, a missing field is empty, zero or false.
 *
 * @param value a map, a list, a scalar, or null if the node is missing
 */
record Json(Object value) {
    /** Returns the node at a path such as {@code metadata.name}. */
    Json at(String path) {
        Object node = value;
        for (String name : path.split("\\.")) {
            node = node instanceof Map<?, ?> fields ? fields.get(name) : null;
        }
        return new Json(node);
    }

    boolean has(String path) {
        return at(path).value != null;
    }

    String text(String path) {
        return switch (at(path).value) {
            case null -> "";
            case Number number -> Long.toString(number.longValue());
            case Object other -> other.toString();
        };
    }

    long number(String path) {
        return at(path).value instanceof Number number ? number.longValue() : 0;
    }

    List<Json> list(String path) {
        return at(path).value instanceof List<?> items
                ? items.stream().map(Json::new).toList()
                : List.of();
    }

    List<String> texts(String path) {
        return list(path).stream().map(item -> item.value.toString()).toList();
    }

    Map<String, String> map(String path) {
        Map<String, String> entries = new TreeMap<>();
        if (at(path).value instanceof Map<?, ?> fields) {
            fields.forEach((key, field) -> entries.put(key.toString(), field.toString()));
        }
        return entries;
    }
}
