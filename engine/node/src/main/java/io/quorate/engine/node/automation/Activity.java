package io.quorate.engine.node.automation;

import java.util.Locale;

/** What automatic membership is doing or waiting for. */
public enum Activity {
    /** The cluster has the desired members, and all of them respond. */
    STABLE,
    /** The member is opening its data. */
    STARTING,
    /** The desired membership cannot be read, or is inconsistent. */
    WAITING_FOR_CONFIGURATION,
    /** A desired peer does not respond, or has not agreed yet. */
    WAITING_FOR_PEERS,
    /** The backup prevents forming or restoring a cluster. */
    WAITING_FOR_BACKUP,
    /** The process waits for the leader to add it as a learner. */
    WAITING_FOR_ADMISSION,
    /** There is data, but no leader. If this lasts, the operator has to act. */
    WAITING_FOR_QUORUM,
    /** The process is not among the desired members. */
    NOT_DESIRED,
    /** The process is restoring the backup, or waits for its peers to accept the request. */
    RESTORING,
    /** The leader is adding a learner, waiting for it to catch up, or promoting it. */
    ADDING_MEMBER,
    /** The leader is removing a member that has lost its data or is not desired. */
    REMOVING_MEMBER,
    /** The leader is registering the new peer URL of a member. */
    MOVING_MEMBER;

    /** Returns the name in logs and metrics, such as {@code waiting_for_peers}. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns this activity with a description for the operator. */
    public Progress because(String description) {
        return new Progress(this, description);
    }

    /**
     * The outcome of a round.
     *
     * @param description for the operator. It does not change unless the situation does
     */
    public record Progress(Activity activity, String description) {}
}
