package io.quorate.engine.node.maintenance;

import static java.lang.System.Logger.Level.ERROR;
import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.maintenance.PeerHashes.Available;
import io.quorate.engine.node.maintenance.PeerHashes.PeerHash;
import io.quorate.engine.node.maintenance.PeerHashes.Unavailable;
import io.quorate.engine.state.mvcc.KvHash;
import io.quorate.spi.storage.StorageException;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * Detects corruption by comparing the hashes of the members' state stores. Hashes are comparable
 * only between members with the same compact revision. A check may read the whole state store and
 * blocks meanwhile. Not thread-safe.
 */
public final class CorruptionChecker {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    /** The member ID of an alarm if the corrupt member cannot be identified. */
    private static final long WHOLE_CLUSTER = 0;

    private final long memberId;
    private final Host host;
    private final PeerHashes peerHashes;
    private final V2StoreChecker v2Checker;
    private final LongConsumer raiseAlarm;
    private long lastCheckedRevision;

    /**
     * Creates a checker.
     *
     * @param v2Checker compares the v2 store as part of each check
     * @param raiseAlarm raises the CORRUPT alarm for a member ID
     */
    public CorruptionChecker(
            long memberId,
            Host host,
            PeerHashes peerHashes,
            V2StoreChecker v2Checker,
            LongConsumer raiseAlarm) {
        this.memberId = memberId;
        this.host = host;
        this.peerHashes = peerHashes;
        this.v2Checker = v2Checker;
        this.raiseAlarm = raiseAlarm;
    }

    /**
     * The operations that the checker needs from its member.
     *
     * @param hash hashes the state store at a revision, or at the current revision for 0
     * @param compactionHashes supplies the stored compaction hashes, oldest first
     * @param readBarrier blocks until a local read is linearizable
     */
    public record Host(
            LongFunction<KvHash> hash,
            Supplier<List<KvHash>> compactionHashes,
            Runnable readBarrier) {}

    /**
     * Compares hashes with the peers before this member serves requests.
     *
     * @throws StorageException.CorruptionException if a peer has a different hash
     */
    public void initialCheck() {
        LOG.log(INFO, "starting initial corruption check", localMemberLogFields());
        KvHash localHash = host.hash.apply(0);
        int mismatches = v2Checker.findMismatchesAtStartup().size();
        for (PeerHash peer : peerHashes.fetch(localHash.hashRevision())) {
            mismatches += hasInitialMismatch(localHash, peer) ? 1 : 0;
        }
        if (mismatches > 0) {
            throw new StorageException.CorruptionException(
                    hex(memberId)
                            + " found data inconsistency with peers; replace this member, starting with an empty data directory",
                    null);
        }
        LOG.log(INFO, "initial corruption checking passed; no corruption", localMemberLogFields());
    }

    /**
     * Runs a check on a replica, which the leader's checks leave out (ADR 47).
     *
     * @param compactionHash whether to compare the last compaction hash instead of the current one
     * @throws StorageException.CorruptionException if most voters have a different hash
     */
    void replicaCheck(boolean compactionHash) {
        List<KvHash> hashes =
                compactionHash ? host.compactionHashes.get() : List.of(host.hash.apply(0));
        if (hashes.isEmpty()) return;
        KvHash localHash = hashes.getLast();
        List<PeerHash> voters = peerHashes.fetch(localHash.hashRevision());
        long mismatches =
                voters.stream().filter(peer -> hasInitialMismatch(localHash, peer)).count();
        if (Math.max(mismatches, v2Checker.findMismatchesAtStartup().size()) > voters.size() / 2) {
            throw new StorageException.CorruptionException(
                    "the data of replica "
                            + hex(memberId)
                            + " differs from that of the voters; replace this member, starting with an empty data directory",
                    null);
        }
    }

