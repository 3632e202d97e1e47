package io.quorate.api.client.rpc;

import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.http.grpc.server.InProcessChannel;

import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.concurrent.Delayed;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Runs all tasks on the test's thread, in virtual time and in an order that a seed determines. */
public final class SimulatedThreads extends ScheduledThreadPoolExecutor {
    private static final class Task extends FutureTask<Void> implements ScheduledFuture<Void> {
        final long dueMillis;
        final long number;

        Task(Runnable action, long dueMillis, long number) {
            super(action, null);
            this.dueMillis = dueMillis;
            this.number = number;
        }

        @Override
        protected void setException(Throwable failure) {
            throw failure instanceof AssertionError error ? error : new AssertionError(failure);
        }

        @Override
        public long getDelay(TimeUnit unit) {
            throw new UnsupportedOperationException();
        }

        @Override
        public int compareTo(Delayed other) {
            throw new UnsupportedOperationException();
        }
    }

    private final Random random;
    private final PriorityQueue<Task> tasks =
            new PriorityQueue<>(
                    Comparator.<Task>comparingLong(task -> task.dueMillis)
                            .thenComparingLong(task -> task.number));
    private long nowMillis;
    private long taskCount;

    public SimulatedThreads(Random random) {
        super(0);
        this.random = random;
    }

    /** Returns a client that has no threads but these. */
    public RpcClient connect(InProcessChannel channel) {
        var config =
                ClientConfig.builder().backoff(Duration.ofMillis(1), Duration.ofMillis(1)).build();
        return new RpcClient(
                config,
                ClientPolicy.APPLICATION,
                new RpcClient.Executors(this, this, () -> this, warning -> {}),
                channel);
    }

    public long nowMillis() {
        return nowMillis;
    }

    /** Runs a task after exactly this delay, and after those that are due then already. */
    public ScheduledFuture<?> after(long millis, Runnable action) {
        var task = new Task(action, nowMillis + millis, taskCount++);
        tasks.add(task);
        return task;
    }

    /** Rounds the delay, because backoff has jitter, and a deadline follows the real clock. */
    @Override
    public ScheduledFuture<?> schedule(Runnable action, long delay, TimeUnit unit) {
        long millis = unit.toMillis(delay);
        long rounded =
                millis < 50 ? 0 : millis < 500 ? millis : millis < 60_000 ? 3_000 : 3_600_000;
        return after(rounded + random.nextInt(3), action);
    }

    /** Runs the tasks that are due within this time. */
    public void runFor(long millis) {
        long endMillis = nowMillis + millis;
        while (!tasks.isEmpty() && tasks.peek().dueMillis <= endMillis) {
            Task task = tasks.remove();
            nowMillis = task.dueMillis;
            task.run();
        }
        nowMillis = endMillis;
    }
}
