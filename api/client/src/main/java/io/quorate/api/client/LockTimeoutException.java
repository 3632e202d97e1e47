package io.quorate.api.client;

import io.grpc.Status;

import java.time.Duration;

/** Thrown if a lock was not acquired in time. The caller has left its queue. */
public final class LockTimeoutException extends RequestFailedException {
    private static final long serialVersionUID = 1;

    /** Creates an exception with the code and the cause of the given status. */
    public LockTimeoutException(String name, Duration timeout, Status reason) {
        super(
                reason.withDescription(
                        "the lock \""
                                + name
                                + "\" was not acquired within "
                                + timeout.toMillis()
                                + " ms"));
    }
}
