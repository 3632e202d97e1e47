package io.quorate.engine.backup.capture;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.backup.catalog.BackupPosition;
import io.quorate.engine.backup.catalog.Generation;
import io.quorate.engine.backup.catalog.History;
import io.quorate.engine.backup.catalog.WriterId;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Tests which generations expire. All times are in hours. */
class RetentionTest {
    private static final BackupPolicy POLICY =
            new BackupPolicy(Duration.ofHours(1), Duration.ofHours(100));
    private static final int YEAR = 365 * 24;

    private final List<Generation> generations = new ArrayList<>();

    private static Instant time(long hour) {
        return Instant.parse("2026-01-01T00:00:00Z").plus(Duration.ofHours(hour));
    }

    private void addHourly(int first, int last) {
        for (int hour = first; hour <= last; hour++) {
            var stamp =
                    new BackupPosition(generations.size(), 1, time(hour), 0, new WriterId(1, 1));
            var history = new History(time(0), 1, 1, false);
            generations.add(new Generation(history, stamp, Generation.Origin.CONTINUATION));
        }
    }

    private int expiredAt(int hour) {
        return Retention.expired(generations, POLICY, time(hour)).size();
    }

    @Test
    void generationsExpireAfterTheRetentionPeriod() {
        addHourly(1, 99);
        assertEquals(0, expiredAt(100));
        addHourly(100, 110);
        assertEquals(10, expiredAt(110));
    }

    @Test
    void clockThatJumpsAheadExpiresAQuarterOfThePeriod() {
        addHourly(1, 100);
        assertEquals(25, expiredAt(YEAR));
        addHourly(YEAR, YEAR);
        assertEquals(25, expiredAt(YEAR));
    }

    @Test
    void generationsWithAWrongTimeNeitherBlockNorHastenRetention() {
        addHourly(1, 5);
        addHourly(YEAR, YEAR);
        addHourly(6, 150);
        addHourly(-YEAR, -YEAR);
        addHourly(151, 200);
        // The step over the second wrong time is not counted.
        assertEquals(100, expiredAt(200));
    }
}
