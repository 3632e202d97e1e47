package io.quorate.engine.server.lifecycle;

import io.quorate.api.common.Watchdog;
import io.quorate.engine.node.runtime.Ticker;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;

/** Runs the checks of the member's {@link Watchdog}. */
public final class WatchdogTimer {
    private static final Duration INTERVAL = Duration.ofSeconds(5);

    /** Far above the time of one disk operation, so that a slow disk is not a stall. */
    private static final Duration MIN_STALL = Duration.ofSeconds(45);

    private WatchdogTimer() {}

    /**
     * Starts the checks.
     *
     * @param requestTimeout the longest time for which a watched thread waits for a peer
     */
    public static Ticker.Handle start(Duration requestTimeout) {
        Watchdog watchdog = Watchdog.current();
        int limit = Math.toIntExact(MIN_STALL.plus(requestTimeout).dividedBy(INTERVAL));
        return Ticker.system().start(INTERVAL, () -> watchdog.check(limit, WatchdogTimer::cpuTime));
    }

    /** An application can disable the measurement. Every thread then counts as working. */
    private static long cpuTime(Thread thread) {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        return threads.isThreadCpuTimeSupported() && threads.isThreadCpuTimeEnabled()
                ? threads.getThreadCpuTime(thread.threadId())
                : System.nanoTime();
    }
}
