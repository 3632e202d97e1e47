package io.quorate.server.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

class MilestoneTest {
    private final CompletableFuture<Void> source = new CompletableFuture<>();
    private final Milestone milestone = new Milestone(source);

    @Test
    void manyFuturesShareFewThreads() {
        List<CompletableFuture<Thread>> stages =
                Stream.generate(() -> milestone.future().thenApply(_ -> Thread.currentThread()))
                        .limit(20_000)
                        .toList();

        source.complete(null);

        List<Thread> threads = stages.stream().map(CompletableFuture::join).distinct().toList();
        assertFalse(threads.contains(Thread.currentThread()));
        assertTrue(threads.size() < 1_000, () -> threads.size() + " threads");
    }

    @Test
    void pollingRetainsNothingAndLosesNoFuture() {
        CompletableFuture<Void> usedLate = milestone.future();
        for (int i = 0; i < 10_000; i++) assertFalse(milestone.future().isDone());
        assertEquals(1, source.getNumberOfDependents());
        CompletableFuture<Void> combined = CompletableFuture.allOf(usedLate);
        usedLate = null;
        System.gc();

        source.complete(null);

        combined.join();
    }

    @Test
    void timeoutAffectsOnlyItsCaller() {
        CompletableFuture<Void> other = milestone.future();

        var timed = milestone.future().orTimeout(1, TimeUnit.NANOSECONDS);

        assertInstanceOf(
                TimeoutException.class,
                assertThrows(CompletionException.class, timed::join).getCause());
        assertFalse(other.isDone());
    }

    @Test
    void futuresAreIndependent() {
        var released = new CompletableFuture<Void>();
        milestone.future().cancel(false);
        for (int i = 0; i < 3; i++) milestone.future().whenComplete((_, _) -> released.join());
        CompletableFuture<Void> early = milestone.future();
        var failure = new IOException();

        source.completeExceptionally(failure);

        for (CompletableFuture<Void> future : List.of(early, milestone.future())) {
            assertEquals(failure, assertThrows(CompletionException.class, future::join).getCause());
        }
        released.complete(null);
    }

    @Test
    void stagesHaveTheContextClassLoaderOfTheApplication() throws InterruptedException {
        var loader =
                milestone.future().thenApply(_ -> Thread.currentThread().getContextClassLoader());
        Thread member = Thread.ofPlatform().unstarted(() -> source.complete(null));
        member.setContextClassLoader(ClassLoader.getPlatformClassLoader());
        member.start();
        member.join();
        assertEquals(Thread.currentThread().getContextClassLoader(), loader.join());
    }
}
