package io.quorate.engine.node.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

/** Tests the compaction of a log whose catch-up entries exceed its size limit. */
class OversizedLogTest implements LogSubscriber {
    private static final long LIMIT = 512;

    private final LogCompactor compactor = new LogCompactor(5000, LIMIT, this, 10_000);
    private long firstNeededIndex;

    @Override
    public void onApplied(long index, long revision) {}

    @Override
    public long firstNeededIndex() {
        return firstNeededIndex;
    }

    @Test
    void subscriberThatKeepsUpLosesNoEntries() {
        for (long checkpoint = 500; checkpoint < 5000; checkpoint += 500) {
            firstNeededIndex = checkpoint - 20;
            assertEquals(
                    firstNeededIndex - 1, compactor.onCheckpoint(checkpoint, LIMIT + 1, false));
        }
    }

    @Test
    void stalledSubscriberDelaysCompactionByOneCheckpoint() {
        firstNeededIndex = 1;
        assertEquals(0, compactor.onCheckpoint(500, LIMIT + 1, false));
        assertEquals(500, compactor.onCheckpoint(560, LIMIT + 60, false));
    }

    @Test
    void nothingIsRetainedOnAFullDiskOrWithoutASubscriber() {
        firstNeededIndex = 1;
        assertEquals(500, compactor.onCheckpoint(500, LIMIT + 1, true));
        firstNeededIndex = LogSubscriber.NONE.firstNeededIndex();
        assertEquals(600, compactor.onCheckpoint(600, LIMIT + 1, false));
    }
}
