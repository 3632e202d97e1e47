package io.quorate.engine.backup.capture;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.api.metrics.Counter;

import java.io.IOException;
import java.time.Duration;
import java.util.function.Consumer;

/** Counts all failures, and logs a few of them. An outage causes two per second. Thread-safe. */
final class FailureReporter implements Consumer<Throwable> {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.backup");
    private static final Duration LOG_INTERVAL = Duration.ofSeconds(30);

    private final Counter failures;
    private final Stopwatch sinceLogged = new Stopwatch(System::nanoTime);

    FailureReporter(Counter failures) {
        this.failures = failures;
        sinceLogged.expire();
    }

    @Override
    public synchronized void accept(Throwable failure) {
        failures.increment();
        if (!sinceLogged.hasElapsed(LOG_INTERVAL)) return;
        sinceLogged.restart();
        String error = failure instanceof IOException ? failure.getMessage() : null;
        LOG.log(
                WARNING,
                "failed to update the backup; will retry",
                LogFields.of(
                        "error",
                        error != null ? error : failure.toString(),
                        "failures",
                        failures.value()));
    }
}
