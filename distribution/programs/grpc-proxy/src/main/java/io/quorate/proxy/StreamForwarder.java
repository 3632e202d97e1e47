package io.quorate.proxy;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.quorate.api.http.RawMarshaller;
import io.quorate.proxy.upstream.CallerMetadata;
import io.quorate.proxy.upstream.MessageTranslation;
import io.quorate.proxy.upstream.ResponseMemory;
import io.quorate.proxy.upstream.Upstream;

import java.util.function.UnaryOperator;

/**
 * Forwards a streaming RPC over its own upstream stream. Backpressure propagates in both
 * directions: apart from the HTTP/2 flow-control windows, one message per direction is in flight.
 */
final class StreamForwarder implements ServerCallHandler<byte[], byte[]> {
    private final Upstream upstream;
    private final MethodDescriptor<byte[], byte[]> method;
    private final MessageTranslation translation;

    StreamForwarder(
            Upstream upstream, MethodDescriptor<?, ?> method, MessageTranslation translation) {
        this.upstream = upstream;
        this.translation = translation;
        this.method = RawMarshaller.forMethod(method);
    }

    @Override
    public ServerCall.Listener<byte[]> startCall(
            ServerCall<byte[], byte[]> downstreamCall, Metadata headers) {
        ClientCall<byte[], byte[]> upstreamCall =
                upstream.newStreamingCall(
                        method,
                        upstream.responseMemory().streamOptions(translation.responseCopies(), 0));
        upstreamCall.start(
                responseListener(downstreamCall, upstreamCall, translation.response()),
                CallerMetadata.of(headers).toMetadata());
        upstreamCall.request(1);
        downstreamCall.request(1);
        return requestListener(downstreamCall, upstreamCall, translation.request());
    }

    /** Forwards requests to the member. Sending blocks while the member does not read. */
    private static ServerCall.Listener<byte[]> requestListener(
            ServerCall<byte[], byte[]> downstreamCall,
            ClientCall<byte[], byte[]> upstreamCall,
            UnaryOperator<byte[]> translation) {
        return new ServerCall.Listener<>() {
            @Override
            public void onMessage(byte[] message) {
                upstreamCall.sendMessage(translation.apply(message));
                downstreamCall.request(1);
            }

            @Override
            public void onHalfClose() {
                upstreamCall.halfClose();
            }

            @Override
            public void onCancel() {
                upstreamCall.cancel("the client canceled the call", null);
            }

            /** The member's call is still open if the proxy has rejected a request. */
            @Override
            public void onComplete() {
                upstreamCall.cancel("the proxy closed the call", null);
            }
        };
    }

    /** Forwards responses to the client. Sending blocks while the client does not read. */
    private static ClientCall.Listener<byte[]> responseListener(
            ServerCall<byte[], byte[]> downstreamCall,
            ClientCall<byte[], byte[]> upstreamCall,
            UnaryOperator<byte[]> translation) {
        return new ClientCall.Listener<>() {
            @Override
            public void onHeaders(Metadata headers) {
                downstreamCall.sendHeaders(new Metadata());
            }

            @Override
            public void onMessage(byte[] message) {
                downstreamCall.sendMessage(translation.apply(message));
                upstreamCall.request(1);
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
                downstreamCall.close(ResponseMemory.explain(status), trailers);
            }
        };
    }
}
