package io.quorate.engine.node.maintenance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.engine.node.maintenance.PeerHashes.Available;
import io.quorate.engine.node.maintenance.PeerHashes.PeerHash;
import io.quorate.engine.node.maintenance.PeerHashes.Unavailable;
import io.quorate.engine.state.mvcc.KvHash;
import io.quorate.engine.v2store.V2Command;
import io.quorate.engine.v2store.V2RecordSink;
import io.quorate.engine.v2store.V2Store;
import io.quorate.engine.v2store.V2StoreHash;
import io.quorate.spi.storage.StorageException;
import io.quorate.testing.CapturedLog;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Member 1 compares its hashes with those of scripted peers. */
class CorruptionCheckerTest {
    private static final KvHash HASH = new KvHash(7, 3, 10, 10);

    private final Deque<KvHash> localHashes = new ArrayDeque<>();
    private final List<KvHash> compactionHashes = new ArrayList<>();
    private final List<Long> requestedRevisions = new ArrayList<>();
    private final List<Long> alarmedMemberIds = new ArrayList<>();
    private Map<Long, List<PeerHash>> peerResponsesByRevision = Map.of();
    private final V2Store v2Store = new V2Store();
    private final Map<Long, V2StoreHash> peerV2Hashes = new TreeMap<>();

    private final CorruptionChecker checker =
            new CorruptionChecker(
                    1,
                    new CorruptionChecker.Host(
                            revision ->
                                    localHashes.size() > 1
                                            ? localHashes.poll()
                                            : localHashes.peek(),
                            () -> compactionHashes,
                            () -> {}),
                    revision -> {
                        requestedRevisions.add(revision);
                        return peerResponsesByRevision.getOrDefault(revision, List.of());
                    },
                    new V2StoreChecker(1, v2Store, index -> peerV2Hashes, () -> {}),
                    alarmedMemberIds::add);

    private void setPeerResponses(long revision, PeerHash... peerHashes) {
        peerResponsesByRevision = Map.of(revision, List.of(peerHashes));
    }

    @Test
    @Tag("SE-66")
    void initialCheckFailsOnMismatchAtSameRevisions() {
        localHashes.add(HASH);
        checker.initialCheck();
        setPeerResponses(
                10, new Available(2, new KvHash(8, 4, 10, 10)), new Unavailable(3, "future"));
        checker.initialCheck();
        setPeerResponses(10, new Available(2, HASH), new Available(3, new KvHash(8, 3, 10, 12)));
        assertThrows(StorageException.CorruptionException.class, checker::initialCheck);
        assertEquals(List.of(), alarmedMemberIds);
    }

    @Test
    @Tag("SE-65")
    void matchingHashesRaiseNoAlarm() {
        localHashes.add(HASH);
        setPeerResponses(
                10,
                new Available(2, HASH),
                new Available(3, new KvHash(9, 2, 10, 10)),
                new Unavailable(4, "no route"));
        checker.periodicCheck();
        assertEquals(List.of(), alarmedMemberIds);
    }

    @Test
    @Tag("SE-65")
    void periodicCheckRaisesAlarmForFirstMismatch() {
        localHashes.add(HASH);
        setPeerResponses(
                10,
                new Available(2, HASH),
                new Available(3, new KvHash(8, 3, 10, 10)),
                new Available(4, new KvHash(8, 3, 10, 10)));
        checker.periodicCheck();
        assertEquals(List.of(3L), alarmedMemberIds);
    }

    @Test
    @Tag("SE-65")
    void followerAheadOfLeaderRaisesAlarm() {
        localHashes.add(HASH);
        setPeerResponses(10, new Available(2, new KvHash(7, 3, 10, 11)));
        checker.periodicCheck();
        setPeerResponses(10, new Available(3, new KvHash(7, 4, 10, 10)));
        checker.periodicCheck();
        assertEquals(List.of(2L, 3L), alarmedMemberIds);
    }

    @Test
    @Tag("SE-65")
    void inconsistentLocalHashRaisesAlarmForLeader() {
        localHashes.add(HASH);
        localHashes.add(new KvHash(8, 3, 10, 10));
        checker.periodicCheck();
        assertEquals(List.of(1L), alarmedMemberIds);
    }

