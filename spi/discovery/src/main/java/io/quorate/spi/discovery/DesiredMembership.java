package io.quorate.spi.discovery;

import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * The members that a cluster should have. Immutable.
 *
 * @param peerUrls the distinct peer URLs at which members may run, in the same order for all
 *     members. The first {@code size} are desired. The others are asked for data before a cluster
 *     is formed, in case the size has just been reduced
 * @param size the desired number of voting members, from 1 to the number of URLs
 * @param restore the operator's latest request to restore the cluster, if any
 * @param replicaUrls the distinct peer URLs at which read replicas may run, none of which is in
 *     {@code peerUrls}. The first {@code replicas} are desired
 * @param replicas the desired number of read replicas, from 0 to {@link #MAX_REPLICAS}
 */
public record DesiredMembership(
        List<String> peerUrls,
        int size,
        Optional<Restore> restore,
        List<String> replicaUrls,
        int replicas) {
    /** The most read replicas that a cluster supports. */
    public static final int MAX_REPLICAS = 8;

    /** Creates a membership without read replicas. */
    public DesiredMembership(List<String> peerUrls, int size, Optional<Restore> restore) {
        this(peerUrls, size, restore, List.of(), 0);
    }

    /**
     * Validates the membership.
     *
     * @throws IllegalArgumentException if a number is out of range, or a URL is repeated
     */
    public DesiredMembership {
        peerUrls = List.copyOf(peerUrls);
        if (size < 1 || size > peerUrls.size() || Set.copyOf(peerUrls).size() < peerUrls.size()) {
            throw new IllegalArgumentException(
                    "a size of %d needs that many distinct peer URLs, but there are %s"
                            .formatted(size, peerUrls));
        }
        replicaUrls = List.copyOf(replicaUrls);
        if (replicas < 0
                || replicas > Math.min(MAX_REPLICAS, replicaUrls.size())
                || Set.copyOf(replicaUrls).size() < replicaUrls.size()
                || !Collections.disjoint(peerUrls, replicaUrls)) {
            throw new IllegalArgumentException(
                    "%d replicas (at most %d) need that many peer URLs of their own, but there are %s"
                            .formatted(replicas, MAX_REPLICAS, replicaUrls));
        }
    }

    /** Returns the peer URLs of the desired members. */
    public List<String> desiredUrls() {
        return peerUrls.subList(0, size);
    }

    /** Returns the peer URLs of the desired read replicas. */
    public List<String> desiredReplicaUrls() {
        return replicaUrls.subList(0, replicas);
    }

    /** Returns the ID of the requested restore, or 0 if there is none. */
    public long restoreId() {
        return restore.map(Restore::id).orElse(0L);
    }

    /**
     * A request to replace the cluster by a new one with the data of its continuous backup. Without
     * a revision or a time, the latest state is restored.
     *
     * @param id positive. A request is carried out once, and only if its ID is higher than that of
     *     every earlier restore
     * @param history the ID of the backup history, if there is a choice
     * @param revision the last revision to restore
     * @param time the time to go back to
     */
    public record Restore(
            long id, Optional<String> history, OptionalLong revision, Optional<Instant> time) {
        /**
         * Validates the request.
         *
         * @throws IllegalArgumentException if the ID is not positive, or there are two targets
         */
        public Restore {
            if (id < 1) throw new IllegalArgumentException("the restore ID must be positive");
            if (revision.isPresent() && time.isPresent()) {
                throw new IllegalArgumentException("restore to a revision or to a time, not both");
            }
        }
    }
}
