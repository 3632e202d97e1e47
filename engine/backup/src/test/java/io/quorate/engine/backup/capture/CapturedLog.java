package io.quorate.engine.backup.capture;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/** Captures the fields of the uploader's warnings until it is closed. Not thread-safe. */
final class CapturedLog extends Handler implements AutoCloseable {
    private final Logger logger = Logger.getLogger("io.quorate.engine.backup");
    private final Level originalLevel = logger.getLevel();
    private final List<Map<?, ?>> records = new ArrayList<>();

    CapturedLog() {
        logger.setLevel(Level.WARNING);
        logger.addHandler(this);
    }

    /** Returns the distinct values of a field. */
    List<String> values(String name) {
        return records.stream()
                .filter(fields -> fields.containsKey(name))
                .map(fields -> String.valueOf(fields.get(name)))
                .distinct()
                .toList();
    }

    @Override
    public void publish(LogRecord record) {
        records.add((Map<?, ?>) record.getParameters()[0]);
    }

    @Override
    public void flush() {}

    @Override
    public void close() {
        logger.removeHandler(this);
        logger.setLevel(originalLevel);
    }
}
