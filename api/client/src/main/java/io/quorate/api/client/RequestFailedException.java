package io.quorate.api.client;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;

import org.jspecify.annotations.Nullable;

/**
 * Thrown if a request has failed and has certainly changed nothing, now or later. {@link
 * #getStatus} has the gRPC code and the reason. Subclasses mark the failures that an application
 * usually handles.
 *
 * @see OutcomeUnknownException
 */
public class RequestFailedException extends StatusRuntimeException {
    private static final long serialVersionUID = 1;

    RequestFailedException(Status status) {
        super(status);
    }

    RequestFailedException(Status status, @Nullable Metadata trailers) {
        super(status, trailers);
    }
}
