package io.quorate.api.http.grpc.server;

import io.quorate.api.common.MemberScope;

import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * A task that any thread may schedule at any time, and that never runs concurrently with itself.
 * All calls to {@link #schedule} during a run are coalesced into one further run. The task uses no
 * thread between runs. Thread-safe.
 *
 * <p>A typical use is sending on a stream: many threads produce responses, but {@code
 * io.grpc.ServerCall} is not thread-safe.
 */
public final class CoalescingTask {
    private final Executor executor;
    private final Runnable work;
    private final Consumer<Throwable> onFailure;
    private final AtomicInteger pendingScheduleCount = new AtomicInteger();

    /**
     * Creates a task.
     *
     * @param executor must accept every task, and must not run it on the calling thread
     * @param onFailure receives whatever the work throws, and must fail the calls that wait for the
     *     work. The task can still be scheduled afterwards
     */
    public CoalescingTask(Executor executor, Runnable work, Consumer<Throwable> onFailure) {
        this.executor = executor;
        this.work = work;
        this.onFailure = onFailure;
    }

    /** Ensures that the task runs at least once more, on the executor. Does not block. */
    public void schedule() {
        if (pendingScheduleCount.getAndIncrement() == 0) {
            executor.execute(this::run);
        }
    }

    private void run() {
        int scheduleCount = pendingScheduleCount.get();
        while (scheduleCount != 0) {
            try {
                work.run();
            } catch (RuntimeException | Error failure) {
                MemberScope.current().failIfFatal(failure);
                onFailure.accept(failure);
            }
            scheduleCount = pendingScheduleCount.addAndGet(-scheduleCount);
        }
    }
}
