package io.quorate.benchmarks.client;

import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;

import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A bidirectional stream whose responses are delivered on the connection's reader thread. */
public final class StreamingCall extends ClientCall.Listener<byte[]> {
    private final ClientCall<byte[], byte[]> call;
    private final Consumer<byte[]> onResponse;
    private final CompletableFuture<Void> failureFuture;

    public StreamingCall(
            Channel channel,
            MethodDescriptor<byte[], byte[]> method,
            Consumer<byte[]> onResponse,
            CompletableFuture<Void> failureFuture) {
        this.call = channel.newCall(method, GrpcConnections.ON_READER_THREAD);
        this.onResponse = onResponse;
        this.failureFuture = failureFuture;
        call.start(this, new Metadata());
        call.request(Integer.MAX_VALUE);
    }

    public void send(byte[] request) {
        call.sendMessage(request);
    }

    @Override
    public void onMessage(byte[] response) {
        onResponse.accept(response);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        // Even an OK status is a failure: these streams should last as long as their connection.
        failureFuture.completeExceptionally(status.asRuntimeException());
    }
}
