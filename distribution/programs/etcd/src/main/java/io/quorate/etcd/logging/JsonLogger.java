package io.quorate.etcd.logging;

import org.slf4j.spi.LoggingEventBuilder;

import java.text.MessageFormat;
import java.util.Map;
import java.util.ResourceBundle;

/**
 * A named logger. A line with one parameter that is a map has the map as its fields and its message
 * as it stands; any other parameters are formatted into the message. Foreign loggers say less: what
 * they call information is logged at level debug only.
 */
final class JsonLogger implements System.Logger {
    private final String name;
    private final org.slf4j.Logger logger;

    JsonLogger(String name, Log log) {
        this.name = name;
        this.logger = log.logger(name);
    }

    @Override
    public String getName() {
        return name;
    }

    @Override
    public boolean isLoggable(Level level) {
        return level != Level.OFF && logger.isEnabledForLevel(translate(level));
    }

    @Override
    public void log(Level level, ResourceBundle bundle, String message, Throwable thrown) {
        if (isLoggable(level)) write(level, localized(bundle, message), Map.of(), thrown);
    }

    @Override
    public void log(Level level, ResourceBundle bundle, String format, Object... parameters) {
        if (!isLoggable(level)) return;
        if (parameters != null
                && parameters.length == 1
                && parameters[0] instanceof Map<?, ?> fields) {
            write(level, format, fields, null);
        } else {
            write(level, formatted(localized(bundle, format), parameters), Map.of(), null);
        }
    }

    private void write(Level level, String message, Map<?, ?> fields, Throwable thrown) {
        LoggingEventBuilder event = logger.atLevel(translate(level)).setCause(thrown);
        fields.forEach((key, value) -> event.addKeyValue(String.valueOf(key), value));
        event.log(message);
    }

    private static org.slf4j.event.Level translate(Level level) {
        return switch (level) {
            case ALL, TRACE, DEBUG -> org.slf4j.event.Level.DEBUG;
            case INFO -> org.slf4j.event.Level.INFO;
            case WARNING -> org.slf4j.event.Level.WARN;
            case ERROR, OFF -> org.slf4j.event.Level.ERROR;
        };
    }

    private static String localized(ResourceBundle bundle, String key) {
        return bundle != null && key != null && bundle.containsKey(key)
                ? bundle.getString(key)
                : key;
    }

    /** A pattern that is none is shown as it is: braces in a message are no reason to lose it. */
    private static String formatted(String format, Object... parameters) {
        if (format == null || parameters == null || parameters.length == 0) return format;
        try {
            return MessageFormat.format(format, parameters);
        } catch (IllegalArgumentException e) {
            return format;
        }
    }
}
