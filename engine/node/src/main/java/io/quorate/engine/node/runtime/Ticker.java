package io.quorate.engine.node.runtime;

import io.quorate.api.common.MemberScope;
import io.quorate.api.common.Watchdog;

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
     * messages are still unread. The member's {@link Watchdog} notices ticks that throw or block.
     */
    static Ticker system() {
        return (period, tick) -> {
            ScheduledExecutorService timer =
                    Executors.newSingleThreadScheduledExecutor(
                            MemberScope.daemonThread("ticker").factory());
            long nanos = period.toNanos();
            Watchdog watchdog = Watchdog.current();
            watchdog.watch("ticker", timer);
            timer.scheduleWithFixedDelay(
                    watchdog.periodic("ticker", tick), nanos, nanos, TimeUnit.NANOSECONDS);
            return timer::shutdown;
        };
    }
}
