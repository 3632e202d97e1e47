package io.quorate.engine.node.maintenance;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.engine.v2store.V2Store;
import io.quorate.engine.v2store.V2StoreHash;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Compares the keys of the v2 API that members hold. Each change has a hash of all keys beside it,
 * so that members can be compared though one is further than the other. One thread at a time.
 */
public final class V2StoreChecker {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    private final long memberId;
    private final V2Store store;
    private final PeerV2Hashes peers;
    private final Runnable readBarrier;

    /**
     * @param readBarrier waits for it
     */
    public V2StoreChecker(long memberId, V2Store store, PeerV2Hashes peers, Runnable readBarrier) {
        this.memberId = memberId;
        this.store = store;
        this.peers = peers;
        this.readBarrier = readBarrier;
    }

    /** How a member asks the others for the hashes of their trees. */
    @FunctionalInterface
    public interface PeerV2Hashes {
        /** Of a cluster of one. */
        PeerV2Hashes NONE = index -> Map.of();

        /**
         * The hashes of those that answer, by their ids.
         *
         * @param index after which change; 0 for the last one of each
         */
        Map<Long, V2StoreHash> fetch(long index);
    }

    /** Before this member serves anybody: those that hold something else after its last change. */
    List<Long> findMismatchesAtStartup() {
        return findMismatches(peers.fetch(store.index()));
    }

    /**
     * The members that hold something else than this one, or than they say of themselves. When most
     * differ, it is this one.
     */
    List<Long> findMismatches() {
        Map<Long, V2StoreHash> responses = peers.fetch(0);
        // Then this member has all changes that the others had.
        readBarrier.run();
        if (!matchesLocal(store.hash())) {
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
            if (!matchesLocal(hash)) {
                logMismatch(id, hash);
                mismatches.add(id);
            }
        });
        return mismatches;
    }

    /** Also where nobody can tell any more. */
    private boolean matchesLocal(V2StoreHash other) {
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
