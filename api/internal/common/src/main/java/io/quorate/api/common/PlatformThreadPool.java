package io.quorate.api.common;

import java.util.Comparator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Runs computations on a bounded number of platform threads, while their callers wait. Thread-safe.
 *
 * <p>The operating system preempts these threads. On virtual threads, a few such computations would
 * occupy all carriers and stop every other request, including lease renewals. Each kind of work has
 * its own pool, so that a backlog of one does not delay the others.
 *
 * <p>The queue holds one task per waiting caller, so whatever admits the callers bounds it. Idle
 * threads exit, so a pool needs no shutdown.
 */
public final class PlatformThreadPool {
    private final AtomicLong nextPosition = new AtomicLong();
    private final ThreadPoolExecutor threads;

    /**
     * A computation.
     *
     * @param <T> the result
     * @param <E> the checked exception, if any
     */
    @FunctionalInterface
    public interface Task<T, E extends Exception> {
        T run() throws E;
    }

    /**
     * Creates a pool without starting a thread.
     *
     * @param name the prefix of the threads' names
     * @param threadCount at least 1
     */
    public PlatformThreadPool(String name, int threadCount) {
        threads =
                new ThreadPoolExecutor(
                        threadCount,
                        threadCount,
                        1,
                        TimeUnit.SECONDS,
                        new PriorityBlockingQueue<>(
                                threadCount,
                                Comparator.comparingLong(task -> ((Queued) task).position())),
                        Thread.ofPlatform().daemon().name(name + "-", 0).factory());
        threads.allowCoreThreadTimeOut(true);
    }

    /** Returns half the number of CPUs, and at least 1: for work that anyone can request. */
    public static int halfOfCpus() {
        return Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
    }

    /**
     * Runs a task in FIFO order, and returns its result or throws its exception. Waits even if the
     * caller is interrupted, and keeps the interrupt status.
     */
    public <T, E extends Exception> T call(Task<T, E> task) throws E {
        return call(nextPosition.getAndIncrement(), task);
    }

    /**
     * Returns an executor for the steps of one operation. It waits for each step, like {@link
     * #call(Task)}. All steps take the place in the queue of this call, so the oldest operation
     * finishes first; in FIFO order, a large backlog would let all of them time out.
     */
    public Executor newOperation() {
        long position = nextPosition.getAndIncrement();
        return step ->
                call(
                        position,
                        () -> {
                            step.run();
                            return true;
                        });
    }

    /** Returns the number of tasks that are waiting for a thread. */
    int backlog() {
        return threads.getQueue().size();
    }

    @SuppressWarnings("unchecked") // a task throws no other checked exception
    private <T, E extends Exception> T call(long position, Task<T, E> task) throws E {
        var result = new CompletableFuture<T>();
        threads.execute(
                new Queued(
                        position,
                        () -> {
                            try {
                                result.complete(task.run());
                            } catch (Exception | Error e) {
                                result.completeExceptionally(e);
                            }
                        }));
        // Unlike join(), this does not wrap the exception.
        Throwable failure = result.handle((value, thrown) -> thrown).join();
        if (failure instanceof Error error) throw error;
        if (failure != null) throw (E) failure;
        return result.join();
    }

    private record Queued(long position, Runnable work) implements Runnable {
        @Override
        public void run() {
            work.run();
        }
    }
}
