package io.quorate.engine.backup.capture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;

import io.quorate.engine.backup.catalog.Generation;
import io.quorate.engine.backup.catalog.History;
import io.quorate.engine.backup.catalog.SegmentName;
import io.quorate.testing.CapturedLog;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;

class UploaderTest {
    private final Simulation simulation = new Simulation(1);
    private final SimulatedCluster cluster = simulation.addCluster(3);

    private void load(Duration duration) {
        cluster.writeProbability = 1;
        simulation.run(duration);
        cluster.writeProbability = 0;
    }

    private BackupChecker settle() {
        simulation.runUntil(
                () -> simulation.clusters.stream().allMatch(SimulatedCluster::hasNoLag),
                ofSeconds(30));
        BackupChecker backup = simulation.check();
        simulation.clusters.forEach(each -> assertTrue(backup.canRestore(each.state())));
        return backup;
    }

    @Test
    void onlyTheLeaderUploadsAndEachEntryOnce() {
        load(ofSeconds(100));
        BackupChecker backup = settle();
        assertEquals(List.of(1L), cluster.uploaders());
        assertEquals(4, backup.generations.size());
        assertEquals(0, cluster.gapsReported());
        long next = backup.generations.getFirst().stamp().index() + 1;
        for (SegmentName segment : backup.segments) {
            assertEquals(next, segment.firstIndex());
            next = segment.lastIndex() + 1;
        }
    }

    @Test
    void writesAreRestorableWithinASecondAcrossLeaderKills() {
        settle();
        for (int round = 1; round <= 30; round++) {
            if (round % 5 == 0) {
                cluster.member(cluster.leader).kill();
                cluster.elect(cluster.member(cluster.leader % 3 + 1));
            }
            var state = cluster.state();
            load(ofSeconds(1));
            assertTrue(simulation.check().canRestore(state), "round " + round);
        }
        assertEquals(1, settle().histories.size());
    }

    @Test
    void idleClusterTakesNoSnapshots() {
        settle();
        simulation.run(ofMinutes(1));
        Set<String> names = Set.copyOf(simulation.store.objects.keySet());
        simulation.run(ofMinutes(5));
        assertEquals(names, simulation.store.objects.keySet());
    }

    @Test
    void logDirectoriesStayShort() {
        simulation.policy = new BackupPolicy(Duration.ofHours(1), Duration.ofDays(1));
        load(ofSeconds(150));
        assertEquals(3, settle().segments.stream().map(SegmentName::directory).distinct().count());
    }

    @Test
    void restartOfAllMembersDuringAnOutageContinuesTheHistory() {
        settle();
        Instant start = simulation.now();
        simulation.outage = true;
        load(ofSeconds(20));
        assertTrue(cluster.member(2).metric("lag_seconds") > 19);
        cluster.members.forEach(SimulatedMember::kill);
        load(ofSeconds(20));
        simulation.outage = false;
        BackupChecker backup = settle();
        assertEquals(1, backup.histories.size());
        backup.assertRestorableSince(cluster, start);
    }

    @Test
    void outageBeyondTheLogLimitLeavesOneCountedGap() {
        cluster.members.forEach(member -> member.maxLogEntries = 100);
        settle();
        simulation.outage = true;
        load(ofSeconds(30));
        simulation.outage = false;
        BackupChecker backup = settle();
        assertEquals(1, backup.histories.size());
        assertEquals(1, backup.gaps());
        assertEquals(1, cluster.member(1).metric("gaps_total"));
    }

    @Test
    void followerFillsInForALeaderWithoutTheEntries() {
        settle();
        Instant start = simulation.now();
        simulation.outage = true;
        load(ofSeconds(30));
        cluster.member(1).installSnapshot();
        simulation.outage = false;
        BackupChecker backup = settle();
        assertEquals(0, backup.gaps());
        backup.assertRestorableSince(cluster, start);
    }

    @Test
    void followerTakesOverAndStepsBack() {
        settle();
        cluster.member(1).rejectsPuts = true;
        load(ofSeconds(15));
        assertEquals(1, cluster.uploaders().size());
        assertFalse(cluster.member(1).isUploading());
        cluster.member(1).rejectsPuts = false;
        load(ofSeconds(10));
        assertEquals(List.of(1L), cluster.uploaders());
    }

    @Test
    void leaderWithoutBackupIsReplacedByAFollower() {
        cluster.member(1).hasBackup = false;
        load(ofSeconds(20));
        settle();
        assertEquals(1, cluster.uploaders().size());
    }

    @Test
    void eachMemberFillsItsOwnStoreIfItIsNotShared() {
        cluster.members.forEach(member -> member.store = new MapStore());
        load(ofSeconds(20));
        simulation.run(ofSeconds(1));
        for (SimulatedMember member : cluster.members) {
            assertTrue(new BackupChecker(simulation, member.store).canRestore(cluster.state()));
        }
    }

