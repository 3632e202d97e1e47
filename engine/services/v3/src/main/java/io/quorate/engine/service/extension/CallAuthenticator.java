package io.quorate.engine.service.extension;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.StatusRuntimeException;

/** Authenticates a call as the client port does. Thread-safe. */
public interface CallAuthenticator {
    /**
     * Returns the caller's user name, or an empty string while auth is disabled. May block.
     *
     * @param call supplies the attributes of the connection; it is not closed
     * @throws StatusRuntimeException if auth is enabled and the call has no valid credentials
     */
    String authenticate(ServerCall<?, ?> call, Metadata headers);
}