    private boolean hasInitialMismatch(KvHash localHash, PeerHash peer) {
        return switch (peer) {
            case Available(long id, KvHash hash) -> {
                if (hash.hash() == localHash.hash()) {
                    yield false;
                }
                boolean comparable = hash.compactRevision() == localHash.compactRevision();
                LOG.log(
                        WARNING,
                        comparable
                                ? "found different hash values from remote peer"
                                : "found different compact revision values from remote peer",
                        comparisonLogFields("local-member", localHash, "remote-peer", id, hash));
                yield comparable;
            }
            case Unavailable(long id, String reason) -> {
                LOG.log(
                        WARNING,
                        "cannot fetch hash from remote peer",
                        LogFields.of(
                                "local-member-id",
                                hex(memberId),
                                "remote-peer-id",
                                hex(id),
                                "error",
                                reason));
                yield false;
            }
        };
    }

    /**
     * Runs the periodic check on the leader: no follower may be ahead of it or have a different
     * hash.
     *
     * @throws RuntimeException if the local state cannot be read
     */
    void periodicCheck() {
        KvHash hashBefore = host.hash.apply(0);
        List<PeerHash> responses = peerHashes.fetch(hashBefore.hashRevision());
        host.readBarrier.run();
        KvHash hashAfter = host.hash.apply(0);
        List<Long> corruptMemberIds = new ArrayList<>();
        boolean sameRevisions =
                hashAfter.hashRevision() == hashBefore.hashRevision()
                        && hashAfter.compactRevision() == hashBefore.compactRevision();
        if (sameRevisions && hashAfter.hash() != hashBefore.hash()) {
            LOG.log(
                    WARNING,
                    "found hash mismatch",
                    comparisonLogFields("first", hashBefore, "second", memberId, hashAfter));
            corruptMemberIds.add(memberId);
        }
        int checkedCount = 0;
        for (PeerHash peer : responses) {
            if (peer instanceof Available(long id, KvHash hash)) {
                checkedCount++;
                if (isInconsistent(hashBefore, hashAfter, id, hash)) {
                    corruptMemberIds.add(id);
                }
            }
        }
        corruptMemberIds.addAll(v2Checker.findMismatches());
        if (!corruptMemberIds.isEmpty()) {
            raiseAlarm.accept(corruptMemberIds.getFirst());
        }
        LOG.log(
                INFO,
                "finished peer corruption check",
                LogFields.of("number-of-peers-checked", checkedCount));
    }

    private static boolean isInconsistent(
            KvHash hashBefore, KvHash hashAfter, long id, KvHash followerHash) {
        String violation;
        KvHash leaderHash = hashAfter;
        if (followerHash.revision() > hashAfter.revision()) {
            violation = "revision from follower must be less than or equal to leader's";
        } else if (followerHash.compactRevision() > hashAfter.compactRevision()) {
            violation = "compact revision from follower must be less than or equal to leader's";
        } else if (followerHash.compactRevision() == hashBefore.compactRevision()
                && followerHash.hash() != hashBefore.hash()) {
            violation = "same compact revision then hashes must match";
            leaderHash = hashBefore;
        } else {
            return false;
        }
        LOG.log(
                WARNING,
                violation,
                comparisonLogFields("leader", leaderHash, "follower-peer", id, followerHash));
        return true;
    }

    /**
     * Compares the stored compaction hashes on the leader, newest first, until one has been
     * compared with all peers.
     */
    void compactionCheck() {
        LOG.log(INFO, "starting compact hash check", localMemberLogFields());
        v2Checker.findMismatches().forEach(raiseAlarm::accept);
        int checkedCount = 0;
        for (KvHash localHash : host.compactionHashes.get().reversed()) {
            if (localHash.hashRevision() <= lastCheckedRevision) {
                break;
            }
            checkedCount++;
            List<PeerHash> responses = peerHashes.fetch(localHash.hashRevision());
            if (!responses.isEmpty() && compareCompactionHashes(localHash, responses)) {
                break;
            }
        }
        LOG.log(
                INFO,
                "finished compaction hash check",
                LogFields.of("number-of-hashes-checked", checkedCount));
    }

