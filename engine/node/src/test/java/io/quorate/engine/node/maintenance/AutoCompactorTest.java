package io.quorate.engine.node.maintenance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.engine.settings.AutoCompaction;
import io.quorate.engine.state.model.EtcdError;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Drives the compactors with manual ticks. The expected revisions are those of etcd's compactors
 * for the same ticks.
 */
class AutoCompactorTest {
    private final List<String> compactions = new ArrayList<>();
    private long revision = 1;
    private long tickCount;
    private long nanos;
    private boolean isLeader = true;
    private CompletableFuture<Object> compactionResult = CompletableFuture.completedFuture(null);

    private final AutoCompactor.Host host =
            new AutoCompactor.Host(
                    () -> revision,
                    () -> isLeader,
                    compactRevision -> {
                        compactions.add(tickCount + ":" + compactRevision);
                        return compactionResult;
                    });

    private AutoCompactor newPeriodicCompactor(Duration period) {
        var time = new RunningTime(Optional.empty(), () -> nanos, null);
        return new PeriodicCompactor(new AutoCompaction.Periodic(period), host, time);
    }

    /** At tick n the revision is n * 100 + 1. */
    private void advanceTicks(AutoCompactor compactor, int count) {
        for (int i = 0; i < count; i++) {
            tickCount++;
            nanos += compactor.interval().toNanos();
            revision = tickCount * 100 + 1;
            compactor.tick();
        }
    }

    @Test
    @Tag("SE-60")
    void shortPeriodCompactsOncePerPeriod() {
        AutoCompactor compactor = newPeriodicCompactor(Duration.ofMinutes(5));
        assertEquals(Duration.ofSeconds(30), compactor.interval());
        advanceTicks(compactor, 31);
        assertEquals(List.of("10:1", "20:901", "30:1901"), compactions);
    }

    @Test
    @Tag("SE-60")
    void longPeriodCompactsHourly() {
        AutoCompactor compactor = newPeriodicCompactor(Duration.ofMinutes(100));
        assertEquals(Duration.ofMinutes(6), compactor.interval());
        advanceTicks(compactor, 40);
        assertEquals(List.of("17:1", "27:1001", "37:2001"), compactions);
    }

    @Test
    @Tag("SE-60")
    void failedCompactionIsRetriedAtNextTick() {
        AutoCompactor compactor = newPeriodicCompactor(Duration.ofMinutes(5));
        compactionResult = CompletableFuture.failedFuture(EtcdError.TIMEOUT.exception());
        advanceTicks(compactor, 11);
        compactionResult = CompletableFuture.completedFuture(null);
        advanceTicks(compactor, 11);
        assertEquals(List.of("10:1", "11:1", "12:101", "22:1101"), compactions);
    }

    @Test
    @Tag("SE-64")
    void sameRevisionIsNotCompactedTwice() {
        AutoCompactor compactor = newPeriodicCompactor(Duration.ofMinutes(5));
        for (int i = 0; i < 40; i++) {
            nanos += compactor.interval().toNanos();
            compactor.tick();
        }
        assertEquals(List.of("0:1"), compactions);
    }

    @Test
    @Tag("SE-64")
    void alreadyCompactedCountsAsSuccess() {
        AutoCompactor compactor = newPeriodicCompactor(Duration.ofMinutes(5));
        compactionResult = CompletableFuture.failedFuture(EtcdError.COMPACTED.exception());
        advanceTicks(compactor, 19);
        assertEquals(List.of("10:1"), compactions);
    }

    @Test
    void compactionsDoNotOverlap() {
        AutoCompactor compactor = newPeriodicCompactor(Duration.ofMinutes(5));
        compactionResult = new CompletableFuture<>();
        advanceTicks(compactor, 14);
        compactionResult.complete(null);
        advanceTicks(compactor, 10);
        assertEquals(List.of("10:1", "24:1301"), compactions);
    }

    @Test
    @Tag("SE-63")
    void followerSamplesRevisionsButCompactsOnlyAfterBecomingLeader() {
        AutoCompactor compactor = newPeriodicCompactor(Duration.ofMinutes(5));
        isLeader = false;
        advanceTicks(compactor, 25);
        isLeader = true;
        advanceTicks(compactor, 1);
        assertEquals(List.of("26:1501"), compactions);
    }

    @Test
    @Tag("SE-61")
    void revisionModeRetainsConfiguredCount() {
        AutoCompactor compactor =
                new RevisionCompactor(new AutoCompaction.Revisions(250), host, () -> 0);
        assertEquals(Duration.ofMinutes(5), compactor.interval());
        advanceTicks(compactor, 4);
        assertEquals(List.of("3:51", "4:151"), compactions);
        compactor.tick();
        assertEquals(2, compactions.size(), "the revision has not changed");
    }

    @Test
    void rejectsZeroRetention() {
        assertThrows(
                IllegalArgumentException.class, () -> new AutoCompaction.Periodic(Duration.ZERO));
        assertThrows(IllegalArgumentException.class, () -> new AutoCompaction.Revisions(0));
    }
}
