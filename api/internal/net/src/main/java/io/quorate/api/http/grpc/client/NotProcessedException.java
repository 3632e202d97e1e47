package io.quorate.api.http.grpc.client;

import io.grpc.Status;

/**
 * The status cause of a call that the server has certainly not processed: the request was never
 * sent, the server refused it with REFUSED_STREAM, or its stream ID is above the last stream ID of
 * a GOAWAY. Such a call is safe to retry on another connection, even if it is a write.
 */
public final class NotProcessedException extends Exception {
    private static final long serialVersionUID = 1;

    NotProcessedException(String message) {
        super(message, null, false, false);
    }

    /** Returns whether the cause of a status is this exception. */
    public static boolean isCauseOf(Status status) {
        return status.getCause() instanceof NotProcessedException;
    }

    /** Returns an UNAVAILABLE status with this exception as its cause. */
    public static Status unavailableStatus(String message) {
        return Status.UNAVAILABLE
                .withDescription(message)
                .withCause(new NotProcessedException(message));
    }
}
