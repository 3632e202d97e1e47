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

    /** Creates an exception without trailers. */
    public RequestFailedException(Status status) {
        super(status);
    }

    /** Creates an exception with the trailers of the response, if any. */
    public RequestFailedException(Status status, @Nullable Metadata trailers) {
        super(status, trailers);
    }
}
