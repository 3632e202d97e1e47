package io.quorate.testing;

import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/** Captures the warnings and errors of a logger and its descendants until closed. Thread-safe. */
public final class CapturedLog extends Handler implements AutoCloseable {
    private final Logger logger;
    private final Level originalLevel;
    private final Queue<Entry> entries = new ConcurrentLinkedQueue<>();

    private record Entry(String message, Map<?, ?> fields) {}

    /** Starts to capture, even if the tests have silenced the logger. */
    public CapturedLog(String loggerName) {
        logger = Logger.getLogger(loggerName);
        originalLevel = logger.getLevel();
        logger.setLevel(Level.WARNING);
        logger.addHandler(this);
    }

    /** Returns whether a record had this message, or this field as {@code name=value}. */
    public boolean contains(String text) {
        for (Entry entry : entries) {
            if (entry.message.equals(text)) return true;
            for (var field : entry.fields.entrySet()) {
                if (text.equals(field.getKey() + "=" + field.getValue())) return true;
            }
        }
        return false;
    }

    /** Returns whether the message of a record includes a text. */
    public boolean mentions(String text) {
        return entries.stream().anyMatch(entry -> entry.message.contains(text));
    }

    /** Returns a field of the latest record with the given message, or null. */
    public Object field(String message, String name) {
        Object value = null;
        for (Entry entry : entries) {
            if (entry.message.equals(message)) value = entry.fields.get(name);
        }
        return value;
    }

    /** Returns the distinct values of a field in all records, as strings. */
    public List<String> values(String name) {
        return entries.stream()
                .filter(entry -> entry.fields.containsKey(name))
                .map(entry -> String.valueOf(entry.fields.get(name)))
                .distinct()
                .toList();
    }

    @Override
    public void publish(LogRecord record) {
        Object[] parameters = record.getParameters();
        boolean hasFields =
                parameters != null && parameters.length == 1 && parameters[0] instanceof Map;
        // The message is a MessageFormat pattern, whose only argument is the map of fields.
        String message = record.getMessage().replace(" {0}", "").replace("''", "'");
        entries.add(new Entry(message, hasFields ? (Map<?, ?>) parameters[0] : Map.of()));
    }

    @Override
    public void flush() {}

    @Override
    public void close() {
        logger.removeHandler(this);
        logger.setLevel(originalLevel);
    }
}
