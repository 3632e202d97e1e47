package io.quorate.engine.node.runtime;

import io.quorate.api.common.MemberScope;

import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Schedules periodic ticks, for Raft's logical clock and for periodic tasks. */
public interface Ticker {
    /** Calls {@code tick} once per period on a dedicated thread, until the handle is closed. */
    Handle start(Duration period, Runnable tick);

    /** Cancels the ticks when closed. */
    interface Handle extends AutoCloseable {
        @Override
        void close();
    }

    /**
     * Returns a ticker that follows the system's monotonic clock. It does not make up for missed
     * ticks: after a pause of this process, a burst would count as the silence of peers whose
     * messages are still unread.
     */
    static Ticker system() {
        return (period, tick) -> {
            ScheduledExecutorService timer =
                    Executors.newSingleThreadScheduledExecutor(
                            MemberScope.daemonThread("ticker").factory());
            long nanos = period.toNanos();
            timer.scheduleWithFixedDelay(() -> run(tick), nanos, nanos, TimeUnit.NANOSECONDS);
            return timer::shutdown;
        };
    }

    /** Reports a fatal error, which the executor would discard. */
    private static void run(Runnable tick) {
        try {
            tick.run();
        } catch (Error e) {
            MemberScope.current().failIfFatal(e);
            throw e;
        }
    }
}
