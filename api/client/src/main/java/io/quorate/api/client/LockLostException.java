package io.quorate.api.client;

import io.grpc.Status;

import org.jspecify.annotations.Nullable;

/**
 * Thrown if a {@link FencedLock} is no longer held. Another client may hold it by now. The cause,
 * if any, tells why.
 */
public final class LockLostException extends RequestFailedException {
    private static final long serialVersionUID = 1;

    /** Creates an exception for the lock with the given name. */
    public LockLostException(String name, @Nullable Throwable cause) {
        super(
                Status.ABORTED
                        .withDescription(
                                "the lock \""
                                        + name
                                        + "\" is no longer held; stop the work, and acquire it again")
                        .withCause(cause));
    }
}
