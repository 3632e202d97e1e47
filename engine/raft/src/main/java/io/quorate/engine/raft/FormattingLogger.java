package io.quorate.engine.raft;

import org.jspecify.annotations.Nullable;

/** Formats log messages if their level is enabled. Member IDs are formatted with {@code %x}. */
final class FormattingLogger {
    private final RaftLogger delegate;

    FormattingLogger(RaftLogger delegate) {
        this.delegate = delegate;
    }

    void debug(String format, @Nullable Object... arguments) {
        log(RaftLogger.Level.DEBUG, format, arguments);
    }

    void info(String format, @Nullable Object... arguments) {
        log(RaftLogger.Level.INFO, format, arguments);
    }

    void warn(String format, @Nullable Object... arguments) {
        log(RaftLogger.Level.WARN, format, arguments);
    }

    void error(String format, @Nullable Object... arguments) {
        log(RaftLogger.Level.ERROR, format, arguments);
    }

    private void log(RaftLogger.Level level, String format, @Nullable Object... arguments) {
        if (delegate.isEnabled(level)) delegate.log(level, format.formatted(arguments));
    }
}
