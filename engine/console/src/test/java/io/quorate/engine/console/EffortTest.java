package io.quorate.engine.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

class EffortTest {
    private final AtomicLong clock = new AtomicLong();
    private final AtomicBoolean gone = new AtomicBoolean();
    private final SlowLane lane = new SlowLane(clock::get, clock::addAndGet);
    private final Effort effort = new Effort(lane, gone::get);

    @Test
    void aQuestionWorksAQuarterOfTheTimeAndThenEnds() {
        long worked = 0;
        while (effort.mayGoOn()) {
            clock.addAndGet(1000);
            worked += 1000;
        }
        assertEquals(Duration.ofMillis(200).toNanos(), worked);
        assertEquals(4 * worked, clock.get());
    }

    @Test
    void manyShortQuestionsGetNoMore() {
        for (int i = 0; i < 100; i++) {
            try (Effort one = new Effort(lane, gone::get)) {
                assertTrue(one.mayGoOn());
                assertEquals(i * 4000, clock.getAndAdd(1000));
            }
        }
    }

    @Test
    void aQuestionThatWasGivenUpTakesNoFurtherStep() {
        assertTrue(effort.mayGoOn());
        gone.set(true);
        assertFalse(effort.mayGoOn());
    }

    @Test
    void bytesEndItToo() {
        byte[] mebibyte = new byte[1 << 20];
        int steps = 0;
        for (; effort.mayGoOn(); steps++) effort.read(mebibyte);
        assertEquals(64, steps);
    }
}
