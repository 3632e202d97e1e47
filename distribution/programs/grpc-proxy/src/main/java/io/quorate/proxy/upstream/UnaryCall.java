package io.quorate.proxy.upstream;

/** A blocking unary RPC on serialized messages. */
@FunctionalInterface
public interface UnaryCall {
    /**
     * Returns the response. Honours the deadline and cancellation of the current {@link
     * io.grpc.Context}.
     *
     * @throws io.grpc.StatusRuntimeException with the status to return to the client
     */
    byte[] invoke(byte[] request, CallerMetadata caller);
}
