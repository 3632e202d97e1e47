package io.quorate.embedded.internal;

import java.util.concurrent.Future;

/** A started member. This is the only type that the application and the server share. */
public interface RunningMember {
    /** Returns a future that completes when the member serves clients. */
    Future<?> ready();

    /** Returns whether the member has stopped or failed. */
    boolean isTerminated();

    /** Returns the ID of the member. */
    long id();

    /** Returns the ID of the leader, or 0 if the member knows none. */
    long leaderId();

    /** Revokes the lease of a lock's holder, or else that of a key. */
    void expireSessionOf(String name);

    /** Stops the member without transferring its leadership. */
    void stop();
}
