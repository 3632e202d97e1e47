package io.quorate.engine.node.automation;

import io.quorate.engine.node.Cluster;
import io.quorate.engine.node.Participation;

import java.util.Optional;

/** The member that automatic membership has started in this process. */
public interface LocalMember {
    /** Returns its view of the cluster. Thread-safe. */
    Cluster cluster();

    /** Returns the controls of its part in Raft. Thread-safe. */
    Participation participation();

    /** Returns whether it has caught up with a leader since it started. Thread-safe. */
    boolean isReady();

    /** Returns whether it has learned of its removal from the cluster. */
    boolean isRemoved();

    /** Stops it, and returns when its files and ports are released. */
    void stop();

    /** Starts members on the data of a {@link Volume}. */
    interface Starter {
        /**
         * Starts the member, without waiting for a leader.
         *
         * @param origin used if the log is still empty
         * @return empty if the data is corrupt
         */
        Optional<LocalMember> start(Optional<Origin> origin);
    }
}
