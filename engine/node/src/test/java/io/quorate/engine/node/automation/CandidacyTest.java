package io.quorate.engine.node.automation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.automation.Formation.RestorePoint;
import io.quorate.engine.node.automation.PeerStatus.Running;
import io.quorate.engine.node.automation.PeerStatus.Waiting;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.spi.discovery.DesiredMembership;
import io.quorate.spi.discovery.DesiredMembership.Restore;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Scripts the races that the simulator finds only once in thousands of seeds. */
class CandidacyTest {
    private static final List<String> URLS = List.of("http://a:1", "http://b:1", "http://c:1");

    private final Random random = new Random(1);
    private final NoBackups backups = new NoBackups();
    private final List<Candidacy> candidates = URLS.stream().map(this::newCandidate).toList();
    private final Candidacy first = candidates.getFirst();

    @Test
    void lowerSizeWaitsWhilePeersCanStillFoundThePreviousProposal() {
        proposeAll();
        Map<String, PeerStatus> agreement = statuses();
        for (int round = 0; round < 10; round++) assertFalse(founds(first, 1));
        // The others read the proposals before the size was lowered, and are a quorum.
        assertTrue(candidates.get(1).step(size(3), agreement).isPresent());
        assertTrue(candidates.get(2).step(size(3), agreement).isPresent());
    }

    @Test
    void lowerSizeIsFoundedWithNewNonceOnceAllHaveWithdrawn() {
        proposeAll();
        Candidate before = identity(first);
        for (int round = 0; round < 3; round++) {
            candidates.forEach(candidate -> assertFalse(founds(candidate, 1)));
        }
        assertTrue(founds(first, 1));
        assertNotEquals(before, identity(first));
    }

    @Test
    void candidateThatWasRemovedBeforeItJoinedGetsNewId() {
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
            candidates.forEach(candidate -> assertFalse(founds(candidate, 3)));
        }
        backups.writable = true;
        // The candidates skip some rounds after a failure of the backup.
        assertTrue(
                IntStream.range(0, 300).anyMatch(step -> founds(candidates.get(step % 3), 3)));
    }

    private void proposeAll() {
        Map<String, PeerStatus> initial = statuses();
        candidates.forEach(candidate -> candidate.step(size(3), initial));
    }

    private boolean founds(Candidacy candidate, int size) {
        return candidate.step(size(size), statuses()).isPresent();
    }

    private Map<String, PeerStatus> statuses() {
        return candidates.stream()
                .map(Candidacy::status)
                .collect(Collectors.toMap(PeerStatus::peerUrl, status -> status));
    }

    private static Map<String, PeerStatus> leader(boolean askerRemoved) {
        String url = URLS.getLast();
        var cluster = new ExistingCluster(1, List.of());
        return Map.of(
                url, new Running(url, 1, cluster, true, 1, 3, Optional.empty(), askerRemoved));
    }

    private static Candidate identity(Candidacy candidate) {
        return ((Waiting) candidate.status()).candidate();
    }

    private static DesiredMembership size(int size) {
        return new DesiredMembership(URLS, size, Optional.empty());
    }

    private Candidacy newCandidate(String url) {
        return new Candidacy(url, url, size(3), new EmptyVolume(), backups, random, _ -> {});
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
        public Optional<Ticket> ticket() {
            return Optional.empty();
        }

        @Override
        public void saveTicket(Ticket ticket) {}

        @Override
        public void deleteTicket() {}

        @Override
        public void setAside(Obsolescence reason) {}

        @Override
        public void create(Origin origin) {}
    }

    private static final class NoBackups implements Backups {
        boolean writable = true;

        @Override
        public void checkWritable() throws IOException {
            if (!writable) throw new IOException("permission denied");
        }

        @Override
        public boolean holdsHistory() {
            return false;
        }

        @Override
        public long lastRestoreId() {
            return 0;
        }

        @Override
        public void recordRestore(long restoreId, long clusterId) {}

        @Override
        public RestorePoint stage(List<Candidate> founders, Restore request) {
            throw new AssertionError("no restore was requested");
        }

        @Override
        public void stage(List<Candidate> founders, RestorePoint point) {
            throw new AssertionError("no restore was requested");
        }
    }
}
