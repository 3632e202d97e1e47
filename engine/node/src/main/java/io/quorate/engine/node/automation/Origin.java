package io.quorate.engine.node.automation;

import io.quorate.engine.node.membership.ExistingCluster;

/**
 * How a data directory became a member. Except for adopted data, it is stored before the member
 * first starts, so that an interrupted start resumes with the same identity.
 */
public sealed interface Origin {
    /** Returns the ID of the restore that created the cluster, or 0. */
    long restoreId();

    /** The directory is an initial member. */
    record Founded(Formation formation) implements Origin {
        @Override
        public long restoreId() {
            return formation.restoreId();
        }
    }

    /** A running cluster has admitted the directory as a learner. */
    record Joined(ExistingCluster cluster, long restoreId) implements Origin {}

    /**
     * The data was there before automatic membership first ran on it: its cluster was converted, or
     * restored by hand.
     *
     * @param restoreId the ID of the restore request that was in place then, or 0. That request
     *     cannot refer to this data, and is never carried out
     */
    record Adopted(long restoreId) implements Origin {}
}
