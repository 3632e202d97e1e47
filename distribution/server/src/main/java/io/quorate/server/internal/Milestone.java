package io.quorate.server.internal;

import io.quorate.api.common.ContextLoaders;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadFactory;

/**
 * Hands out independent futures for one event in a member's life. Their dependent stages never run
 * on the thread that reports the event. Thread-safe.
 *
 * <p>A health check may take a new future every second for years. So a future that nothing depends
 * on can be garbage-collected, and only a stage that blocks occupies a thread.
 *
 * <p>One use is not noticed: passing a future to a method such as {@code allOf} after {@link
 * #RECENT_FUTURES} further calls. The caller must then keep a reference to that future.
 */
final class Milestone {
    /** A new future is kept for this many further calls, while its caller adds stages. */
    static final int RECENT_FUTURES = 256;

    /** How long blocked stages delay those of other futures. */
    private static final Duration PATIENCE = Duration.ofMillis(10);

    private final CompletableFuture<Void> source;
    private final ThreadFactory threads =
            ContextLoaders.ofCaller(
                    Thread.ofPlatform().daemon(false).name("quorate-callback").factory());

    // Guarded by this.
    private final Set<Copy> reachable = Collections.newSetFromMap(new WeakHashMap<>());
    private final List<Copy> retained = new ArrayList<>();
    private List<Copy> recent = new ArrayList<>();

    /** A future that notices its first dependent stage. */
    private final class Copy extends CompletableFuture<Void> {
        private boolean hasStage; // guarded by the milestone

        @Override
        public <U> CompletableFuture<U> newIncompleteFuture() {
            synchronized (Milestone.this) {
                if (!hasStage) retained.add(this);
                hasStage = true;
            }
            return new CompletableFuture<>();
        }
    }

    Milestone(CompletableFuture<Void> source) {
        this.source = source;
        var _ = source.whenComplete((_, failure) -> publish(failure));
    }

    /** Returns a new future that completes like the source. */
    synchronized CompletableFuture<Void> future() {
        if (source.isDone()) return source.copy();
        if (recent.size() == 2 * RECENT_FUTURES) releaseUnused();
        var copy = new Copy();
        reachable.add(copy);
        recent.add(copy);
        return copy;
    }

    private void releaseUnused() {
        retained.removeIf(Copy::isDone);
        for (Copy copy : recent.subList(0, RECENT_FUTURES)) {
            // Finds the stages that another future has created, as with allOf.
            if (!copy.hasStage && copy.getNumberOfDependents() > 0) retained.add(copy);
        }
        recent = new ArrayList<>(recent.subList(RECENT_FUTURES, recent.size()));
    }

    private synchronized void publish(@Nullable Throwable failure) {
        Queue<Copy> pending = new ConcurrentLinkedQueue<>(reachable);
        reachable.clear();
        retained.clear();
        recent.clear();
        if (!pending.isEmpty()) startThread(() -> completeAll(pending, failure));
    }

    /** Completes the futures in turn, and leaves them to another thread if that takes long. */
    private void completeAll(Queue<Copy> pending, @Nullable Throwable failure) {
        while (!pending.isEmpty()) {
            Thread worker =
                    startThread(() -> {
                        for (Copy copy = pending.poll(); copy != null; copy = pending.poll()) {
                            if (failure == null) copy.complete(null);
                            else copy.completeExceptionally(failure);
                        }
                    });
            try {
                worker.join(PATIENCE);
            } catch (InterruptedException e) {
                // The futures must complete regardless.
            }
        }
    }

    private Thread startThread(Runnable task) {
        Thread thread = threads.newThread(task);
        thread.start();
        return thread;
    }
}
