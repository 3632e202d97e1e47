package io.quorate.engine.node.automation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.automation.Formation.RestorePoint;
import io.quorate.engine.node.automation.PeerStatus.Running;
import io.quorate.engine.node.automation.PeerStatus.Waiting;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.spi.discovery.DesiredMembership;
import io.quorate.spi.discovery.DesiredMembership.Restore;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Scripts the races that the simulator finds only once in thousands of seeds. */
class ClusterJoinerTest {
    private static final List<String> URLS = List.of("http://a:1", "http://b:1", "http://c:1");

    private final Random random = new Random(1);
    private final FixedBackups backups = new FixedBackups("h", 0);
    private final List<ClusterJoiner> joiners = URLS.stream().map(this::newPendingMember).toList();
    private final ClusterJoiner first = joiners.getFirst();

    @Test
    void lowerSizeWaitsWhilePeersCanStillFoundThePreviousProposal() {
        proposeAll();
        Map<String, PeerStatus> agreement = statuses();
        for (int round = 0; round < 10; round++) assertFalse(founds(first, 1));
        // The others read the proposals before the size was lowered, and are a quorum.
        assertTrue(joiners.get(1).step(size(3), agreement).isPresent());
        assertTrue(joiners.get(2).step(size(3), agreement).isPresent());
    }

    @Test
    void lowerSizeIsFoundedWithNewNonceOnceAllHaveWithdrawn() {
        proposeAll();
        PendingMember before = identity(first);
        for (int round = 0; round < 3; round++) {
            joiners.forEach(joiner -> assertFalse(founds(joiner, 1)));
        }
        assertTrue(founds(first, 1));
        assertNotEquals(before, identity(first));
    }

    @Test
    void pendingMemberThatWasRemovedBeforeItJoinedGetsNewId() {
        long before = identity(first).joiningId();
        first.step(size(3), leader(false));
        assertEquals(before, identity(first).joiningId());
        first.step(size(3), leader(true));
        assertNotEquals(before, identity(first).joiningId());
    }

    @Test
    void noClusterIsFoundedUntilBackupIsWritable() {
        backups.writable = false;
        for (int round = 0; round < 5; round++) {
            joiners.forEach(joiner -> assertFalse(founds(joiner, 3)));
        }
        backups.writable = true;
        // The pending members skip some rounds after a failure of the backup.
        assertTrue(IntStream.range(0, 300).anyMatch(step -> founds(joiners.get(step % 3), 3)));
    }

    @Test
    void differentHistoriesAreNotRestored() {
        var own = new FixedBackups("a", 5);
        assertEquals(List.of(), restore(own, new FixedBackups("b", 5), new FixedBackups("b", 5)));
        assertEquals(0, own.restoreCount);
        assertEquals(Activity.WAITING_FOR_BACKUP, own.activity);
    }

    @Test
    void copyOfABackupThatEndsEarlyIsNotRestoredInALoop() {
        var complete = new FixedBackups("h", 6);
        var truncated = new FixedBackups("h", 5);
        assertEquals(List.of(), restore(complete, truncated, new FixedBackups("h", 6)));
        assertEquals(1, complete.restoreCount);
        assertTrue(
                truncated.restoreCount < 10, "restores in 1,000 rounds: " + truncated.restoreCount);
        assertEquals(Activity.WAITING_FOR_BACKUP, truncated.activity);
    }

    @Test
    void equalBackupsAreRestoredOnce() {
        var own = new FixedBackups("h", 5);
        assertEquals(3, restore(own, new FixedBackups("h", 5), new FixedBackups("h", 5)).size());
        assertEquals(1, own.restoreCount);
    }

    private void proposeAll() {
        Map<String, PeerStatus> initial = statuses();
        joiners.forEach(joiner -> joiner.step(size(3), initial));
    }

    private boolean founds(ClusterJoiner joiner, int size) {
        return joiner.step(size(size), statuses()).isPresent();
    }

    private Map<String, PeerStatus> statuses() {
        return joiners.stream()
                .map(ClusterJoiner::status)
                .collect(Collectors.toMap(PeerStatus::peerUrl, status -> status));
    }

