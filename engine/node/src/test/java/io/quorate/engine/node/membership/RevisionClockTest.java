package io.quorate.engine.node.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.state.command.Command;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Tests the revision at which a restored cluster starts. */
class RevisionClockTest {
    private static final Instant START = Instant.parse("2027-01-05T00:00:00Z");
    private static final long BILLION = 1_000_000_000;

    /** The second start is a revision that counts microseconds since 1970. */
    @ParameterizedTest
    @ValueSource(longs = {1, 1_799_000_000_000_000L})
    void anySequenceOfRestoresKeepsRevisionsRising(long firstRevision) {
        Random random = newRandom();
        List<Long> snapshots = new ArrayList<>();
        Instant now = START;
        long revision = firstRevision;
        for (int i = 0; i < 1000; i++) {
            long seconds = 1 + random.nextInt(1 << random.nextInt(20));
            long writes = seconds * random.nextInt(100_000);
            snapshots.add(revision + random.nextLong(writes + 1));
            now = now.plusSeconds(seconds).plus(RestoreCompleter.HOLD_OFF);
            long snapshot = snapshots.get(random.nextInt(snapshots.size()));
            long restored = RevisionClock.after(snapshot, 0, now);
            assertTrue(restored > revision + writes, "restore " + i);
            assertFalse(RevisionClock.isAhead(restored, now), "restore " + i);
            revision = restored;
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"1970-01-01", "2025-06-01", "2027-01-05", "2056-12-31"})
    void revisionHasAtMost14Digits(String date) {
        Instant now = Instant.parse(date + "T00:00:00Z");
        for (long bump : new long[] {0, BILLION}) {
            long revision = RevisionClock.after(123_456_789, bump, now);
            assertTrue(revision >= BILLION && revision < 100_000_000_000_000L, "" + revision);
        }
    }

    @Test
    void bumpIsAMinimumThatNeverGivesLessThanAPlainRestore() {
        Random random = newRandom();
        for (int i = 0; i < 10_000; i++) {
            long snapshot = 1 + random.nextLong(1L << random.nextInt(1, 56));
            long bump = 1 + random.nextLong(1L << random.nextInt(1, 56));
            long revision = RevisionClock.after(snapshot, bump, START);
            assertTrue(revision >= snapshot + bump);
            assertTrue(revision >= RevisionClock.after(snapshot, 0, START));
        }
    }

    @Test
    void repeatedRestoreRisesWhileTheBumpExceedsTheClock() {
        long snapshot = RevisionClock.after(1, 0, START) + 100;
        long first = RevisionClock.after(snapshot, BILLION, START.plusSeconds(60));
        long second = RevisionClock.after(snapshot, BILLION, START.plusSeconds(120));
        assertTrue(second >= first + 60 * 50_000);
    }

    @ParameterizedTest
    @ValueSource(longs = {20, 3600, 86_400, 365 * 86_400, 57 * 365 * 86_400L})
    void restoreAfterOneWithASlowClockDoesNotGoBack(long lagSeconds) {
        long snapshot = RevisionClock.after(1, 0, START) + 100;
        Instant second = START.plusSeconds(1).plus(RestoreCompleter.HOLD_OFF);
        long slow = RevisionClock.after(snapshot, 0, second.minusSeconds(lagSeconds));
        assertTrue(slow >= snapshot + 1_000_000);
        Instant third = second.plus(RestoreCompleter.HOLD_OFF);
        for (long source : new long[] {1, snapshot, slow}) {
            assertTrue(RevisionClock.after(source, 0, third) >= slow + 1_000_000);
        }
    }

    @Test
    void repeatedRestoreRisesWhileTheClockIsBehind() {
        long snapshot = RevisionClock.after(1, 0, START.plus(Duration.ofDays(365)));
        long first = RevisionClock.after(snapshot, 0, START);
        assertTrue(first >= snapshot + BILLION);
        assertTrue(RevisionClock.isAhead(first, START));
        assertTrue(RevisionClock.after(snapshot, 0, START.plusSeconds(60)) >= first + 60_000);
    }

    @Test
    void repeatedRestoreRisesWithAClockThatWasNeverSet() {
        long first = RevisionClock.after(100, 0, Instant.EPOCH.plus(1, ChronoUnit.MINUTES));
        long second = RevisionClock.after(100, 0, Instant.EPOCH.plus(2, ChronoUnit.MINUTES));
        assertEquals(first + 60_000, second);
    }

    @Test
    void revisionDoesNotOverflow() {
        long max = Command.CompleteRestore.MAX_REVISION;
        for (long snapshot : new long[] {1, max - 1, max, Long.MAX_VALUE}) {
            assertEquals(max, RevisionClock.after(snapshot, Long.MAX_VALUE, START));
        }
    }

    private static Random newRandom() {
        long seed = Long.getLong("seed", new Random().nextLong());
        System.out.println("-Dseed=" + seed);
        return new Random(seed);
    }
}
