package io.quorate.engine.node.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class LogCompactorTest {
    private record Needs(long firstNeededIndex) implements LogSubscriber {
        @Override
        public void onApplied(long index, long revision) {}
    }

    private static long retainedAt1000(LogSubscriber subscriber) {
        return new LogCompactor(10, Long.MAX_VALUE, subscriber, 500).retainedEntries(1000);
    }

    @Test
    void subscriberRetainsEntriesBetweenTheCatchUpEntriesAndItsLimit() {
        assertEquals(10, retainedAt1000(LogSubscriber.NONE));
        assertEquals(10, retainedAt1000(new Needs(995)));
        assertEquals(101, retainedAt1000(new Needs(900)));
        assertEquals(500, retainedAt1000(new Needs(0)));
    }
}
