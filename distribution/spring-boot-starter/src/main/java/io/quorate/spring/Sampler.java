package io.quorate.spring;

import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Repeats a query that can block, so that a scrape of the meters never does. Thread-safe. */
final class Sampler<T> implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.quorate.spring");
    private static final Duration PERIOD = Duration.ofSeconds(2);

    private final ScheduledExecutorService thread =
            Executors.newSingleThreadScheduledExecutor(
                    Thread.ofPlatform().daemon().name("quorate-meters").factory());
    private volatile T latest;

    /** Starts to sample. The other value applies before the first result, and after a failure. */
    Sampler(Supplier<T> query, T unknown) {
        this.latest = unknown;
        var unused =
                thread.scheduleWithFixedDelay(
                        () -> sample(query, unknown), 0, PERIOD.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void sample(Supplier<T> query, T unknown) {
        try {
            latest = query.get();
        } catch (RuntimeException e) {
            latest = unknown;
            LOG.log(System.Logger.Level.DEBUG, "cannot sample the meters", e);
        }
    }

    T latest() {
        return latest;
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