    private static Map<String, PeerStatus> leader(boolean askerRemoved) {
        String url = URLS.getLast();
        var cluster = new ExistingCluster(1, List.of());
        return Map.of(
                url,
                new Running(
                        url,
                        1,
                        cluster,
                        true,
                        1,
                        3,
                        Optional.empty(),
                        askerRemoved,
                        false,
                        new PeerStatus.LogState(1, new EntryId(1, 1), false),
                        Optional.empty()));
    }

    private static PendingMember identity(ClusterJoiner joiner) {
        return ((Waiting) joiner.status()).pendingMember();
    }

    private static DesiredMembership size(int size) {
        return new DesiredMembership(URLS, size, Optional.empty());
    }

    private ClusterJoiner newPendingMember(String url) {
        return new ClusterJoiner(
                url,
                url,
                size(3),
                new EmptyVolume(),
                backups,
                new RestoreCheck(backups),
                random,
                _ -> {});
    }

    /**
     * Runs a restore with one backup for each pending member, and returns the clusters that they
     * found.
     */
    private List<Origin> restore(FixedBackups... backups) {
        var request =
                Optional.of(
                        new Restore(1, Optional.empty(), OptionalLong.empty(), Optional.empty()));
        var desired = new DesiredMembership(URLS, 3, request);
        List<ClusterJoiner> all = new ArrayList<>();
        for (String url : URLS) {
            FixedBackups own = backups[all.size()];
            var check = new RestoreCheck(own);
            check.setRequest(request);
            all.add(
                    new ClusterJoiner(
                            url,
                            url,
                            desired,
                            new EmptyVolume(),
                            own,
                            check,
                            random,
                            progress -> own.activity = progress.activity()));
        }
        List<Origin> founded = new ArrayList<>();
        for (int round = 0; round < 1000 && founded.isEmpty(); round++) {
            Map<String, PeerStatus> statuses =
                    all.stream()
                            .map(ClusterJoiner::status)
                            .collect(Collectors.toMap(PeerStatus::peerUrl, status -> status));
            all.forEach(joiner -> joiner.step(desired, statuses).ifPresent(founded::add));
        }
        return founded;
    }

    private static final class EmptyVolume implements Volume {
        @Override
        public boolean hasData() {
            return false;
        }

        @Override
        public Optional<Origin> origin() {
            return Optional.empty();
        }

        @Override
        public Optional<JoinState> joinState() {
            return Optional.empty();
        }

        @Override
        public void saveJoinState(JoinState joinState) {}

        @Override
        public void deleteJoinState() {}

        @Override
        public void setAside(Obsolescence reason) {}

        @Override
        public void create(Origin origin) {}

        @Override
        public void adopt(Origin.Adopted origin) {}

        @Override
        public Optional<Location> location() {
            return Optional.empty();
        }

        @Override
        public void saveLocation(Location location) {}

        @Override
        public boolean isCopy() {
            return false;
        }

        @Override
        public void acceptCopy() {}
    }

    /** A backup with one history, or with none if its last index is 0. */
    private static final class FixedBackups implements Backups {
        private final String history;
        private final long lastIndex;
        boolean writable = true;
        int restoreCount;
        Activity activity = Activity.STARTING;

        FixedBackups(String history, long lastIndex) {
            this.history = history;
            this.lastIndex = lastIndex;
        }

        @Override
        public void checkWritable() throws IOException {
            if (!writable) throw new IOException("permission denied");
        }

        @Override
        public boolean holdsHistory() {
            return lastIndex > 0;
        }

        @Override
        public long lastRestoreId() {
            return 0;
        }

        @Override
        public void recordRestore(long restoreId, long clusterId) {}

        @Override
        public String check(Restore request) {
            return history;
        }

        @Override
        public RestorePoint stage(List<PendingMember> founders, Restore request, String chosen) {
            restoreCount++;
            return new RestorePoint(request.id(), chosen, lastIndex);
        }

        @Override
        public void stage(List<PendingMember> founders, RestorePoint point) throws IOException {
            restoreCount++;
            if (point.index() > lastIndex) throw new IOException("the backup ends earlier");
        }
    }
}
