package io.quorate.proxy.upstream;

/** How a request becomes an answer, as bytes on the wire. */
@FunctionalInterface
public interface UnaryCall {
    /**
     * Waits for the answer, within the deadline of the current {@link io.grpc.Context} and until it
     * is cancelled.
     *
     * @throws io.grpc.StatusRuntimeException what the client is told instead
     */
    byte[] invoke(byte[] request, CallerMetadata caller);
}
