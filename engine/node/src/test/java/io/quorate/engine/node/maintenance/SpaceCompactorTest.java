package io.quorate.engine.node.maintenance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;

/** Runs the compactor on a model of a store, in which each tick writes one revision. */
class SpaceCompactorTest {
    private static final long LIMIT = 1_000_000;

    /** The sizes of the revisions that are not compacted. */
    private final Deque<Long> history = new ArrayDeque<>();

    private long usedBytes;
    private long revision = 1;
    private int compactions;

    private AutoCompactor newCompactor() {
        return new SpaceCompactor(
                new SpaceCompactor.Space("test", LIMIT, () -> usedBytes),
                new AutoCompactor.Host(() -> revision, () -> true, this::compact),
                () -> 0);
    }

    private CompletableFuture<?> compact(long target) {
        compactions++;
        while (history.size() > revision - target) usedBytes -= history.removeFirst();
        return CompletableFuture.completedFuture(null);
    }

    private void write(long bytes) {
        history.addLast(bytes);
        usedBytes += bytes;
        revision++;
    }

    private void overwrite(AutoCompactor compactor, int count, long bytes) {
        for (int i = 0; i < count; i++) {
            write(bytes);
            assertTrue(usedBytes < LIMIT, () -> usedBytes + " bytes at revision " + revision);
            compactor.tick();
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 500_000, 900_000})
    void historyStaysBetweenQuarterAndHalfOfTheFreeSpace(long liveBytes) {
        usedBytes = liveBytes;
        AutoCompactor compactor = newCompactor();
        overwrite(compactor, 20_000, 100);

        for (int i = 0; i < 20_000; i++) {
            overwrite(compactor, 1, 100);
            assertEquals(0.375, (double) (usedBytes - liveBytes) / (LIMIT - liveBytes), 0.13);
        }
    }

    @Test
    void fewLargeRevisionsAfterManySmallOnesAreCompactedInTime() {
        AutoCompactor compactor = newCompactor();
        overwrite(compactor, 100_000, 1);
        overwrite(compactor, 100, LIMIT / 20);
    }

    @Test
    void restartKeepsTheHistory() {
        for (int i = 0; i < 60; i++) write(LIMIT / 100);
        overwrite(newCompactor(), 100, 1);
        assertEquals(0, compactions);
    }

    @Test
    void fullStoreIsCompactedOnceAfterEachWrite() {
        usedBytes = 2 * LIMIT;
        AutoCompactor compactor = newCompactor();
        write(1);
        for (int i = 0; i < 100; i++) compactor.tick();
        assertEquals(0, history.size());
        assertEquals(2, compactions);
    }
}
