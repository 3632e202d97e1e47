package io.quorate.engine.node.maintenance;

import io.quorate.engine.state.mvcc.KvHash;

import java.util.List;

/** How a member asks the others for their hashes. */
public interface PeerHashes {
    /** Of a cluster of one. */
    PeerHashes NONE = revision -> List.of();

    /** One answer for each other member, waited for within a bound of the implementation. */
    List<PeerHash> fetch(long revision);

    /** What one member said. */
    sealed interface PeerHash {
        long memberId();
    }

    record Available(long memberId, KvHash hash) implements PeerHash {}

    /**
     * @param reason why there is no hash: the member's error text, or what became of the call
     */
    record Unavailable(long memberId, String reason) implements PeerHash {}
}
