package io.quorate.engine.auth;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.api.common.LogLimiter;

import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/** Logs denied credentials at a limited rate, because anyone can present some. Thread-safe. */
final class DenialLog {
    static final int MAX_ENTRIES_PER_INTERVAL = 10;
    static final long INTERVAL_NANOS = 10_000_000_000L;
    private static final int MAX_CHARS = 256;

    private final System.Logger logger;
    private final LongSupplier nanoTime;

    private final LogLimiter limiter =
            new LogLimiter(MAX_ENTRIES_PER_INTERVAL, Duration.ofNanos(INTERVAL_NANOS));

    DenialLog(System.Logger logger, LongSupplier nanoTime) {
        this.logger = logger;
        this.nanoTime = nanoTime;
    }

    /** Logs a denial, or counts it for the next entry. */
    void add(String plugin, String user, String reason) {
        OptionalLong suppressed = limiter.tryAcquire(nanoTime.getAsLong());
        if (suppressed.isEmpty()) return;
        logger.log(
                WARNING,
                "invalid authentication was requested",
                LogFields.of(
                        "user",
                        truncate(user),
                        "plugin",
                        plugin,
                        "error",
                        truncate(reason),
                        "suppressed-denials",
                        suppressed.getAsLong()));
    }

    private static String truncate(String text) {
        return text.substring(0, Math.min(text.length(), MAX_CHARS));
    }
}
