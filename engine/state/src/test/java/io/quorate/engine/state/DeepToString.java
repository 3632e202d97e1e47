package io.quorate.engine.state;

import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Formats requests and results recursively, including the content of byte arrays, so that they can
 * be compared as strings.
 */
public final class DeepToString {
    private DeepToString() {}

    public static String of(Object value) {
        return switch (value) {
            case null -> "-";
            case byte[] bytes -> '"' + new String(bytes, StandardCharsets.ISO_8859_1) + '"';
            case List<?> list ->
                    list.stream().map(DeepToString::of).collect(Collectors.joining(", ", "[", "]"));
            case Record record -> formatRecord(record);
            default -> value.toString();
        };
    }

    private static String formatRecord(Record record) {
        StringBuilder text = new StringBuilder(record.getClass().getSimpleName()).append('(');
        for (RecordComponent component : record.getClass().getRecordComponents()) {
            if (text.charAt(text.length() - 1) != '(') text.append(", ");
            text.append(component.getName())
                    .append('=')
                    .append(of(componentValue(record, component)));
        }
        return text.append(')').toString();
    }

    private static Object componentValue(Record record, RecordComponent component) {
        try {
            return component.getAccessor().invoke(record);
        } catch (ReflectiveOperationException e) {
            throw new AssertionError(e);
        }
    }
}
