package io.quorate.engine.backup.restore;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Each request is the size of its result. The byte limit admits at most two at a time. */
class PrefetcherTest {
    private static final long MAX_BYTES = 100;

    private final List<Long> produced = new ArrayList<>();

    private Prefetcher<Long, Long> prefetcher(
            List<Long> sizes, Prefetcher.Loader<Long, Long> loader) {
        Prefetcher.Source<Long> source = Prefetcher.sourceOf(sizes);
        return new Prefetcher<>(
                () -> {
                    Optional<Long> next = source.next();
                    next.ifPresent(produced::add);
                    return next;
                },
                String::valueOf,
                loader,
                size -> size,
                MAX_BYTES);
    }

    @Test
    void readsAheadOnlyUpToTheByteLimit() throws IOException {
        try (var prefetcher = prefetcher(List.of(40L, 60L, 61L, 62L, 63L), size -> size)) {
            assertEquals(Optional.of(40L), prefetcher.peek());
            assertEquals(100, prefetcher.windowBytes());
            assertEquals(40, prefetcher.take());
            assertEquals(Optional.of(60L), prefetcher.peek());
            assertEquals(60, prefetcher.windowBytes());
            assertEquals(List.of(40L, 60L, 61L), produced);
        }
    }

    @Test
    void resultAboveTheLimitIsRequestedAloneAndInOrder() throws IOException {
        List<Long> sizes = List.of(1L, 500L, 501L, 2L);
        try (var prefetcher = prefetcher(sizes, size -> size)) {
            for (long size : sizes) {
                assertEquals(Optional.of(size), prefetcher.peek());
                assertEquals(size, prefetcher.windowBytes());
                assertEquals(size, prefetcher.take());
            }
            assertEquals(Optional.empty(), prefetcher.peek());
        }
    }

    @Test
    void failedRequestReleasesItsBytes() throws IOException {
        Prefetcher.Loader<Long, Long> failing =
                _ -> {
                    throw new IOException("injected");
                };
        try (var prefetcher = prefetcher(List.of(100L), failing)) {
            assertEquals(Optional.of(100L), prefetcher.peek());
            assertThrows(RestoreException.class, prefetcher::take);
            assertEquals(0, prefetcher.windowBytes());
        }
    }
}
