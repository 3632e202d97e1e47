package io.quorate.api.common;

import static java.lang.System.Logger.Level.ERROR;
import static java.lang.System.Logger.Level.INFO;

import org.jspecify.annotations.Nullable;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/**
 * Records which background work of a member has stopped, for its health checks. Thread-safe.
 *
 * <pre>
 * declared with   fails the member's health                        until
 * -------------   ----------------------------------------------   -------------------------
 * essential       when the task throws                             the member restarts
 * periodic        when the task throws twice in a row              it succeeds
 * watch           when the thread takes no task and uses no CPU    it does either
 * </pre>
 *
 * <p>Declare only work that a restart would repair. A thread that waits for a client or for another
 * host without a timeout must not be watched.
 */
public final class Watchdog implements AutoCloseable {
    private final Consumer<Throwable> onThrown;
    private final Set<Watch> watches = ConcurrentHashMap.newKeySet();

    /** The failures of tasks, by the name of the task, or by its instance if it can recover. */
    private final Map<Object, String> failures = new ConcurrentHashMap<>();

    private volatile boolean closed;

    /**
     * Creates a watchdog.
     *
     * @param onThrown receives whatever a task throws
     */
    Watchdog(Consumer<Throwable> onThrown) {
        this.onThrown = onThrown;
    }

    /** Returns the watchdog of the calling thread's member. Outside a member, it only logs. */
    public static Watchdog current() {
        return MemberScope.current().watchdog();
    }

    /** Wraps a task that the member cannot work without, such as the loop of a thread. */
    public Runnable essential(String name, Runnable task) {
        return () -> {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                onThrown.accept(e);
                recordFailure(name, name, e);
                logFailure(name, e);
            }
        };
    }

    /**
     * Wraps a periodic task so that it never throws, for which an executor would cancel it. Its
     * runs must not overlap.
     */
    public Runnable periodic(String name, Runnable task) {
        return new Runnable() {
            private boolean lastRunFailed;

            @Override
            public void run() {
                try {
                    task.run();
                    if (lastRunFailed) failures.remove(this);
                    lastRunFailed = false;
                } catch (RuntimeException | Error e) {
                    onThrown.accept(e);
                    if (lastRunFailed) recordFailure(this, name, e);
                    else logFailure(name, e);
                    lastRunFailed = true;
                }
            }
        };
    }

    private void recordFailure(Object key, String name, Throwable cause) {
        // Anyone may read the health endpoints, and a message could quote stored data.
        String reason = "the background task " + name + " failed: " + cause.getClass().getName();
        if (!closed) failures.put(key, reason);
    }

    /** Not a constant, which would start the logging of every program that has a scope. */
    private static System.Logger logger() {
        return System.getLogger("io.quorate");
    }

    private static void logFailure(String name, Throwable cause) {
        logger().log(ERROR, "the background task " + name + " failed", cause);
    }

    /** Watches an executor with one platform thread until it is shut down. */
    public void watch(String name, ExecutorService executor) {
        add(new Watch(name, executor, executor::isShutdown));
    }

    /**
     * Watches a platform thread that runs tasks in order.
     *
     * @param thread must not block its caller
     * @return the action that ends the watch, which must run before the thread ends
     */
    public Runnable watchThread(String name, Executor thread) {
        var watch = new Watch(name, thread, () -> false);
        add(watch);
        return () -> watches.remove(watch);
    }

    private void add(Watch watch) {
        if (closed) return;
        watches.removeIf(other -> other.hasEnded.getAsBoolean());
        watch.sendProbe();
        watches.add(watch);
    }

    /**
     * Checks each watched thread once. Call this periodically from one thread. The limit counts
     * calls instead of time, so a pause of the process or a step of the clock has no effect.
     *
     * @param limit the number of consecutive checks without progress at which a thread is stalled
     * @param cpuTime returns the CPU time that a thread has used, in any unit
     */
    public void check(int limit, ToLongFunction<Thread> cpuTime) {
        watches.removeIf(watch -> watch.hasEnded.getAsBoolean());
        watches.forEach(watch -> watch.check(limit, cpuTime));
    }

    /** Returns which background work has stopped, if any has. */
    public Optional<String> failure() {
        for (Watch watch : watches) {
            if (watch.stalled) return Optional.of(watch.describe("is stalled"));
        }
        return failures.values().stream().findAny();
    }

    /** Forgets all threads and failures, and records no further ones. */
    @Override
    public void close() {
        closed = true;
        watches.clear();
        failures.clear();
    }

    /** Keeps at most one empty task, the probe, in the queue of a thread. */
    private static final class Watch {
        private final String name;
        private final Executor executor;
        private final BooleanSupplier hasEnded;
        private volatile boolean probePending;
        private volatile boolean stalled;

        /** The thread that ran the last probe. Until it is known, its progress is unknown too. */
        private volatile @Nullable Thread thread;

        // Confined to the checking thread.
        private long lastCpuTime;
        private int idleChecks;

        Watch(String name, Executor executor, BooleanSupplier hasEnded) {
            this.name = name;
            this.executor = executor;
            this.hasEnded = hasEnded;
        }

        void sendProbe() {
            probePending = true;
            try {
                executor.execute(() -> {
                    thread = Thread.currentThread();
                    probePending = false;
                });
            } catch (RejectedExecutionException e) {
                probePending = false; // the thread is shutting down
            }
        }

        void check(int limit, ToLongFunction<Thread> cpuTime) {
            Thread known = thread;
            if (!probePending) {
                idleChecks = 0;
                sendProbe();
            } else if (known != null) {
                long now = cpuTime.applyAsLong(known);
                idleChecks = now == lastCpuTime ? idleChecks + 1 : 0;
                lastCpuTime = now;
            }
            boolean wasStalled = stalled;
            stalled = idleChecks >= limit;
            if (stalled && !wasStalled && known != null) {
                var location = new Throwable("the stack of " + known.getName());
                location.setStackTrace(known.getStackTrace());
                logger().log(ERROR, describe("is stalled"), location);
            } else if (wasStalled && !stalled) {
                logger().log(INFO, describe("has resumed"));
            }
        }

        String describe(String state) {
            return "the background thread " + name + " " + state;
        }
    }
}
