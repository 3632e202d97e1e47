package io.quorate.etcd.logging;

import io.quorate.api.common.LogFields;

import org.jspecify.annotations.Nullable;
import org.slf4j.spi.LoggingEventBuilder;

import java.text.MessageFormat;
import java.util.Map;
import java.util.ResourceBundle;

/**
 * A {@link System.Logger} that writes to {@link Log}.
 *
 * <p>If the only parameter is a map, its entries become structured fields and the message is used
 * verbatim. Other parameters are formatted into the message.
 */
final class JsonLogger implements LogFields.StructuredLogger {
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
        return level != Level.OFF && logger.isEnabledForLevel(toSlf4jLevel(level));
    }

    @Override
    public void log(
            Level level,
            @Nullable ResourceBundle bundle,
            @Nullable String message,
            @Nullable Throwable thrown) {
        if (isLoggable(level)) write(level, localize(bundle, message), Map.of(), thrown);
    }

    @Override
    public void log(
            Level level,
            @Nullable ResourceBundle bundle,
            @Nullable String format,
            Object @Nullable ... parameters) {
        if (!isLoggable(level)) return;
        if (parameters != null
                && parameters.length == 1
                && parameters[0] instanceof Map<?, ?> fields) {
            write(level, format, fields, null);
        } else {
            write(level, formatMessage(localize(bundle, format), parameters), Map.of(), null);
        }
    }

    private void write(
            Level level, @Nullable String message, Map<?, ?> fields, @Nullable Throwable thrown) {
        LoggingEventBuilder event = logger.atLevel(toSlf4jLevel(level)).setCause(thrown);
        for (Map.Entry<?, ?> field : fields.entrySet()) {
            event = event.addKeyValue(String.valueOf(field.getKey()), field.getValue());
        }
        event.log(message);
    }

    private static org.slf4j.event.Level toSlf4jLevel(Level level) {
        return switch (level) {
            case ALL, TRACE, DEBUG -> org.slf4j.event.Level.DEBUG;
            case INFO -> org.slf4j.event.Level.INFO;
            case WARNING -> org.slf4j.event.Level.WARN;
            case ERROR, OFF -> org.slf4j.event.Level.ERROR;
        };
    }

    private static @Nullable String localize(
            @Nullable ResourceBundle bundle, @Nullable String key) {
        return bundle != null && key != null && bundle.containsKey(key)
                ? bundle.getString(key)
                : key;
    }

    /**
     * Formats a message, or returns it unchanged if it is not a valid {@link MessageFormat}
     * pattern.
     */
    private static @Nullable String formatMessage(
            @Nullable String format, Object @Nullable ... parameters) {
        if (format == null || parameters == null || parameters.length == 0) return format;
        try {
            return MessageFormat.format(format, parameters);
        } catch (IllegalArgumentException e) {
            return format;
        }
    }
}
