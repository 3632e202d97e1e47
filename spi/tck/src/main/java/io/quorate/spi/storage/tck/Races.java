package io.quorate.spi.storage.tck;

import static io.quorate.spi.storage.tck.RaftLogContract.await;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.StorageException;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Runs calls on other threads. */
final class Races {
    private Races() {}

    /** Repeats a read on two other threads until the writer returns, and rethrows any failure. */
    static void readWhile(Runnable read, Runnable writer) {
        readWhile(List.of(read, read), writer);
    }

    /**
     * Repeats each read on its own thread until the writer returns, and rethrows any failure. The
     * writer starts only after all those threads have.
     */
    static void readWhile(List<Runnable> reads, Runnable writer) {
        AtomicBoolean done = new AtomicBoolean();
        CompletableFuture<?>[] readers =
                reads.stream()
                        .map(read -> start(() -> repeat(read, done)))
                        .toArray(CompletableFuture<?>[]::new);
        try {
            writer.run();
        } finally {
            done.set(true);
            await(CompletableFuture.allOf(readers));
        }
    }

    private static void repeat(Runnable read, AtomicBoolean done) {
        do {
            read.run();
        } while (!done.get());
    }

    /** Returns a cheap read that pauses afterwards, so that repeating it does not occupy a core. */
    static Runnable polling(Runnable read) {
        return () -> {
            read.run();
            LockSupport.parkNanos(10_000);
        };
    }

    /** Runs a task on a new thread, and returns when that thread is running. */
    static CompletableFuture<Void> start(Runnable task) {
        return start(Thread.ofPlatform().daemon(), task);
    }

    /** Like {@link #start(Runnable)}, on the given kind of thread. */
    static CompletableFuture<Void> start(Thread.Builder threads, Runnable task) {
        CompletableFuture<Void> running = new CompletableFuture<>();
        CompletableFuture<Void> result =
                CompletableFuture.runAsync(
                        () -> {
                            running.complete(null);
                            task.run();
                        },
                        threads::start);
        running.join();
        return result;
    }

    /** Like {@link #start(Runnable)}, but also gives a long task the time to get into its work. */
    static CompletableFuture<Void> enter(Runnable task) {
        CompletableFuture<Void> result = start(task);
        LockSupport.parkNanos(2_000_000);
        return result;
    }

    /** Computes a value on a new virtual thread, as a request handler does, and waits for it. */
    static <T> T onOtherThread(Supplier<T> task) {
        CompletableFuture<T> result =
                CompletableFuture.supplyAsync(task, Thread::startVirtualThread);
        await(result);
        return result.join();
    }

    /** Asserts that a call on another thread does not wait for this one, which runs a callback. */
    static void assertNotLocked(String subject, Runnable call) {
        start(call)
                .orTimeout(20, TimeUnit.SECONDS)
                .exceptionally(e -> {
                    throw new AssertionError(subject + " is locked in a callback", e);
                })
                .join();
    }

    /** Makes calls with the interrupt status set, and asserts that they preserve it. */
    static void whileInterrupted(Runnable calls) {
        Thread.currentThread().interrupt();
        try {
            calls.run();
            assertTrue(Thread.interrupted(), "the interrupt status was cleared");
        } finally {
            Thread.interrupted();
        }
    }

    /** Returns a task that may end with a {@code ClosedException} once a close has begun. */
    static Runnable untilClosed(BooleanSupplier closing, Runnable task) {
        return () -> {
            try {
                task.run();
            } catch (StorageException.ClosedException e) {
                if (!closing.getAsBoolean()) throw e;
            }
        };
    }
}
