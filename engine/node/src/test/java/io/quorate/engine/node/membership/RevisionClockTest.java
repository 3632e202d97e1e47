package io.quorate.engine.node.membership;

import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Tests the revision at which a restored cluster starts. */
class RestoreCompleterTest {
    private static final Instant START = Instant.parse("2027-01-01T00:00:00Z");

    @Test
    void anySequenceOfRestoresKeepsRevisionsRising() {
        long seed = Long.getLong("seed", new Random().nextLong());
        System.out.println("-Dseed=" + seed);
        var random = new Random(seed);
        List<Long> snapshots = new ArrayList<>();
        Instant now = START;
        long revision = 1;
        for (int i = 0; i < 1000; i++) {
            long seconds = 1 + random.nextInt(1 << random.nextInt(20));
            long writes = seconds * random.nextInt(500_000);
            snapshots.add(revision + random.nextLong(writes + 1));
            now = now.plusSeconds(seconds);

            long snapshot = snapshots.get(random.nextInt(snapshots.size()));
            long restored = RestoreCompleter.revisionAfter(snapshot, now);
            assertTrue(restored > revision + writes, "restore " + i);
            revision = restored;
        }
    }

    @Test
    void clockThatIsBehindLeavesRoomForTheLostWrites() {
        long snapshot = RestoreCompleter.revisionAfter(1, START) + 100;
        for (Instant clock : List.of(START, START.minus(Duration.ofDays(1)), Instant.EPOCH)) {
            assertTrue(RestoreCompleter.revisionAfter(snapshot, clock) >= snapshot + 1_000_000_000);
        }
        assertTrue(
                RestoreCompleter.revisionAfter(100, Instant.EPOCH.plusSeconds(1)) >= 1_000_000_000);
    }

    @Test
    void repeatedRestoreRisesWhileTheClockIsBehind() {
        long snapshot = RestoreCompleter.revisionAfter(1, START.plus(Duration.ofDays(365)));
        long first = RestoreCompleter.revisionAfter(snapshot, START);

        assertTrue(
                RestoreCompleter.revisionAfter(snapshot, START.plusSeconds(60)) >= first + 60_000);
    }
}
