package io.quorate.engine.node.maintenance;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.engine.v2store.V2StoreHash;
import io.quorate.engine.v2store.V2StoreReader;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Compares the v2 stores of the members. The store keeps a hash of all keys for each recent change,
 * so members at different indexes can be compared. Not thread-safe.
 */
public final class V2StoreChecker {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    private final long memberId;
    private final V2StoreReader store;
    private final PeerV2Hashes peerHashes;
    private final Runnable readBarrier;

    /**
     * Creates a checker.
     *
     * @param readBarrier blocks until a local read is linearizable
     */
    public V2StoreChecker(
            long memberId, V2StoreReader store, PeerV2Hashes peerHashes, Runnable readBarrier) {
        this.memberId = memberId;
        this.store = store;
        this.peerHashes = peerHashes;
        this.readBarrier = readBarrier;
    }

    /** Fetches the v2 store hashes of the other members. */
    @FunctionalInterface
    public interface PeerV2Hashes {
        /** The source for a standalone member, which has no peers. */
        PeerV2Hashes NONE = index -> Map.of();

        /**
         * Returns the hashes of the peers that respond, by member ID.
         *
         * @param index the store index to hash at, or 0 for each peer's latest
         */
        Map<Long, V2StoreHash> fetch(long index);
    }

    /** Returns the peers whose hash differs at this member's latest index. */
    List<Long> findMismatchesAtStartup() {
        return findMismatches(peerHashes.fetch(store.index()));
    }

    /**
     * Returns the members whose hash differs from the local hash. Returns only this member if most
     * members differ from it, or if its own hashes are inconsistent.
     */
    List<Long> findMismatches() {
        Map<Long, V2StoreHash> responses = peerHashes.fetch(0);
        // Afterwards this member has applied every change that the peers had.
        readBarrier.run();
        if (!isConsistentWithLocalHash(store.hash())) {
            logMismatch(memberId, store.hash());
            return List.of(memberId);
        }
        List<Long> mismatches = findMismatches(responses);
        LOG.log(
                INFO,
                "finished check of the v2 store",
                LogFields.of("number-of-peers-checked", responses.size()));
        return mismatches.size() > (responses.size() + 1) / 2 ? List.of(memberId) : mismatches;
    }

    private List<Long> findMismatches(Map<Long, V2StoreHash> responses) {
        List<Long> mismatches = new ArrayList<>();
        responses.forEach((id, hash) -> {
            if (!isConsistentWithLocalHash(hash)) {
                logMismatch(id, hash);
                mismatches.add(id);
            }
        });
        return mismatches;
    }

    /**
     * Returns whether a hash equals the local hash at the same index, or the local hash at that
     * index is no longer available.
     */
    private boolean isConsistentWithLocalHash(V2StoreHash other) {
        return store.hash(other.index()).orElse(other.hash()) == other.hash();
    }

    private void logMismatch(long id, V2StoreHash hash) {
        LOG.log(
                WARNING,
                "found different hashes of the v2 store",
                LogFields.of(
                        "local-member-id",
                        Long.toHexString(memberId),
                        "member-id",
                        Long.toHexString(id),
                        "index",
                        hash.index(),
                        "hash",
                        Long.toHexString(hash.hash()),
                        "local-hash",
                        Long.toHexString(store.hash(hash.index()).orElse(0))));
    }
}
