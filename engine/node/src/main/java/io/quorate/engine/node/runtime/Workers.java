package io.quorate.engine.node.runtime;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * What runs the loops of a replica. In a member these are threads; a simulation takes the turns of
 * all loops of all members in one thread, in an order of its own.
 */
public interface Workers {
    /** Runs a loop until its last turn. */
    Worker start(String name, EventLoop loop);

    /** Runs a short task once, some time; tasks may run at the same time. */
    void execute(String name, Runnable task);

    /** The same, not before so many nanoseconds have passed. */
    void executeAfter(long nanos, String name, Runnable task);

    /** A loop that runs. */
    interface Worker {
        /** Returns after the last turn; at once when called from inside a turn. */
        void join();
    }

    /** A thread for each loop, and a virtual thread for each task. */
    static Workers threads() {
        return new Workers() {
            @Override
            public Worker start(String name, EventLoop loop) {
                return EventLoopThread.start(name, loop);
            }

            @Override
            public void execute(String name, Runnable task) {
                Thread.ofVirtual().name(name).start(task);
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
