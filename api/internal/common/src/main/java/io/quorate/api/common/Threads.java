package io.quorate.api.common;

import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Creates timers and waits for threads. Thread-safe. */
public final class Threads {
    private Threads() {}

    /**
     * Creates a timer that needs no shutdown, because its thread exists only while a task is
     * pending.
     */
    public static ScheduledThreadPoolExecutor newTimer(String threadName) {
        var timer =
                new ScheduledThreadPoolExecutor(
                        1, Thread.ofPlatform().daemon().name(threadName).factory());
        timer.setRemoveOnCancelPolicy(true);
        timer.setKeepAliveTime(1, TimeUnit.SECONDS);
        timer.allowCoreThreadTimeOut(true);
        return timer;
    }

    /**
     * Waits until a thread has ended, even if the caller is interrupted. Keeps the interrupt
     * status.
     */
    public static void joinUninterruptibly(Thread thread) {
        boolean interrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) Thread.currentThread().interrupt();
    }
}
