package io.quorate.proxy;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.quorate.proxy.upstream.CallerMetadata;
import io.quorate.proxy.upstream.MessageTranslation;
import io.quorate.proxy.upstream.RawMarshaller;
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
            ServerCall<byte[], byte[]> client, Metadata headers) {
        ClientCall<byte[], byte[]> member = upstream.open(method);
        member.start(
                new ResponseListener(client, member, translation.response()),
                CallerMetadata.of(headers).toMetadata());
        member.request(1);
        client.request(1);
        return new RequestListener(client, member, translation.request());
    }

    /** Forwards requests to the member. Sending blocks while the member does not read. */
    private static final class RequestListener extends ServerCall.Listener<byte[]> {
        private final ServerCall<byte[], byte[]> client;
        private final ClientCall<byte[], byte[]> member;
        private final UnaryOperator<byte[]> translation;

        RequestListener(
                ServerCall<byte[], byte[]> client,
                ClientCall<byte[], byte[]> member,
                UnaryOperator<byte[]> translation) {
            this.client = client;
            this.member = member;
            this.translation = translation;
        }

        @Override
        public void onMessage(byte[] message) {
            member.sendMessage(translation.apply(message));
            client.request(1);
        }

        @Override
        public void onHalfClose() {
            member.halfClose();
        }

        @Override
        public void onCancel() {
            member.cancel("the client canceled the call", null);
        }
    }

    /** Forwards responses to the client. Sending blocks while the client does not read. */
    private static final class ResponseListener extends ClientCall.Listener<byte[]> {
        private final ServerCall<byte[], byte[]> client;
        private final ClientCall<byte[], byte[]> member;
        private final UnaryOperator<byte[]> translation;

        ResponseListener(
                ServerCall<byte[], byte[]> client,
                ClientCall<byte[], byte[]> member,
                UnaryOperator<byte[]> translation) {
            this.client = client;
            this.member = member;
            this.translation = translation;
        }

        @Override
        public void onHeaders(Metadata headers) {
            client.sendHeaders(new Metadata());
        }

        @Override
        public void onMessage(byte[] message) {
            client.sendMessage(translation.apply(message));
            member.request(1);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            client.close(status, trailers);
        }
    }
}
