package io.quorate.api.common.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

final class MemoryPoolTest {

    private final MemoryPool pool = new MemoryPool("test", 100);

    @Test
    void smallReservationDoesNotOvertakeWaitingOne() {
        assertTrue(pool.tryAcquire(60));
        CompletableFuture<Void> large = pool.acquire(95);
        CompletableFuture<Void> small = pool.acquire(10);
        assertFalse(pool.tryAcquire(1));

        pool.release(60);
        assertTrue(large.isDone());
        assertFalse(small.isDone());

        pool.release(95);
        assertTrue(small.isDone());
        assertEquals(10, pool.usedBytes());
    }

    @Test
    void smallReservationOvertakesLargeOnesOfManyOwners() {
        assertTrue(pool.tryAcquire(100));
        for (int owner = 0; owner < 60; owner++) {
            assertFalse(pool.acquireFor(owner, 100).isDone());
        }
        pool.release(100);
        CompletableFuture<Void> small = pool.acquireFor("other", 10);

        pool.release(100);
        assertTrue(small.isDone());
    }

    @Test
    void largeReservationIsOvertakenByABoundedAmount() {
        assertTrue(pool.tryAcquire(10));
        CompletableFuture<Void> large = pool.acquireFor("large", 100);
        int overtaken = 0;
        while (overtaken < 1000 && pool.acquireFor(overtaken, 10).isDone()) {
            pool.release(10);
            overtaken++;
        }
        assertEquals(18, overtaken);

        pool.release(10);
        assertTrue(large.isDone());
    }

    @Test
    void withdrawalsNeitherReorderNorDelayAnOwnersReservations() {
        assertTrue(pool.tryAcquire(100));
        CompletableFuture<Void> withdrawn = pool.acquireFor("a", 100);
        CompletableFuture<Void> first = pool.acquireFor("a", 60);
        assertTrue(withdrawn.cancel(false));
        for (int i = 0; i < 10; i++) assertTrue(pool.acquireFor("a", 100).cancel(false));
        CompletableFuture<Void> second = pool.acquireFor("a", 50);
        CompletableFuture<Void> other = pool.acquireFor("b", 200);

        pool.release(100);
        assertTrue(first.isDone());
        assertFalse(second.isDone());

        pool.release(60);
        assertTrue(second.isDone());
        assertFalse(other.isDone());
    }

    @Test
    void oversizedReservationIsGrantedOnlyWhenPoolIsEmpty() {
        assertTrue(pool.tryAcquire(1));
        CompletableFuture<Void> oversized = pool.acquire(500);
        assertFalse(oversized.isDone());

        pool.release(1);
        assertTrue(oversized.isDone());
    }

    @Test
    void canceledReservationUnblocksLaterOnes() {
        assertTrue(pool.tryAcquire(60));
        CompletableFuture<Void> large = pool.acquire(95);
        CompletableFuture<Void> small = pool.acquire(10);

        assertTrue(large.cancel(false));
        assertTrue(small.isDone());
        assertEquals(70, pool.usedBytes());
    }

    @Test
    void timedOutReservationReservesNothing() {
        pool.forceAcquire(150);
        assertFalse(pool.acquire(1, Duration.ZERO));
        assertEquals(0, pool.waiterCount());
        assertEquals(150, pool.usedBytes());
    }

    @Test
    @Timeout(60)
    void concurrentReservationsAndCancellationsNeitherLeakNorExceedCapacity() throws Exception {
        try (ExecutorService executor = Executors.newFixedThreadPool(4)) {
            List<Future<?>> workers = new ArrayList<>();
            for (int i = 0; i < 4; i++) {
                int seed = i;
                workers.add(executor.submit(() -> reserveRepeatedly(seed)));
            }
            for (Future<?> worker : workers) worker.get();
        }
        assertEquals(0, pool.usedBytes());
        assertEquals(0, pool.waiterCount());
    }

    private void reserveRepeatedly(int seed) {
        Random random = new Random(seed);
        for (int i = 0; i < 5_000; i++) {
            int bytes = 1 + random.nextInt(100);
            CompletableFuture<Void> reservation = pool.acquireFor(seed % 3, bytes);
            if (random.nextBoolean() && reservation.cancel(false)) continue;
            reservation.join();
            assertTrue(pool.usedBytes() <= 100, "seed " + seed);
            pool.release(bytes);
        }
    }
}
