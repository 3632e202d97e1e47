package io.quorate.api.gateway;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;

import java.lang.System.Logger.Level;

/** Converts an exception thrown by a service into a status that reveals no internal details. */
final class HandlerErrors {
    private static final System.Logger LOG = System.getLogger("io.quorate.api.gateway");

    private HandlerErrors() {}

    static Status toStatus(GatewayMethod<?, ?> gatewayMethod, Throwable failure) {
        if (failure instanceof StatusRuntimeException statusException) {
            return statusException.getStatus();
        }
        String method = gatewayMethod.definition().getMethodDescriptor().getFullMethodName();
        LOG.log(Level.ERROR, () -> "handler of " + method + " failed", failure);
        return Status.UNKNOWN.withDescription("Application error processing RPC");
    }
}
