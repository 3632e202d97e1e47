package io.quorate.api.client;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;

import org.jspecify.annotations.Nullable;

/**
 * Thrown if a write may have been applied, or may still be applied later. Typical causes are a lost
 * connection, a timeout and an interrupt. The client does not repeat such a write. Read the key to
 * learn what has happened so far, and repeat the write only if applying it twice is harmless.
 *
 * @see RequestFailedException
 */
public final class OutcomeUnknownException extends StatusRuntimeException {
    private static final long serialVersionUID = 1;

    /** Creates an exception with the trailers of the response, if any. */
    public OutcomeUnknownException(Status status, @Nullable Metadata trailers) {
        super(status, trailers);
    }
}
