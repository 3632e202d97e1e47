package io.quorate.engine.node.maintenance;

import io.quorate.engine.state.mvcc.KvHash;

import java.util.List;

/** Fetches the key-value hashes of the other members. */
public interface PeerHashes {
    /** The source for a standalone member, which has no peers. */
    PeerHashes NONE = revision -> List.of();

    /** Returns one result per peer for a revision. Blocks for a bounded time. */
    List<PeerHash> fetch(long revision);

    /** The result for one peer. */
    sealed interface PeerHash {
        long memberId();
    }

    record Available(long memberId, KvHash hash) implements PeerHash {}

    /**
     * A peer that returned no hash.
     *
     * @param reason the peer's error message, or the network error
     */
    record Unavailable(long memberId, String reason) implements PeerHash {}
}
