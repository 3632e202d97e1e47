package io.quorate.engine.server;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/** Captures the log messages of in-process members until it is closed. Thread-safe. */
public final class CapturedLog extends Handler implements AutoCloseable {
    private final Logger logger = Logger.getLogger("io.quorate.engine");
    private final Set<String> messages = ConcurrentHashMap.newKeySet();

    public CapturedLog() {
        logger.addHandler(this);
    }

    /** Returns whether a record had this message, or this field as {@code name=value}. */
    public boolean contains(String message) {
        return messages.contains(message);
    }

    @Override
    public void publish(LogRecord record) {
        messages.add(record.getMessage().replace(" {0}", "").replace("''", "'"));
        Object[] parameters = record.getParameters();
        if (parameters != null
                && parameters.length == 1
                && parameters[0] instanceof Map<?, ?> fields) {
            fields.forEach((name, value) -> messages.add(name + "=" + value));
        }
    }

    @Override
    public void flush() {}

    @Override
    public void close() {
        logger.removeHandler(this);
    }
}
