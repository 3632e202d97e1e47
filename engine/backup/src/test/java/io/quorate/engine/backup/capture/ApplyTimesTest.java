package io.quorate.engine.backup.capture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.backup.format.TimeMark;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.List;

class ApplyTimesTest {
    private Instant now = Instant.EPOCH;
    private final ApplyTimes times = new ApplyTimes(() -> now);

    /** Applies the entry with an index at that many milliseconds. */
    private void applyThrough(long last) {
        for (long index = times.appliedIndex() + 1; index <= last; index++) {
            now = Instant.ofEpochMilli(index);
            times.record(index, 2 * index);
        }
    }

    @Test
    void marksHaveAResolutionOfTenMillisecondsAndEndAtTheLastIndex() {
        applyThrough(35);
        List<TimeMark> marks = times.marks(5, 25);
        assertEquals(List.of(9L, 19L, 25L), marks.stream().map(TimeMark::index).toList());
        assertEquals(29, marks.getLast().time().toEpochMilli());
        assertEquals(2 * 19, times.revisionAt(25));
    }

    @Test
    void sealedMarkKeepsItsExactRevision() {
        applyThrough(3);
        assertEquals(3, times.seal());
        applyThrough(8);
        assertEquals(6, times.revisionAt(3));
    }

    @Test
    void longOutageCoarsensAllMarksEvenlyAndNeverMakesAnEntryOlder() {
        applyThrough(600_000);
        List<TimeMark> marks = times.marks(1, 600_000);
        assertTrue(marks.size() <= ApplyTimes.MAX_MARKS);
        long previous = 0;
        for (TimeMark mark : marks) {
            assertFalse(mark.time().isBefore(Instant.ofEpochMilli(mark.index())));
            assertTrue(mark.index() - previous <= 160);
            previous = mark.index();
        }
        times.discardBefore(600_000);
        applyThrough(600_100);
        assertEquals(11, times.marks(600_001, 600_100).size());
    }
}