    @Test
    void gracefulStopOfAFollowerUploadsTheTail() {
        settle();
        cluster.member(1).down = true;
        cluster.write();
        cluster.member(2).catchUp();
        cluster.member(2).stopGracefully();
        assertTrue(simulation.check().canRestore(cluster.state()));
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 50, 100})
    void rolledBackClusterStartsANewHistory(long index) {
        load(ofSeconds(12));
        settle();
        Set<String> before = Set.copyOf(simulation.store.objects.keySet());
        simulation.clusters.remove(cluster);
        SimulatedCluster copy = cluster.copyAt(index);
        // It overtakes the old history before it can list it.
        simulation.outage = index == 50;
        copy.writeProbability = 1;
        simulation.run(ofSeconds(20));
        copy.writeProbability = 0;
        simulation.outage = false;
        BackupChecker backup = settle();
        assertEquals(2, backup.histories.size());
        assertEquals(
                before,
                simulation.store.objects.headMap(backup.histories.getLast().path()).keySet());
    }

    @Test
    void cloneOfABusyClusterGetsItsOwnHistory() {
        load(ofSeconds(5));
        SimulatedCluster clone = cluster.copyAt(cluster.lastIndex());
        simulation.clusters.remove(clone);
        load(ofSeconds(2));
        simulation.add(clone);
        load(ofSeconds(30));
        assertEquals(2, settle().histories.size());
    }

    /** Starts a clone that verifies the end of the history, and then loses the store. */
    private SimulatedCluster startCloneThatLosesTheStore() {
        load(ofSeconds(5));
        settle();
        SimulatedCluster clone = cluster.copyAt(cluster.lastIndex());
        clone.members.forEach(member -> member.rejectsPuts = true);
        simulation.run(ofSeconds(1));
        for (SimulatedMember member : clone.members) {
            member.rejectsPuts = false;
            member.cannotReachStore = true;
            member.maxLogEntries = 30;
        }
        return clone;
    }

    @Test
    void cloneThatHasCompactedTheEndOfTheHistoryDoesNotAddItsSnapshot() {
        SimulatedCluster clone = startCloneThatLosesTheStore();
        clone.writeProbability = 1;
        load(ofSeconds(2));
        simulation.run(ofSeconds(20));
        clone.writeProbability = 0;
        clone.members.forEach(member -> member.maxLogEntries = Long.MAX_VALUE);
        clone.write();
        History original = simulation.check().histories.getFirst();
        Set<String> before = Set.copyOf(simulation.store.objects.keySet());
        cluster.members.forEach(member -> member.down = true);
        clone.members.forEach(member -> member.cannotReachStore = false);
        simulation.runUntil(clone::hasNoLag, ofSeconds(30));
        BackupChecker backup = simulation.check();
        assertEquals(2, backup.histories.size());
        assertEquals(original, backup.histories.getFirst());
        assertEquals(
                before,
                simulation.store.objects.headMap(backup.histories.getLast().path()).keySet());
        assertEquals(1, clone.member(1).metric("gaps_total"));
    }

    @Test
    void historyOfACloneThatEndsAtTheSameIndexIsNotMistakenForABackup() {
        SimulatedCluster clone = startCloneThatLosesTheStore();
        load(ofSeconds(3));
        while (clone.lastIndex() < cluster.lastIndex()) clone.write();
        simulation.run(ofSeconds(5));
        for (SimulatedMember member : clone.members) {
            member.installSnapshot();
            member.cannotReachStore = false;
            member.rejectsPuts = true;
        }
        simulation.run(ofSeconds(20));
        clone.members.forEach(member -> assertTrue(member.metric("lag_seconds") > 19));
        clone.members.forEach(member -> member.rejectsPuts = false);
        simulation.runUntil(clone.member(1)::isBackedUp, ofSeconds(30));
        assertTrue(simulation.check().canRestore(clone.state()));
    }

    @Test
    void idleFollowerThatInstalledASnapshotDoesNotStartAHistory() {
        settle();
        cluster.member(2).partitioned = true;
        cluster.member(2).cannotReachStore = true;
        load(ofSeconds(3));
        cluster.member(2).installSnapshot();
        cluster.member(2).partitioned = false;
        cluster.member(2).cannotReachStore = false;
        simulation.run(ofMinutes(3));
        cluster.write();
        assertEquals(1, settle().histories.size());
    }

    @Test
    void slowFirstListingDoesNotMakeFollowersStartHistories() {
        simulation.listingsBlockedUntil = simulation.now().plusSeconds(20);
        simulation.run(ofSeconds(30));
        assertEquals(1, settle().histories.size());
    }

    @ParameterizedTest
    @ValueSource(strings = {"/", "/manifest-", "/snapshot/000000000000001"})
    void lostSnapshotIsReportedAndReplaced(String namePart) {
        simulation.policy = new BackupPolicy(Duration.ofHours(1), Duration.ofDays(1));
        load(ofSeconds(5));
        settle();
        assertTrue(simulation.store.objects.keySet().removeIf(name -> name.contains(namePart)));
        load(ofSeconds(12));
        assertTrue(simulation.check().canRestore(cluster.state(cluster.lastIndex() - 10)));
        assertTrue(cluster.gapsReported() > 0);
    }

    /** The log has three directories. The segments are at their edges and in their middle. */
    @ParameterizedTest
    @CsvSource({"0, 1", "60, 1", "127, 1", "128, 1", "128, 128", "256, 1", "280, 1", "0, 290"})
    @Tag("ci")
    void lostSegmentsAreReportedAndFollowedByOneSnapshot(int first, int count) {
        simulation.policy = new BackupPolicy(Duration.ofHours(1), Duration.ofDays(1));
        load(ofSeconds(150));
        for (SegmentName segment : settle().segments.subList(first, first + count)) {
            simulation.store.objects.remove(segment.path());
        }
        assertFalse(simulation.check().canRestore(cluster.state()));
        simulation.run(ofSeconds(65));
        assertTrue(simulation.check().canRestore(cluster.state()));
        load(ofMinutes(3));
        assertEquals(2, settle().generations.size());
        assertEquals(1, cluster.gapsReported());
    }

    @ParameterizedTest
    @CsvSource({
        "/start, /start",
        "/manifest-, /manifest-*",
        "/snapshot/000000000000001, /snapshot/000000000000001"
    })
    void gapWarningNamesTheLostSnapshotObject(String namePart, String reportedName) {
        simulation.policy = new BackupPolicy(Duration.ofHours(1), Duration.ofDays(1));
        load(ofSeconds(5));
        Generation generation = settle().generations.getFirst();
        assertTrue(simulation.store.objects.keySet().removeIf(name -> name.contains(namePart)));
        try (var log = new CapturedLog("io.quorate.engine.backup")) {
            load(ofSeconds(12));
            assertEquals(List.of(generation.path() + reportedName), log.values("missing"));
        }
    }

    /** The second directory starts with segment 128. */
    @ParameterizedTest
    @CsvSource({"0, 1", "60, 2", "127, 2"})
    void gapWarningLocatesTheLostSegments(int first, int count) {
        simulation.policy = new BackupPolicy(Duration.ofHours(1), Duration.ofDays(1));
        load(ofSeconds(70));
        BackupChecker backup = settle();
        List<SegmentName> lost = backup.segments.subList(first, first + count);
        lost.forEach(segment -> simulation.store.objects.remove(segment.path()));
        String previous =
                first == 0
                        ? backup.generations.getFirst().partsPath()
                        : backup.segments.get(first - 1).path();
        String expected =
                "log entries %d to %d, after %s"
                        .formatted(
                                lost.getFirst().firstIndex(), lost.getLast().lastIndex(), previous);
        try (var log = new CapturedLog("io.quorate.engine.backup")) {
            simulation.run(ofSeconds(65));
            assertEquals(List.of(expected), log.values("missing"));
        }
    }

    @Test
    void lostSegmentCountsAsLagUntilThereIsANewSnapshot() {
        simulation.policy = new BackupPolicy(Duration.ofHours(1), Duration.ofDays(1));
        load(ofSeconds(10));
        simulation.store.objects.remove(settle().segments.get(3).path());
        cluster.members.forEach(member -> member.rejectsPuts = true);
        simulation.run(ofMinutes(3));
        assertTrue(cluster.member(1).metric("lag_seconds") > 110);
        assertEquals(0, cluster.member(1).metric("last_revision"));
        cluster.members.forEach(member -> member.rejectsPuts = false);
        settle();
    }

    @Test
    void lostLastSegmentIsUploadedAgain() {
        cluster.members.forEach(member -> member.catchUpEntries = 500);
        load(ofSeconds(10));
        simulation.store.objects.remove(settle().segments.getLast().path());
        simulation.run(ofSeconds(15));
        assertEquals(1, settle().generations.size());
    }

    @Test
    void lostHistoryIsReportedWhileAnUnverifiableOneDelaysItsReplacement() {
        simulation.clusters.removeFirst().copyAt(0);
        settle();
        Set<String> other = Set.copyOf(simulation.store.objects.keySet());
        simulation.clusters.set(0, cluster);
        cluster.members.forEach(member -> member.maxLogEntries = 30);
        simulation.outage = true;
        load(ofSeconds(10));
        simulation.outage = false;
        load(ofSeconds(20));
        settle();
        simulation.store.objects.keySet().retainAll(other);
        cluster.members.forEach(member -> member.rejectsPuts = true);
        simulation.run(ofSeconds(30));
        assertTrue(cluster.member(1).metric("lag_seconds") > 19);
    }

    @Test
    void slowLeaderOfANewClusterStartsTheOnlyHistory() {
        cluster.member(1).rejectsPuts = true;
        load(ofSeconds(10));
        assertEquals(Set.of(), simulation.store.objects.keySet());
        cluster.member(1).rejectsPuts = false;
        assertEquals(1, settle().histories.size());
    }

    @Test
    void lagGrowsFromTheStartWithoutASnapshot() {
        cluster.members.forEach(member -> member.rejectsPuts = true);
        simulation.run(ofSeconds(60));
        assertEquals(60, cluster.member(3).metric("lag_seconds"), 1);
        assertEquals(0, simulation.openSnapshots);
    }

    @Test
    void unencryptedLeaderLeavesAnEncryptedHistoryToTheOthers() {
        cluster.members.forEach(member -> member.encrypted = true);
        settle();
        cluster.member(1).encrypted = false;
        cluster.member(1).kill();
        load(ofMinutes(3));
        assertEquals(List.of(true), settle().histories.stream().map(History::encrypted).toList());
    }

    @Test
    void enablingEncryptionOnOneMemberEndsThePlaintextHistory() {
        settle();
        cluster.member(3).encrypted = true;
        cluster.member(3).kill();
        load(ofSeconds(30));
        assertEquals(
                List.of(false, true), settle().histories.stream().map(History::encrypted).toList());
        assertEquals(List.of(3L), cluster.uploaders());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void plaintextHistoryExpiresAfterEncryptionIsEnabled(boolean idle) {
        simulation.policy = new BackupPolicy(ofSeconds(30), ofMinutes(10));
        cluster.members.forEach(SimulatedMember::kill);
        load(ofMinutes(2));
        for (SimulatedMember member : cluster.members) {
            member.encrypted = true;
            member.kill();
            load(ofSeconds(20));
        }
        for (int minute = 0; minute < 14; minute++) {
            if (minute == 8) assertEquals(List.of(false, true), encryptionOfHistories());
            if (minute % 3 == 1) cluster.members.forEach(SimulatedMember::kill);
            if (idle) simulation.run(ofMinutes(1));
            else load(ofMinutes(1));
        }
        assertEquals(List.of(true), encryptionOfHistories());
    }

    @Test
    void plaintextHistoryStaysWhileTheEncryptedSnapshotIsCorrupt() {
        simulation.policy = new BackupPolicy(ofSeconds(30), ofMinutes(3));
        settle();
        enableEncryption();
        load(ofSeconds(40));
        simulation.run(ofMinutes(1));
        simulation.store.objects.forEach((name, content) -> {
            if (name.contains("-encrypted/") && name.contains("/snapshot/")) {
                content[content.length / 2] ^= 1;
            }
        });
        simulation.run(ofMinutes(5));
        assertFalse(simulation.store.objects.firstKey().contains("-encrypted/"));

        load(ofMinutes(5));

        assertEquals(List.of(true), encryptionOfHistories());
    }

    @Test
    void plaintextHistoryOfAnotherLogWithTheSameClusterIdStays() {
        simulation.policy = new BackupPolicy(ofSeconds(30), ofMinutes(2));
        SimulatedCluster successor = cluster.copyAt(0);
        load(ofSeconds(40));
        settle();
        var lostState = cluster.state();
        for (SimulatedMember member : successor.members) {
            member.encrypted = true;
            member.kill();
        }
        simulation.clusters.set(0, successor);
        successor.writeProbability = 1;

        simulation.run(ofMinutes(8));

        assertTrue(simulation.check().histories.getLast().encrypted());
        assertTrue(simulation.check().canRestore(lostState));
    }

    private void enableEncryption() {
        for (SimulatedMember member : cluster.members) {
            member.encrypted = true;
            member.kill();
        }
    }

    private List<Boolean> encryptionOfHistories() {
        return settle().histories.stream().map(History::encrypted).toList();
    }

    @Test
    void retentionKeepsTheWindowAndTheNewestSnapshotAndOtherHistories() {
        simulation.policy = new BackupPolicy(ofSeconds(30), ofMinutes(2));
        SimulatedCluster other = simulation.clusters.removeFirst().copyAt(0);
        settle();
        simulation.clusters.set(0, cluster);
        load(ofMinutes(6));
        BackupChecker backup = settle();
        backup.assertRestorableSince(cluster, simulation.now().minus(ofMinutes(2)));
        assertFalse(backup.canRestore(cluster.state(cluster.lastIndex() - 1900)));
        simulation.run(ofMinutes(5));
        backup = settle();
        assertEquals(
                backup.histories, backup.generations.stream().map(Generation::history).toList());
        assertTrue(backup.canRestore(other.state()));
    }
}