    @Test
    void mismatchLogsTheHashThatWasCompared() {
        localHashes.add(HASH);
        localHashes.add(new KvHash(9, 3, 11, 11));
        setPeerResponses(10, new Available(2, new KvHash(8, 3, 10, 10)));
        try (CapturedLog log = new CapturedLog("io.quorate.engine.node")) {
            checker.periodicCheck();
            assertEquals(
                    7L, log.field("same compact revision then hashes must match", "leader-hash"));
        }
    }

    private void addCompactionHashes(KvHash... hashes) {
        compactionHashes.addAll(List.of(hashes));
    }

    @Test
    @Tag("SE-67")
    void compactionCheckStopsAtNewestHashKnownToAllPeers() {
        KvHash olderHash = new KvHash(5, 3, 8, 10);
        addCompactionHashes(olderHash, HASH);
        peerResponsesByRevision =
                Map.of(
                        10L,
                        List.of(new Available(2, HASH), new Unavailable(3, "future")),
                        8L,
                        List.of(new Available(2, olderHash), new Available(3, olderHash)));
        checker.compactionCheck();
        assertEquals(List.of(10L, 8L), requestedRevisions);
        checker.compactionCheck();
        assertEquals(
                List.of(10L, 8L, 10L), requestedRevisions, "revision 8 has already been checked");
        assertEquals(List.of(), alarmedMemberIds);
    }

    @Test
    @Tag("SE-67")
    void minorityHashRaisesAlarm() {
        addCompactionHashes(HASH);
        KvHash wrongHash = new KvHash(8, 3, 10, 10);
        setPeerResponses(10, new Available(2, HASH), new Available(3, wrongHash));
        checker.compactionCheck();
        assertEquals(List.of(3L), alarmedMemberIds);
        alarmedMemberIds.clear();
        setPeerResponses(10, new Available(2, wrongHash), new Available(3, wrongHash));
        checker.compactionCheck();
        assertEquals(List.of(1L), alarmedMemberIds);
    }

    @Test
    @Tag("SE-67")
    void noMajorityRaisesAlarmForWholeCluster() {
        addCompactionHashes(HASH);
        setPeerResponses(10, new Available(2, new KvHash(8, 3, 10, 10)));
        checker.compactionCheck();
        assertEquals(List.of(0L), alarmedMemberIds);
    }

    @Test
    @Tag("SE-67")
    void hashWithDifferentCompactRevisionIsIgnored() {
        addCompactionHashes(HASH);
        setPeerResponses(10, new Available(2, new KvHash(8, 2, 10, 10)));
        checker.compactionCheck();
        assertEquals(List.of(), alarmedMemberIds);
    }

    @Test
    void replicaFailsOnlyIfMostVotersDifferAndRaisesNoAlarm() {
        localHashes.add(HASH);
        addCompactionHashes(HASH);
        var other = new KvHash(8, 3, 10, 10);
        for (boolean compaction : List.of(false, true)) {
            setPeerResponses(
                    10,
                    new Available(2, other),
                    new Available(3, HASH),
                    new Unavailable(4, "down"));
            checker.replicaCheck(compaction);
            setPeerResponses(
                    10,
                    new Available(2, other),
                    new Available(3, other),
                    new Unavailable(4, "down"));
            assertThrows(
                    StorageException.CorruptionException.class,
                    () -> checker.replicaCheck(compaction));
        }
        assertEquals(List.of(), alarmedMemberIds);
    }

    /** The initial, periodic and compaction checks all compare the v2 store. */
    @Test
    @Tag("SE-65")
    @Tag("SE-66")
    @Tag("SE-67")
    void v2StoreMismatchRaisesAlarm() {
        v2Store.apply(new V2Command.Set("/1/a", "1", false, 0, false, 0), V2RecordSink.DISCARD);
        localHashes.add(HASH);
        peerV2Hashes.put(2L, v2Store.hash());
        peerV2Hashes.put(3L, new V2StoreHash(v2Store.index(), 7));
        checker.periodicCheck();
        checker.compactionCheck();
        assertEquals(List.of(3L, 3L), alarmedMemberIds);
        assertThrows(StorageException.CorruptionException.class, checker::initialCheck);
    }
}
