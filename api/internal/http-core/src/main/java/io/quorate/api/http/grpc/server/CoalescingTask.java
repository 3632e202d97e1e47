package io.quorate.api.http.grpc.server;

import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Work that any thread may ask for at any time and that runs on one thread at a time: a wish during
 * a run makes one more run after it. Between runs it has no thread. Sending on a stream is such
 * work: answers come from many threads, and {@code io.grpc.ServerCall} takes them from one.
 */
public final class CoalescingTask {
    private final Executor executor;
    private final Runnable work;
    private final AtomicInteger pendingRequests = new AtomicInteger();

    /**
     * @param executor takes every task and does not run it in the caller's thread
     */
    public CoalescingTask(Executor executor, Runnable work) {
        this.executor = executor;
        this.work = work;
    }

    /** Makes the work run once more, soon, elsewhere. Does not wait. */
    public void schedule() {
        if (pendingRequests.getAndIncrement() == 0) {
            executor.execute(this::run);
        }
    }

    private void run() {
        int requests = pendingRequests.get();
        while (requests != 0) {
            work.run();
            requests = pendingRequests.addAndGet(-requests);
        }
    }
}
