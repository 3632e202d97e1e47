package io.quorate.engine.node;

import io.quorate.engine.node.raft.LogSubscriber;

/** Notified when a member has to stop. */
public interface NodeListener {
    /**
     * Reports a fatal error, such as a disk failure, corruption or an {@link OutOfMemoryError}.
     * Called once, on a thread of the member; must not wait for the member.
     */
    void failed(Throwable cause);

    /**
     * Reports that the member was removed from the cluster and must be closed. Its data can no
     * longer be used. Called once, on a thread of the member; must not wait for the member.
     */
    default void removed() {}

    /** Returns the component that reads the applied entries from the log. Called at start-up. */
    default LogSubscriber logSubscriber() {
        return LogSubscriber.NONE;
    }
}
