package io.quorate.api.common;

import io.quorate.api.common.PluginFailureException.Reason;

import org.jspecify.annotations.Nullable;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/**
 * Calls one plugin behind a bulkhead, so that a plugin that throws, returns null or hangs fails
 * only the request that it was called for. Thread-safe.
 *
 * <p>Calls run on platform threads, because a CPU-bound call would occupy a carrier of the member's
 * virtual threads. A call that exceeds the timeout is interrupted and keeps its permit until it
 * returns. When such calls hold all permits, further calls fail at once.
 *
 * <p>An interrupt closes a {@code FileChannel}, so a call must not read the member's storage on its
 * own thread.
 *
 * <p>Failures are logged with the name of the plugin, at most once in 10 seconds.
 */
public final class PluginInvoker implements AutoCloseable {
    /** The maximum number of calls that wait for a permit. */
    public static final int MAX_QUEUED_CALLS = 4096;

    private static final System.Logger LOG = LogFields.logger(PluginInvoker.class.getName());
    private static final Duration LOG_INTERVAL = Duration.ofSeconds(10);

    private final String kind;
    private final String plugin;
    private final Duration timeout;
    private final int maxConcurrentCalls;
    private final ExecutorService workers;
    private final ScheduledThreadPoolExecutor timer;
    private final LogLimiter logLimiter = new LogLimiter(1, LOG_INTERVAL);

    // Guarded by this.
    private final Deque<Call<?>> queued = new ArrayDeque<>();
    private final Set<Call<?>> running = new HashSet<>();
    private int overdue;
    private boolean closed;

    /**
     * Creates an invoker. Threads are started on demand and inherit the caller's context class
     * loader.
     *
     * @param kind the kind of plugin, for example {@code admission}
     * @param plugin the name of the plugin
     * @param timeout the limit for one call, including its wait for a permit; positive
     * @param maxConcurrentCalls the number of permits; positive
     */
    public PluginInvoker(String kind, String plugin, Duration timeout, int maxConcurrentCalls) {
        if (!timeout.isPositive() || maxConcurrentCalls <= 0) {
            throw new IllegalArgumentException("timeout and maxConcurrentCalls must be positive");
        }
        this.kind = kind;
        this.plugin = plugin;
        this.timeout = timeout;
        this.maxConcurrentCalls = maxConcurrentCalls;
        String name = kind + "-plugin-" + plugin;
        this.workers = Executors.newCachedThreadPool(threads(name + "-"));
        this.timer = new ScheduledThreadPoolExecutor(1, threads(name + "-timer-"));
        timer.setRemoveOnCancelPolicy(true);
    }

    /**
     * Starts a call and returns without blocking.
     *
     * @param operation the name of the plugin's method, for the log
     * @param call calls the plugin; a null result is a failure
     * @return a future that fails only with {@link PluginFailureException}. It is completed on a
     *     new virtual thread, so dependent stages never run on a thread that can be interrupted.
     */
    public <T> CompletableFuture<T> invoke(String operation, Callable<T> call) {
        Call<T> pending = new Call<>(operation, call);
        synchronized (this) {
            if (closed || overdue == maxConcurrentCalls || queued.size() == MAX_QUEUED_CALLS) {
                pending.fail(Reason.OVERLOADED, null);
                return pending.result;
            }
            pending.expiry =
                    timer.schedule(() -> expire(pending), timeout.toNanos(), TimeUnit.NANOSECONDS);
            if (running.size() < maxConcurrentCalls) {
                running.add(pending);
                workers.execute(() -> work(pending));
            } else {
                queued.add(pending);
            }
        }
        return pending.result;
    }

    /** Fails unfinished calls and interrupts their threads, without waiting for them to return. */
    @Override
    public synchronized void close() {
        closed = true;
        List<Call<?>> unfinished = new ArrayList<>(queued);
        unfinished.addAll(running);
        queued.clear();
        unfinished.forEach(call -> call.fail(Reason.OVERLOADED, null));
        timer.shutdownNow();
        workers.shutdownNow();
    }

    /** Runs a call, and then queued calls with the same permit. */
    private void work(Call<?> first) {
        Call<?> call = first;
        while (call != null) call = call.run();
    }

    /** Returns the permit of a call, and returns the queued call that takes it over, if any. */
    private synchronized @Nullable Call<?> release(Call<?> call) {
        running.remove(call);
        if (call.timedOut) overdue--;
        Call<?> next = queued.poll();
        if (next != null) running.add(next);
        return next;
    }

    private synchronized void expire(Call<?> call) {
        if (call.done) return;
        call.fail(Reason.TIMED_OUT, null);
        if (running.contains(call)) {
            call.timedOut = true;
            overdue++;
            if (call.thread != null) call.thread.interrupt();
        } else {
            queued.remove(call);
        }
    }

    private void log(String operation, PluginFailureException failure) {
        synchronized (this) {
            if (closed) return;
        }
        OptionalLong suppressed = logLimiter.tryAcquire(System.nanoTime());
        if (suppressed.isEmpty()) return;
        LOG.log(
                Level.WARNING,
                "plugin call failed",
                LogFields.of(
                        "kind", kind,
                        "plugin", plugin,
                        "operation", operation,
                        "error", describe(failure),
                        "suppressed-failures", suppressed.getAsLong()));
    }

    private static String describe(PluginFailureException failure) {
        Throwable cause = failure.getCause();
        if (cause == null) return String.valueOf(failure.getMessage());
        StackTraceElement[] stack = cause.getStackTrace();
        return cause + (stack.length == 0 ? "" : " at " + stack[0]);
    }

    /** Returns a factory of numbered daemon threads with the caller's context class loader. */
    public static ThreadFactory threads(String prefix) {
        return ContextLoaders.ofCaller(
                Thread.ofPlatform()
                        .daemon()
                        .inheritInheritableThreadLocals(false)
                        .name(prefix, 0)
                        .factory());
    }

    /** One call. Its mutable fields are guarded by the invoker. */
    private final class Call<T> {
        final CompletableFuture<T> result = new CompletableFuture<>();
        final String operation;
        final Callable<T> body;
        @Nullable Future<?> expiry;
        @Nullable Thread thread;
        boolean done;
        boolean timedOut;

        Call(String operation, Callable<T> body) {
            this.operation = operation;
            this.body = body;
        }

        /** Calls the plugin, and returns the next call for this thread, if any. */
        @Nullable Call<?> run() {
            synchronized (PluginInvoker.this) {
                if (done) return release(this);
                // Clears an interrupt that was meant for the previous call.
                Thread.interrupted();
                thread = Thread.currentThread();
            }
            T value = null;
            Throwable thrown = null;
            try {
                value = Objects.requireNonNull(body.call(), "the plugin returned null");
            } catch (Throwable t) {
                thrown = t;
            }
            synchronized (PluginInvoker.this) {
                if (value == null) fail(Reason.FAILED, thrown);
                else succeed(value);
                return release(this);
            }
        }

        void succeed(T value) {
            finish(() -> result.complete(value));
        }

        void fail(Reason reason, @Nullable Throwable cause) {
            finish(() -> {
                var failure = new PluginFailureException(kind, plugin, reason, cause);
                try {
                    log(operation, failure);
                } finally {
                    result.completeExceptionally(failure);
                }
            });
        }

        private void finish(Runnable completion) {
            if (done) return;
            done = true;
            if (expiry != null) expiry.cancel(false);
            Thread.startVirtualThread(completion);
        }
    }
}
