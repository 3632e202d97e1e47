package io.quorate.engine.node.apply;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.node.settings.Configuration;

import org.junit.jupiter.api.Test;

class CompactionPacerTest {
    private static final long MILLISECOND = 1_000_000;

    private long requestCount;
    private final CompactionPacer pacer =
            new CompactionPacer(CompactionThrottle.of(Configuration.DEFAULT), () -> requestCount);

    /** The clock overflows during each test. */
    private long now = Long.MAX_VALUE - MILLISECOND;

    @Test
    void idleMemberRunsFullStepsWithoutPauses() {
        pacer.start(now);
        assertEquals(new Step(64, 0), step(10_000), "requests may be about to arrive");
        assertEquals(new Step(1000, 0), step(10_000));
    }

    @Test
    void stepsOfBusyMemberTakeTwoMillisecondsUntilItIsIdleAgain() {
        pacer.start(now);
        requestCount++;
        step(10_000);
        step(10_000);
        assertEquals(new Step(200, 16 * MILLISECOND), step(10_000));
        assertEquals(new Step(200, 32 * MILLISECOND), step(20_000));
        assertEquals(new Step(100, 16 * MILLISECOND), step(20_000));

        now += 250 * MILLISECOND;
        assertEquals(new Step(1000, 0), step(20_000));
    }

    private Step step(long nanosPerRecord) {
        int records = pacer.beginStep(now, false);
        now += records * nanosPerRecord;
        return new Step(records, pacer.endStep(now, records * nanosPerRecord, false));
    }

    private record Step(int records, long pauseNanos) {}
}
