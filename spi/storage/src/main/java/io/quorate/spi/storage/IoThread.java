package io.quorate.spi.storage;

import io.quorate.spi.plugin.Stable;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;

/**
 * A single platform thread that runs I/O tasks in submission order. This is a support class for
 * backends. The thread is never exposed, so it cannot be interrupted; an interrupt would close the
 * {@link java.nio.channels.FileChannel} in use. Thread-safe.
 */
@Stable(since = "1.0")
public final class IoThread {
    private final ExecutorService executor;

    public IoThread(String name) {
        executor =
                Executors.newSingleThreadExecutor(
                        Thread.ofPlatform().daemon().name(name).factory());
    }

    /** Runs a task asynchronously. The task must handle its own exceptions. */
    public void execute(Runnable task) {
        executor.execute(task);
    }

    /**
     * Runs a task and waits uninterruptibly for its result. An exception from the task is rethrown.
     */
    public <T> T call(Supplier<T> task) {
        CompletableFuture<T> result = new CompletableFuture<>();
        executor.execute(() -> {
            try {
                result.complete(task.get());
            } catch (Throwable e) {
                result.completeExceptionally(e);
            }
        });
        return await(result);
    }

    /** Waits for all submitted tasks and stops the thread. */
    public void shutdown() {
        call(() -> null);
        executor.shutdown();
    }

    /**
     * Waits uninterruptibly for a future, preserving the caller's interrupt status. If the future
     * failed with an unchecked exception or an error, that cause is thrown unwrapped.
     */
    public static <T> T await(CompletableFuture<T> future) {
        try {
            return future.join();
        } catch (CompletionException e) {
            switch (e.getCause()) {
                case RuntimeException cause -> throw cause;
                case Error cause -> throw cause;
                case null, default -> throw e;
            }
        }
    }
}
