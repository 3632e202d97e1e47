package io.quorate.server;

import io.quorate.api.common.ContextLoaders;
import io.quorate.api.common.LogFields;

import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Passes leadership changes from the Raft thread to the application's listeners. Thread-safe. */
final class LeadershipEvents implements AutoCloseable {
    static final int MAX_PENDING = 64;

    private static final System.Logger LOG = LogFields.logger("io.quorate.server");

    private final List<Consumer<Leadership>> listeners;
    private final ThreadPoolExecutor executor =
            new ThreadPoolExecutor(
                    1,
                    1,
                    0,
                    TimeUnit.SECONDS,
                    new ArrayBlockingQueue<>(MAX_PENDING),
                    ContextLoaders.ofCaller(
                            Thread.ofPlatform().daemon().name("quorate-leadership").factory()),
                    new ThreadPoolExecutor.DiscardOldestPolicy());
    private volatile Leadership latest = new Leadership(0, 0);

    LeadershipEvents(List<Consumer<Leadership>> listeners) {
        this.listeners = List.copyOf(listeners);
    }

    Leadership latest() {
        return latest;
    }

    /** Queues a state if its leader has changed. Never waits for a listener. */
    synchronized void publish(Leadership leadership) {
        boolean changed = leadership.leaderId() != latest.leaderId();
        latest = leadership;
        if (changed && !listeners.isEmpty()) executor.execute(() -> deliver(leadership));
    }

    private void deliver(Leadership leadership) {
        for (Consumer<Leadership> listener : listeners) {
            try {
                listener.accept(leadership);
            } catch (RuntimeException | Error e) {
                LOG.log(System.Logger.Level.WARNING, "leadership listener failed", e);
            }
        }
    }

    /** Ends the thread once the queued changes are delivered, without waiting for that. */
    @Override
    public void close() {
        executor.shutdown();
    }
}
