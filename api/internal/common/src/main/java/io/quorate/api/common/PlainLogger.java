package io.quorate.api.common;

import org.jspecify.annotations.Nullable;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.ResourceBundle;

/** Shows {@link LogFields} through a backend that prints only the parameters in the format. */
record PlainLogger(System.Logger backend) implements System.Logger {
    private static final int MAX_VALUE_CHARS = 4096;

    @Override
    public String getName() {
        return backend.getName();
    }

    @Override
    public boolean isLoggable(Level level) {
        return backend.isLoggable(level);
    }

    @Override
    public void log(Level level, @Nullable ResourceBundle bundle, String message, Throwable error) {
        backend.log(level, bundle, message, error);
    }

    @Override
    public void log(
            Level level,
            @Nullable ResourceBundle bundle,
            String format,
            Object @Nullable ... args) {
        if (args == null || args.length != 1 || !(args[0] instanceof Map<?, ?> fields)) {
            backend.log(level, bundle, format, args);
        } else if (isLoggable(level)) {
            Map<Object, Object> printed = new LinkedHashMap<>();
            fields.forEach((name, value) -> printed.put(name, printable(value)));
            String quoted = format.replace("'", "''").replaceAll("\\{+", "'$0'");
            backend.log(level, bundle, quoted + " {0}", printed);
        }
    }

    /** Returns a value as one line of bounded length, without the credentials of URLs. */
    private static Object printable(@Nullable Object value) {
        String original = String.valueOf(value);
        String text = original;
        if (value instanceof Throwable e && e.getCause() != null) text += ": " + e.getCause();
        text = Redaction.maskUrlCredentials(text).replaceAll("\\p{Cntrl}", " ");
        if (text.length() > MAX_VALUE_CHARS) return text.substring(0, MAX_VALUE_CHARS) + "...";
        return value != null && text.equals(original) ? value : text;
    }
}
