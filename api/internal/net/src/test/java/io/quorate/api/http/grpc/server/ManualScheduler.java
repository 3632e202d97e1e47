package io.quorate.api.http.grpc.server;

import io.grpc.Deadline;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** A clock and scheduler that advance only under test control. Tasks run on the test thread. */
public final class ManualScheduler extends ScheduledThreadPoolExecutor {
    private record Task(long dueNanos, Runnable work, ScheduledFuture<?> future) {}

    private final List<Task> tasks = new ArrayList<>();
    private long nowNanos = 1_000_000_000L;

    public ManualScheduler() {
        super(0);
    }

    public Deadline.Ticker ticker() {
        return new Deadline.Ticker() {
            @Override
            public long nanoTime() {
                synchronized (ManualScheduler.this) {
                    return nowNanos;
                }
            }
        };
    }

    /** Advances the clock and runs the tasks that become due, in order. */
    public void advanceTime(long amount, TimeUnit unit) {
        long targetNanos;
        synchronized (this) {
            targetNanos = nowNanos + unit.toNanos(amount);
        }
        for (Task task = pollDueTask(targetNanos); task != null; task = pollDueTask(targetNanos)) {
            if (!task.future().isCancelled()) {
                task.work().run();
            }
        }
        synchronized (this) {
            nowNanos = targetNanos;
        }
    }

    private synchronized Task pollDueTask(long targetNanos) {
        var next =
                tasks.stream()
                        .filter(candidate -> candidate.dueNanos() <= targetNanos)
                        .min(Comparator.comparingLong(Task::dueNanos));
        next.ifPresent(task -> {
            tasks.remove(task);
            nowNanos = Math.max(nowNanos, task.dueNanos());
        });
        return next.orElse(null);
    }

    @Override
    public synchronized ScheduledFuture<?> schedule(Runnable work, long delay, TimeUnit unit) {
        // Returns a real future, so that callers can cancel it. Its delay is so long that it never
        // fires.
        ScheduledFuture<?> future = super.schedule(work, 1_000_000, TimeUnit.DAYS);
        tasks.add(new Task(nowNanos + unit.toNanos(delay), work, future));
        return future;
    }
}
