package io.quorate.api.common;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Builds the fields of a structured log record. By convention, code calls {@code logger.log(level,
 * "message", fields)} with a constant message and a map as the only parameter. A JSON log handler
 * writes the entries as additional keys; for other handlers, {@link #logger} appends them to the
 * message.
 */
public final class LogFields {
    private LogFields() {}

    /** A logger that writes the fields itself. */
    public interface StructuredLogger extends System.Logger {}

    /** Returns a logger whose output includes the fields, with any logging backend. */
    public static System.Logger logger(String name) {
        System.Logger backend = System.getLogger(name);
        return backend instanceof StructuredLogger ? backend : new PlainLogger(backend);
    }

    /**
     * Returns an insertion-ordered map.
     *
     * @param namesAndValues alternating names and values; values are strings, numbers, booleans, or
     *     lists of these
     */
    public static Map<String, Object> of(Object... namesAndValues) {
        Map<String, Object> fields = new LinkedHashMap<>();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            fields.put((String) namesAndValues[i], namesAndValues[i + 1]);
        }
        return fields;
    }
}
