package io.quorate.engine.node.witness;

import java.util.Locale;

/**
 * What a witness does for the cluster, as far as one member knows. Immutable.
 *
 * @param description the cause of the state and, if it needs one, the operator's next step
 * @param error why the last call to the store failed, or the empty string if it succeeded
 */
public record WitnessStatus(State state, String description, String error) {
    /** The states, whose string forms appear in the log, the console and the metrics. */
    public enum State {
        /** The cluster has no use for a witness. */
        INACTIVE,
        /** Both members work, but the failure of one may stop the cluster. */
        UNPROTECTED,
        /** Both members work, and this one can continue without the other. */
        PROTECTED,
        /** This member continues without its peer. New writes are on one disk. */
        ALONE,
        /** This member lacks its peer, and must not continue without it. */
        WAITING,
        /** The members have different histories, and serve neither until the operator chooses. */
        DIVERGED;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }
}
