package io.quorate.transport.hazelcast;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import com.hazelcast.core.HazelcastInstance;

import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * Replaces the embedded Hazelcast member once it has shut down or lost a thread. An instance never
 * recovers from either. The member's health fails while a new one does not start. Thread-safe.
 *
 * <p>It polls, because Hazelcast has no event for a dead thread, or for a shutdown after an error.
 */
final class HazelcastSupervisor implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.quorate.transport.hazelcast");

    private static final int POLL_SECONDS = 2;

    /** The names of the threads that Hazelcast does not replace if they die. No API lists them. */
    private static final String PERMANENT_THREADS =
            "\\.(IO\\.thread-(in|out|Acceptor)|event|.*-operation\\.thread|response)(-\\d+)?";

    private final Supplier<HazelcastInstance> starter;
    private final ScheduledExecutorService timer =
            Executors.newSingleThreadScheduledExecutor(
                    Thread.ofPlatform().daemon().name("hazelcast-supervisor").factory());

    private volatile HazelcastInstance instance; // written under the monitor

    // Confined to the timer's thread after the start.
    private List<Thread> threads;
    private int pollsWithMissingThread;

    /** Starts the first instance. */
    HazelcastSupervisor(Supplier<HazelcastInstance> starter) {
        this.starter = starter;
        this.instance = starter.get();
        this.threads = permanentThreads(instance);
    }

    static List<Thread> permanentThreads(HazelcastInstance hazelcast) {
        var names = Pattern.compile(Pattern.quote("hz." + hazelcast.getName()) + PERMANENT_THREADS);
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> names.matcher(thread.getName()).matches())
                .toList();
    }

    HazelcastInstance instance() {
        return instance;
    }

    /**
     * Starts polling. Call this once.
     *
     * @param supervise wraps the periodic task, which throws if Hazelcast does not start
     * @param onReplaced receives each further instance
     */
    void start(UnaryOperator<Runnable> supervise, Consumer<HazelcastInstance> onReplaced) {
        Runnable check = supervise.apply(() -> check(onReplaced));
        var _ = timer.scheduleWithFixedDelay(check, POLL_SECONDS, POLL_SECONDS, TimeUnit.SECONDS);
    }

    private void check(Consumer<HazelcastInstance> onReplaced) {
        boolean running = instance.getLifecycleService().isRunning();
        if (running && !hasLostThread()) return;
        if (timer.isShutdown()) return;
        LOG.log(
                WARNING,
                "Hazelcast has "
                        + (running ? "lost a thread" : "shut down")
                        + "; starting it again");
        instance.getLifecycleService().terminate();
        try {
            replace(starter.get(), onReplaced);
        } catch (RuntimeException e) {
            // An instance without the transport's subscriptions must not count as working.
            instance.getLifecycleService().terminate();
            if (!timer.isShutdown()) throw e;
        }
    }

    /**
     * A merge of two clusters restarts the I/O threads, so one poll that misses them is no loss.
     */
    private boolean hasLostThread() {
        if (threads.stream().allMatch(Thread::isAlive)) return false;
        List<Thread> current = permanentThreads(instance);
        if (current.size() < threads.size()) return ++pollsWithMissingThread > 1;
        threads = current;
        pollsWithMissingThread = 0;
        return false;
    }

    private synchronized void replace(
            HazelcastInstance next, Consumer<HazelcastInstance> onReplaced) {
        instance = next;
        threads = permanentThreads(next);
        pollsWithMissingThread = 0;
        if (timer.isShutdown()) {
            next.getLifecycleService().terminate();
        } else {
            onReplaced.accept(next);
            LOG.log(INFO, "Hazelcast has started again");
        }
    }

    /** Shuts Hazelcast down. An instance that is just starting ends shortly afterwards. */
    @Override
    public synchronized void close() {
        timer.shutdownNow();
        instance.shutdown();
    }
}
