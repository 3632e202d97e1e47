package io.quorate.proxy;

import static java.util.Objects.requireNonNull;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.http.http2.SendBatch;
import io.quorate.proxy.upstream.CallerMetadata;
import io.quorate.proxy.upstream.ResponseMemory;
import io.quorate.proxy.upstream.UnaryCall;

import org.jspecify.annotations.Nullable;

/** Serves a unary method by blocking the call's thread on a {@link UnaryCall}. */
record UnaryHandler(UnaryCall delegate, ResponseMemory memory)
        implements ServerCallHandler<byte[], byte[]> {
    @Override
    public ServerCall.Listener<byte[]> startCall(
            ServerCall<byte[], byte[]> call, Metadata headers) {
        // Request two messages in order to detect a client that sends more than one.
        call.request(2);
        return new ServerCall.Listener<>() {
            private byte @Nullable [] request;
            private int requestCount;

            @Override
            public void onMessage(byte[] message) {
                request = message;
                requestCount++;
            }

            @Override
            public void onHalfClose() {
                if (requestCount == 1) {
                    respond(call, requireNonNull(request), CallerMetadata.of(headers));
                } else {
                    call.close(
                            Status.INTERNAL.withDescription(
                                    "expected one request in a unary call, got " + requestCount),
                            new Metadata());
                }
            }
        };
    }

    private void respond(ServerCall<byte[], byte[]> call, byte[] request, CallerMetadata caller) {
        try {
            memory.forward(delegate, request, caller, response -> send(call, response));
        } catch (StatusRuntimeException failure) {
            Metadata trailers = failure.getTrailers();
            call.close(failure.getStatus(), trailers == null ? new Metadata() : trailers);
        }
    }

    private static void send(ServerCall<byte[], byte[]> call, byte[] response) {
        SendBatch.run(() -> {
            call.sendHeaders(new Metadata());
            call.sendMessage(response);
            call.close(Status.OK, new Metadata());
        });
    }
}
