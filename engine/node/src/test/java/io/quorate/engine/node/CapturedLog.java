package io.quorate.engine.node;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/** Captures the fields of this module's log records until it is closed. Thread-safe. */
public final class CapturedLog extends Handler implements AutoCloseable {
    private final Logger logger = Logger.getLogger("io.quorate.engine.node");
    private final Level originalLevel = logger.getLevel();
    private final Map<String, Map<?, ?>> fieldsByMessage = new ConcurrentHashMap<>();

    public CapturedLog() {
        logger.setLevel(Level.WARNING);
        logger.addHandler(this);
    }

    /** Returns a field of the latest record with the given message. */
    public Object field(String message, String name) {
        return fieldsByMessage.getOrDefault(message, Map.of()).get(name);
    }

    @Override
    public void publish(LogRecord record) {
        Object[] parameters = record.getParameters();
        if (parameters != null
                && parameters.length == 1
                && parameters[0] instanceof Map<?, ?> fields) {
            fieldsByMessage.put(record.getMessage().replace(" {0}", "").replace("''", "'"), fields);
        }
    }

    @Override
    public void flush() {}

    @Override
    public void close() {
        logger.removeHandler(this);
        logger.setLevel(originalLevel);
    }
}
