package io.quorate.benchmarks.timing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

final class LatencyHistogramTest {
    @Test
    void quantilesAreWithinOnePercentOverTheWholeRange() {
        for (long nanos = 1; nanos < 1L << 40; nanos = 3 * nanos + 1) {
            LatencyHistogram histogram = new LatencyHistogram();
            histogram.record(nanos);
            histogram.record(1L << 41);
            assertEquals(nanos, histogram.quantile(0.5), nanos * 0.01);
        }
    }

    @Test
    void mergedHistogramHasAccurateQuantiles() {
        LatencyHistogram merged = new LatencyHistogram();
        for (int part = 0; part < 4; part++) {
            LatencyHistogram partial = new LatencyHistogram();
            for (int i = 1; i <= 2500; i++) partial.record(part * 2500L + i);
            merged.add(partial);
        }
        assertEquals(10_000, merged.count());
        assertEquals(10_000, merged.max());
        assertEquals(5000, merged.quantile(0.5), 5000 * 0.016);
        assertEquals(9900, merged.quantile(0.99), 9900 * 0.016);
        assertEquals(10_000, merged.quantile(1));
    }

    @Test
    void correctionAddsRequestsOmittedDuringStall() {
        // One request every 10 us: 99 fast responses, then a stall of 1,000 us.
        LatencyHistogram closedLoop = new LatencyHistogram();
        for (int i = 0; i < 99; i++) closedLoop.record(10_000);
        closedLoop.record(1_000_000);
        LatencyHistogram corrected = closedLoop.correctedForCoordinatedOmission(10_000);
        assertEquals(100 + 99, corrected.count());
        assertEquals(1_000_000, corrected.max());
        assertTrue(closedLoop.quantile(0.9) < 11_000);
        assertEquals(800_000, corrected.quantile(0.9), 20_000);
    }

    @Test
    void correctionAddsNothingWithoutStalls() {
        LatencyHistogram closedLoop = new LatencyHistogram();
        for (int i = 0; i < 100; i++) closedLoop.record(9_000);
        assertEquals(100, closedLoop.correctedForCoordinatedOmission(10_000).count());
        assertEquals(0, new LatencyHistogram().correctedForCoordinatedOmission(1).count());
    }
}
