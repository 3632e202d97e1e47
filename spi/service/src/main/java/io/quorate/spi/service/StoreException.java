package io.quorate.spi.service;

import io.quorate.spi.plugin.Stable;

/**
 * A failed operation of a {@link Store}. If a service does not catch it, the client receives the
 * message with the corresponding gRPC or HTTP status. A service may also throw it to reject a
 * request.
 */
@Stable(since = "1.0")
public final class StoreException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The kind of failure. Each is named after its gRPC status code. */
    @Stable(since = "1.0")
    public enum Code {
        /** The call has ended. A write that was in progress may still be applied. */
        CANCELLED,
        /** The request is invalid. */
        INVALID_ARGUMENT,
        /** A lease or another resource does not exist. */
        NOT_FOUND,
        /** The caller lacks a permission. */
        PERMISSION_DENIED,
        /** A rate limit, the storage quota or a memory limit was reached. */
        RESOURCE_EXHAUSTED,
        /** The cluster's state does not allow the request. */
        FAILED_PRECONDITION,
        /** The revision has been compacted. */
        OUT_OF_RANGE,
        /** The server failed unexpectedly. */
        INTERNAL,
        /** The request timed out or the cluster is unavailable. A write may still be applied. */
        UNAVAILABLE,
        /** The caller's credentials are missing or no longer valid. */
        UNAUTHENTICATED
    }

    private final Code code;

    /** Creates an exception whose message may be shown to the client. */
    public StoreException(Code code, String message) {
        super(message);
        this.code = code;
    }

    /** Returns the kind of failure. */
    public Code code() {
        return code;
    }
}
