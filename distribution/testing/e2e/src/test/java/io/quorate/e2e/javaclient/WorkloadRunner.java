package io.quorate.e2e.javaclient;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.testing.Wait;

import org.junit.jupiter.api.function.Executable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;

/** Runs the tasks of workloads on virtual threads, and fails the test if one throws or stalls. */
final class WorkloadRunner {
    /** The pause between the steps of a task, which keeps the machine mostly idle. */
    static final Duration PACE = Duration.ofMillis(100);

    private static final Duration MAX_STALL = Duration.ofSeconds(20);

    private final AtomicReference<AssertionError> firstFailure = new AtomicReference<>();
    private final List<Thread> repeatedTasks = new ArrayList<>();
    private final List<Progress> allProgress = new ArrayList<>();
    private volatile boolean running = true;

    /** An activity that must succeed at least every 20 seconds. Thread-safe. */
    static final class Progress {
        private final String activity;
        private final List<ProxiedClient> clients;
        private volatile long lastNanos = System.nanoTime();

        private Progress(String activity, List<ProxiedClient> clients) {
            this.activity = activity;
            this.clients = clients;
        }

        /** Records a success. */
        void advance() {
            lastNanos = System.nanoTime();
        }
    }

    /** Declares an activity of some clients. It may stall only while all of them are cut off. */
    Progress expectProgress(String activity, ProxiedClient... clients) {
        allProgress.add(new Progress(activity, List.of(clients)));
        return allProgress.getLast();
    }

    /** Repeats a step until {@link #stop}. */
    void repeat(String name, Executable step) {
        Executable loop =
                () -> {
                    while (running) {
                        step.execute();
                        LockSupport.parkNanos(PACE.toNanos());
                    }
                };
        repeatedTasks.add(fork(name, loop));
    }

    /** Starts a task that {@link #stop} does not wait for. */
    Thread fork(String name, Executable task) {
        return Thread.ofVirtual()
                .name(name)
                .start(() -> {
                    try {
                        task.execute();
                    } catch (Throwable e) {
                        fail(name, e);
                    }
                });
    }

    /** Runs a task to its end, and interrupts it after a delay. */
    void runAndInterrupt(Duration delay, Executable task) throws InterruptedException {
        Thread thread = fork(Thread.currentThread().getName(), task);
        if (!thread.join(delay)) thread.interrupt();
        thread.join();
    }

    /** Fails the test, from any thread. */
    void fail(String context, Throwable cause) {
        firstFailure.compareAndSet(null, new AssertionError(context + ": " + cause, cause));
    }

    boolean isRunning() {
        return running;
    }

    /**
     * Lets the tasks run for a time, and then waits for a further success of every activity.
     *
     * @return the longest time without a success for each activity, in milliseconds
     */
    Map<String, Long> awaitProgress(Duration minimum) {
        long start = System.nanoTime();
        Map<String, Long> longestStalls = new TreeMap<>();
        Wait.until(() -> {
            throwFirstFailure();
            long now = System.nanoTime();
            boolean allAdvanced = true;
            for (Progress progress : allProgress) {
                if (progress.clients.stream().allMatch(c -> c.wasCutOffSince(start))) continue;
                long lastSuccess = Math.max(0, progress.lastNanos - start);
                Duration stall = Duration.ofNanos(now - start - lastSuccess);
                assertTrue(
                        stall.compareTo(MAX_STALL) <= 0,
                        () -> "no " + progress.activity + " by " + progress.clients + " for 20 s");
                longestStalls.merge(progress.activity, stall.toMillis(), Math::max);
                allAdvanced &= lastSuccess > minimum.toNanos();
            }
            return allAdvanced;
        });
        return longestStalls;
    }

    /** Lets each repeated task end its current step. */
    void stop() throws InterruptedException {
        running = false;
        for (Thread task : repeatedTasks) {
            boolean ended = task.join(MAX_STALL);
            throwFirstFailure();
            assertTrue(ended, () -> task.getName() + " is stuck");
        }
    }

    /** Tells the repeated tasks to end, without waiting for them. */
    void abort() {
        running = false;
    }

    void throwFirstFailure() {
        if (firstFailure.get() != null) throw firstFailure.get();
    }
}
