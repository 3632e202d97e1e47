package io.quorate.api.http.grpc.server;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.quorate.api.http.http2.SendBatch;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A service without generated stubs: a unary echo method, and a streaming method that the test
 * controls directly.
 */
public final class TestService {
    static final String ECHO = "/t.T/Echo";
    static final String STREAM = "/t.T/Stream";

    /** The listener callbacks, in order. */
    public final List<String> events = new ArrayList<>();

    /** The most recently started streaming call. */
    public ServerCall<byte[], byte[]> call;

    public ServerServiceDefinition definition() {
        return ServerServiceDefinition.builder("t.T")
                .addMethod(
                        method("Echo", MethodDescriptor.MethodType.UNARY),
                        (call, headers) -> startEchoCall(call))
                .addMethod(
                        method("Stream", MethodDescriptor.MethodType.BIDI_STREAMING),
                        (call, headers) -> stream(call))
                .build();
    }

    private ServerCall.Listener<byte[]> startEchoCall(ServerCall<byte[], byte[]> call) {
        call.request(2);
        return new ServerCall.Listener<>() {
            private byte[] message;

            @Override
            public void onMessage(byte[] request) {
                message = request;
            }

            @Override
            public void onHalfClose() {
                if (message == null) {
                    call.close(Status.INTERNAL.withDescription("no request"), new Metadata());
                    return;
                }
                events.add("echo " + message.length);
                SendBatch.run(() -> {
                    call.sendHeaders(new Metadata());
                    call.sendMessage(message);
                    call.close(Status.OK, new Metadata());
                });
            }

            @Override
            public void onComplete() {
                events.add("complete");
            }

            @Override
            public void onCancel() {
                events.add("cancel");
            }
        };
    }

    private ServerCall.Listener<byte[]> stream(ServerCall<byte[], byte[]> streamingCall) {
        call = streamingCall;
        events.add("start");
        return new ServerCall.Listener<>() {
            @Override
            public void onMessage(byte[] request) {
                events.add("message " + request.length);
            }

            @Override
            public void onHalfClose() {
                events.add("halfClose");
            }

            @Override
            public void onCancel() {
                events.add("cancel");
            }

            @Override
            public void onComplete() {
                events.add("complete");
            }

            @Override
            public void onReady() {
                events.add("ready");
            }
        };
    }

    public static MethodDescriptor<byte[], byte[]> method(
            String name, MethodDescriptor.MethodType type) {
        return MethodDescriptor.<byte[], byte[]>newBuilder()
                .setFullMethodName("t.T/" + name)
                .setType(type)
                .setRequestMarshaller(new ByteArrayMarshaller())
                .setResponseMarshaller(new ByteArrayMarshaller())
                .build();
    }

    private static final class ByteArrayMarshaller implements MethodDescriptor.Marshaller<byte[]> {
        @Override
        public InputStream stream(byte[] value) {
            return new ByteArrayInputStream(value);
        }

        @Override
        public byte[] parse(InputStream stream) {
            try {
                return stream.readAllBytes();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