    /**
     * Compares the peers' hashes with the local hash, and raises alarms if they differ. Returns
     * false if some peer could not be compared, in which case an older hash should be tried.
     */
    private boolean compareCompactionHashes(KvHash localHash, List<PeerHash> responses) {
        Map<Integer, List<Long>> membersByHash = new TreeMap<>(Integer::compareUnsigned);
        membersByHash.computeIfAbsent(localHash.hash(), hash -> new ArrayList<>()).add(memberId);
        int comparedCount = 0;
        for (PeerHash peer : responses) {
            switch (peer) {
                case Available(long id, KvHash hash)
                        when hash.compactRevision() == localHash.compactRevision() -> {
                    membersByHash.computeIfAbsent(hash.hash(), h -> new ArrayList<>()).add(id);
                    comparedCount++;
                }
                case Available(long id, KvHash hash) ->
                        logSkippedPeer(
                                id,
                                "the peer's CompactRevision "
                                        + hash.compactRevision()
                                        + " doesn't match leader's CompactRevision "
                                        + localHash.compactRevision());
                case Unavailable(long id, String reason) ->
                        logSkippedPeer(id, "no response: " + reason);
            }
        }
        if (membersByHash.size() > 1) {
            reportMismatch(localHash, membersByHash, responses.size() + 1);
            return true;
        }
        if (comparedCount < responses.size()) {
            LOG.log(
                    WARNING,
                    "skipped revision in compaction hash check; was not able to check all peers",
                    compactionCheckLogFields(localHash, comparedCount));
            return false;
        }
        LOG.log(
                INFO,
                "successfully checked hash on whole cluster",
                compactionCheckLogFields(localHash, comparedCount));
        lastCheckedRevision = localHash.hashRevision();
        return true;
    }

    /**
     * Raises alarms for the members that differ from the majority, or for the whole cluster if
     * there is no majority.
     */
    private void reportMismatch(
            KvHash localHash, Map<Integer, List<Long>> membersByHash, int memberCount) {
        int majority = memberCount / 2 + 1;
        boolean hasMajority =
                membersByHash.values().removeIf(memberIds -> memberIds.size() >= majority);
        if (!hasMajority) {
            raiseAlarm.accept(WHOLE_CLUSTER);
        }
        membersByHash.forEach((hash, ids) -> {
            if (hasMajority) {
                ids.forEach(raiseAlarm::accept);
            }
            var fields = compactionCheckLogFields(localHash, memberCount - 1);
            fields.put("peer-hash", Integer.toUnsignedLong(hash));
            fields.put("peer-ids", ids.stream().map(CorruptionChecker::hex).toList());
            fields.put("quorum-exist", hasMajority);
            LOG.log(ERROR, "Detected compaction hash mismatch", fields);
        });
    }

    private void logSkippedPeer(long peerId, String reason) {
        LOG.log(
                WARNING,
                "Skipped peer's hash",
                LogFields.of("leader-id", hex(memberId), "peer-id", hex(peerId), "reason", reason));
    }

    private Map<String, Object> localMemberLogFields() {
        return LogFields.of("local-member-id", hex(memberId));
    }

    private Map<String, Object> compactionCheckLogFields(KvHash localHash, int comparedCount) {
        return LogFields.of(
                "leader-id",
                hex(memberId),
                "number-of-peers-checked",
                comparedCount,
                "revision",
                localHash.hashRevision(),
                "compactRevision",
                localHash.compactRevision(),
                "hash",
                Integer.toUnsignedLong(localHash.hash()));
    }

    private static Map<String, Object> comparisonLogFields(
            String prefix, KvHash hash, String otherPrefix, long otherId, KvHash otherHash) {
        return LogFields.of(
                prefix + "-revision",
                hash.revision(),
                prefix + "-compact-revision",
                hash.compactRevision(),
                prefix + "-hash",
                Integer.toUnsignedLong(hash.hash()),
                otherPrefix + "-id",
                hex(otherId),
                otherPrefix + "-revision",
                otherHash.revision(),
                otherPrefix + "-compact-revision",
                otherHash.compactRevision(),
                otherPrefix + "-hash",
                Integer.toUnsignedLong(otherHash.hash()));
    }

    private static String hex(long id) {
        return Long.toHexString(id);
    }
}
