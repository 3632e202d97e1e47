package io.quorate.server.internal;

import io.quorate.api.common.ContextLoaders;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Hands out read-only futures for one event in a member's life. Their dependent stages never run on
 * the thread that reports the event. Thread-safe.
 *
 * <p>A health check may ask for a future every second for years, so callers share a future until it
 * has a dependent stage. Each future completes in its own task, so a stage that blocks does not
 * delay later callers.
 */
final class Milestone {
    private final CompletableFuture<Void> source;
    private final Executor executor =
            new ThreadPoolExecutor(
                    0,
                    Integer.MAX_VALUE,
                    10,
                    TimeUnit.MILLISECONDS,
                    new SynchronousQueue<>(),
                    ContextLoaders.ofCaller(
                            Thread.ofPlatform().daemon(false).name("quorate-callback").factory()));

    private @Nullable ReadOnlyFuture latest; // guarded by this

    Milestone(CompletableFuture<Void> source) {
        this.source = source;
    }

    /** Returns a future that completes like the source. */
    synchronized CompletableFuture<Void> future() {
        if (source.isDone()) return source.copy();
        if (latest == null || latest.getNumberOfDependents() > 0) {
            var future = new ReadOnlyFuture();
            var _ =
                    source.whenComplete(
                            (_, failure) -> executor.execute(() -> future.settle(failure)));
            latest = future;
        }
        return latest;
    }

    /** A future that no caller can complete for the others. */
    private static final class ReadOnlyFuture extends CompletableFuture<Void> {
        void settle(@Nullable Throwable failure) {
            if (failure == null) super.complete(null);
            else super.completeExceptionally(failure);
        }

        @Override
        public boolean complete(@Nullable Void result) {
            return false;
        }

        @Override
        public boolean completeExceptionally(Throwable failure) {
            return false;
        }

        @Override
        public boolean cancel(boolean mayInterrupt) {
            return false;
        }

        @Override
        public CompletableFuture<Void> orTimeout(long timeout, TimeUnit unit) {
            return copy().orTimeout(timeout, unit);
        }

        @Override
        public CompletableFuture<Void> completeOnTimeout(
                @Nullable Void result, long timeout, TimeUnit unit) {
            return copy().completeOnTimeout(result, timeout, unit);
        }
    }
}
