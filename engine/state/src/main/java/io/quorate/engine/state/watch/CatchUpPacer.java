package io.quorate.engine.state.watch;

import io.quorate.api.common.FairYield;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Decides which reads of a {@link HistoryBatch} yield their carrier first. Thread-safe.
 *
 * <p>Streams that catch up pass their read permits, and with them the carriers, on to each other,
 * so some of them must {@linkplain FairYield yield}. A yield waits for a turn of every large
 * response, however, and the permit is held meanwhile. The work of all streams is therefore added
 * up, so that many small batches share one yield.
 */
final class CatchUpPacer {
    private static final long YIELD_BYTES = 256 << 10;

    /** What a batch, and each of its watchers, counts in addition to the scanned events. */
    private static final long BATCH_BYTES = 4 << 10;

    private static final long WATCHER_BYTES = 256;

    private final AtomicLong bytesSinceYield = new AtomicLong();

    /** Returns whether the caller must yield. If so, the work done so far is accounted for. */
    boolean claimYield() {
        return bytesSinceYield.getAndUpdate(bytes -> bytes >= YIELD_BYTES ? 0 : bytes)
                >= YIELD_BYTES;
    }

    void recordBatch(int watchers, long scannedBytes) {
        bytesSinceYield.addAndGet(BATCH_BYTES + watchers * WATCHER_BYTES + scannedBytes);
    }
}
