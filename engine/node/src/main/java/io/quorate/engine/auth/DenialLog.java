package io.quorate.engine.auth;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;

import java.util.function.LongSupplier;

/** Logs denied credentials at a limited rate, because anyone can present some. Thread-safe. */
final class DenialLog {
    static final int MAX_ENTRIES_PER_INTERVAL = 10;
    static final long INTERVAL_NANOS = 10_000_000_000L;
    private static final int MAX_CHARS = 256;

    private final System.Logger logger;
    private final LongSupplier nanoTime;

    // Guarded by this.
    private long intervalStartNanos;
    private int entries;
    private long suppressedDenials;

    DenialLog(System.Logger logger, LongSupplier nanoTime) {
        this.logger = logger;
        this.nanoTime = nanoTime;
        this.intervalStartNanos = nanoTime.getAsLong();
    }

    /** Logs a denial, or counts it for the next entry. */
    void add(String plugin, String user, String reason) {
        long suppressed;
        synchronized (this) {
            long now = nanoTime.getAsLong();
            if (now - intervalStartNanos >= INTERVAL_NANOS) {
                intervalStartNanos = now;
                entries = 0;
            }
            if (entries == MAX_ENTRIES_PER_INTERVAL) {
                suppressedDenials++;
                return;
            }
            entries++;
            suppressed = suppressedDenials;
            suppressedDenials = 0;
        }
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
                        suppressed));
    }

    private static String truncate(String text) {
        return text.substring(0, Math.min(text.length(), MAX_CHARS));
    }
}
