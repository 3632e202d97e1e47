package io.quorate.engine.server.storage;

import io.quorate.api.common.LogFields;

import java.time.Duration;
import java.util.Map;
import java.util.function.BiConsumer;

/** Logs the progress of a long operation when it starts and every few seconds. Not thread-safe. */
public final class ProgressLog {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");
    private static final long INTERVAL_NANOS = Duration.ofSeconds(2).toNanos();

    private final String message;
    private final long total;
    private final BiConsumer<String, Map<String, Object>> log;
    private long done;
    private long lastLogNanos;

    /** Logs to the server's log. */
    public ProgressLog(String message, long total) {
        this(message, total, (text, fields) -> LOG.log(System.Logger.Level.INFO, text, fields));
    }

    /**
     * Logs the message with {@code percent=0}.
     *
     * @param total the estimated amount of work, in any unit
     */
    public ProgressLog(String message, long total, BiConsumer<String, Map<String, Object>> log) {
        this.message = message;
        this.total = Math.max(total, 1);
        this.log = log;
        report();
    }

    /** Records completed work, in the unit of the total. */
    public void advance(long amount) {
        done += amount;
        if (System.nanoTime() - lastLogNanos >= INTERVAL_NANOS) report();
    }

    private void report() {
        lastLogNanos = System.nanoTime();
        log.accept(message, LogFields.of("percent", Math.min(100 * done / total, 99)));
    }
}
