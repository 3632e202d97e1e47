package io.quorate.engine.node.automation;

import java.util.List;
import java.util.Optional;

/**
 * A member's data directory, as automatic membership sees it. Each change is atomic and durable,
 * and throws {@link io.quorate.spi.storage.StorageException} if it fails. Not thread-safe.
 */
public interface Volume {
    /** Returns whether there is a member's data, usable or not. An origin counts as data. */
    boolean hasData();

    /** Returns the origin of the data. Empty also if it has not been adopted yet. */
    Optional<Origin> origin();

    /** Returns the ID of the restore that created the cluster of the data, or 0. */
    default long restoreId() {
        return origin().map(Origin::restoreId).orElse(0L);
    }

    /** Returns the join state, if one is stored. */
    Optional<JoinState> joinState();

    /** Stores or replaces the join state. */
    void saveJoinState(JoinState joinState);

    /** Deletes the join state and any staged data. */
    void deleteJoinState();

    /** Moves the data out of the way, and keeps it. */
    void setAside(Obsolescence reason);

    /**
     * Creates a member in a volume that has no data. A restored member gets the data that {@link
     * Backups} has staged last.
     */
    void create(Origin origin);

    /** Stores the origin of data that has none. */
    void adopt(Origin.Adopted origin);

    /** Returns where the data has last run, if that is known. */
    Optional<Location> location();

    /** Stores the location with the data. */
    void saveLocation(Location location);

    /**
     * Returns whether the volume is known to be a copy, which may be older than its original. Not
     * every copy can be recognized.
     */
    boolean isCopy();

    /** Makes this volume the original, once its member has caught up. */
    void acceptCopy();

    /** The member that the data belongs to, and its peer URL. */
    record Location(long memberId, String peerUrl) {}

    /**
     * The durable part of a pending member, which lets it take its place among the founders after a
     * crash.
     *
     * @param nonce see {@link PendingMember}
     * @param proposedUrls the peer URLs of the only founders that the nonce is proposed with; empty
     *     before the first proposal
     */
    record JoinState(long nonce, List<String> proposedUrls) {
        public JoinState {
            proposedUrls = List.copyOf(proposedUrls);
        }
    }

    /** Why data is not used any more. */
    enum Obsolescence {
        /** Its member has been removed from the cluster. */
        REMOVED,
        /** It is corrupt. */
        CORRUPT,
        /**
         * Another cluster has taken the place of its cluster, or it is a copy of a running member.
         */
        SUPERSEDED
    }
}
