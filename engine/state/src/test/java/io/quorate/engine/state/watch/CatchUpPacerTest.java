package io.quorate.engine.state.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class CatchUpPacerTest {
    private static final int BATCHES = 1000;

    private static int countYields(int watchers, long scannedBytes) {
        var pacer = new CatchUpPacer();
        int yields = 0;
        for (int i = 0; i < BATCHES; i++) {
            pacer.recordBatch(watchers, scannedBytes);
            if (pacer.claimYield()) yields++;
        }
        return yields;
    }

    @Test
    void smallBatchesShareAYield() {
        int yields = countYields(1, 0);
        assertTrue(yields >= BATCHES / 100 && yields <= BATCHES / 20, yields + " yields");
    }

    @Test
    void eachLargeBatchCausesAYield() {
        assertEquals(BATCHES, countYields(1, 1 << 20));
        assertEquals(BATCHES, countYields(HistoryBatch.MAX_WATCHERS, 0));
    }
}
