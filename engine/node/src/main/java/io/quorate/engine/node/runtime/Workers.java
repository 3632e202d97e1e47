package io.quorate.engine.node.runtime;

import io.quorate.api.common.MemberScope;
import io.quorate.api.common.Watchdog;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Runs the event loops and background tasks of a member. In production it uses threads; the
 * simulator runs the loops of all members on one thread, in an order of its choice.
 */
public interface Workers {
    /** Runs a loop until it terminates. */
    Worker start(String name, EventLoop loop);

    /** Runs a short task asynchronously. Tasks may run concurrently. */
    void execute(String name, Runnable task);

    /** Runs a task that may compute or block on disk I/O for seconds. */
    default void executeLong(String name, Runnable task) {
        execute(name, task);
    }

    /** Runs a short task asynchronously after a delay in nanoseconds. */
    void executeAfter(long nanos, String name, Runnable task);

    /** A handle to a running loop. */
    interface Worker {
        /** Waits for the loop to terminate. Returns immediately if called from the loop itself. */
        void join();
    }

    /**
     * Returns an implementation with one platform thread per loop and long task, and one virtual
     * thread per short task.
     */
    static Workers threads() {
        // A task may be submitted by a thread of the application.
        MemberScope scope = MemberScope.current();
        Watchdog watchdog = scope.watchdog();
        return new Workers() {
            @Override
            public Worker start(String name, EventLoop loop) {
                return EventLoopThread.start(name, loop);
            }

            @Override
            public void execute(String name, Runnable task) {
                scope.adopt(Thread.ofVirtual()).name(name).start(watchdog.essential(name, task));
            }

            @Override
            public void executeLong(String name, Runnable task) {
                scope.adopt(Thread.ofPlatform())
                        .daemon()
                        .name(name)
                        .start(watchdog.essential(name, task));
            }

            @Override
            public void executeAfter(long nanos, String name, Runnable task) {
                Executor executor = scheduled -> execute(name, scheduled);
                CompletableFuture.delayedExecutor(nanos, TimeUnit.NANOSECONDS, executor)
                        .execute(task);
            }
        };
    }
}
