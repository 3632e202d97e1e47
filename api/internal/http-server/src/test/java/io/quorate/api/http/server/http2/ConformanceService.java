package io.quorate.api.http.server.http2;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** A test service whose requests are commands for the handler. Messages are raw bytes. */
final class ConformanceService {
    static final Metadata.Key<String> ECHO_KEY =
            Metadata.Key.of("echo", Metadata.ASCII_STRING_MARSHALLER);
    static final Metadata.Key<byte[]> ECHO_BINARY_KEY =
            Metadata.Key.of("echo-bin", Metadata.BINARY_BYTE_MARSHALLER);
    static final Metadata.Key<String> REJECT_KEY =
            Metadata.Key.of("reject", Metadata.ASCII_STRING_MARSHALLER);

    static final MethodDescriptor<byte[], byte[]> EXECUTE =
            method("Do", MethodDescriptor.MethodType.UNARY);
    static final MethodDescriptor<byte[], byte[]> LENGTH =
            method("Length", MethodDescriptor.MethodType.UNARY);
    static final MethodDescriptor<byte[], byte[]> STREAM =
            method("Stream", MethodDescriptor.MethodType.SERVER_STREAMING);
    static final MethodDescriptor<byte[], byte[]> COLLECT =
            method("Collect", MethodDescriptor.MethodType.CLIENT_STREAMING);
    static final MethodDescriptor<byte[], byte[]> ECHO_ALL =
            method("EchoAll", MethodDescriptor.MethodType.BIDI_STREAMING);
    static final MethodDescriptor<byte[], byte[]> ONE_BY_ONE =
            method("OneByOne", MethodDescriptor.MethodType.CLIENT_STREAMING);

    private static final Context.Key<String> ECHO_VALUE = Context.key("echo");

    /** The events that handlers have recorded, such as cancellations, for tests to await. */
    final BlockingQueue<String> events = new LinkedBlockingQueue<>();

    /** Blocks handlers of the {@code gate} command. */
    final Semaphore gate = new Semaphore(0);

    /** Counts the handlers of the {@code gate} command that have started. */
    final Semaphore startedHandlers = new Semaphore(0);

    /** Each permit lets {@link #ONE_BY_ONE} read one message. */
    final Semaphore readPermits = new Semaphore(0);

    static MethodDescriptor<byte[], byte[]> method(String name, MethodDescriptor.MethodType type) {
        return MethodDescriptor.<byte[], byte[]>newBuilder()
                .setFullMethodName("probe.Probe/" + name)
                .setType(type)
                .setRequestMarshaller(new ByteArrayMarshaller())
                .setResponseMarshaller(new ByteArrayMarshaller())
                .build();
    }

    ServerServiceDefinition definition() {
        ServerServiceDefinition service =
                ServerServiceDefinition.builder("probe.Probe")
                        .addMethod(EXECUTE, ServerCalls.asyncUnaryCall(this::execute))
                        .addMethod(LENGTH, ServerCalls.asyncUnaryCall(this::respondWithLength))
                        .addMethod(STREAM, ServerCalls.asyncServerStreamingCall(this::stream))
                        .addMethod(COLLECT, ServerCalls.asyncClientStreamingCall(this::collect))
                        .addMethod(ECHO_ALL, ServerCalls.asyncBidiStreamingCall(this::echoAll))
                        .addMethod(ONE_BY_ONE, ServerCalls.asyncClientStreamingCall(this::oneByOne))
                        .build();
        return ServerInterceptors.intercept(service, new EchoMetadataInterceptor());
    }

    static String text(byte[] message) {
        return new String(message, StandardCharsets.UTF_8);
    }

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    static byte[] randomBytes(int size) {
        byte[] data = new byte[size];
        new Random(size).nextBytes(data);
        return data;
    }

    private void execute(byte[] request, StreamObserver<byte[]> responseObserver) {
        String[] command = text(request).split(":", 3);
        switch (command[0]) {
            case "status" ->
                    responseObserver.onError(
                            Status.fromCodeValue(Integer.parseInt(command[1]))
                                    .withDescription(command[2])
                                    .asRuntimeException());
            case "trailers" -> {
                Metadata trailers = new Metadata();
                trailers.put(ECHO_KEY, "in trailers");
                trailers.put(ECHO_BINARY_KEY, new byte[] {0, (byte) 200, 7});
                responseObserver.onError(
                        Status.ABORTED.withDescription("why").asRuntimeException(trailers));
            }
            case "boom" -> throw new IllegalStateException("injected handler failure");
            case "big" -> respond(responseObserver, randomBytes(Integer.parseInt(command[1])));
            case "gzip" -> {
                ((ServerCallStreamObserver<byte[]>) responseObserver).setCompression("gzip");
                respond(responseObserver, randomBytes(Integer.parseInt(command[1])));
            }
            case "gate" -> {
                startedHandlers.release();
                gate.acquireUninterruptibly();
                respond(responseObserver, bytes("through"));
            }
            case "hang" -> blockUntilCancelled();
            case "deadline" -> {
                var deadline = Context.current().getDeadline();
                respond(
                        responseObserver,
                        bytes(
                                deadline == null
                                        ? "none"
                                        : "" + deadline.timeRemaining(TimeUnit.MILLISECONDS)));
            }
            case "context" -> respond(responseObserver, bytes(String.valueOf(ECHO_VALUE.get())));
            default -> respond(responseObserver, request);
        }
    }

    /** Blocks until the Context is cancelled, and never responds. */
    private void blockUntilCancelled() {
        CountDownLatch cancelled = new CountDownLatch(1);
        Context.current().addListener(c -> cancelled.countDown(), Runnable::run);
        events.add("hanging");
        try {
            if (!cancelled.await(60, TimeUnit.SECONDS)) {
                throw new IllegalStateException("never cancelled");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        events.add("cancelled");
    }

    private void respondWithLength(byte[] request, StreamObserver<byte[]> responseObserver) {
        respond(responseObserver, bytes("" + request.length));
    }

    private static void respond(StreamObserver<byte[]> responseObserver, byte[] message) {
        responseObserver.onNext(message);
        responseObserver.onCompleted();
    }

    /**
     * For the request {@code N:SIZE}, sends N messages as fast as flow control allows, and then
     * completes.
     */
    private void stream(byte[] request, StreamObserver<byte[]> responseObserver) {
        String[] numbers = text(request).split(":");
        int count = Integer.parseInt(numbers[0]);
        byte[] message = randomBytes(Integer.parseInt(numbers[1]));
        var serverObserver = (ServerCallStreamObserver<byte[]>) responseObserver;
        serverObserver.setOnCancelHandler(() -> events.add("cancelled"));
        int[] sentCount = {0};
        serverObserver.setOnReadyHandler(() -> {
            while (serverObserver.isReady() && sentCount[0] < count) {
                serverObserver.onNext(message);
                sentCount[0]++;
            }
            if (sentCount[0] == count) {
                sentCount[0]++;
                serverObserver.onCompleted();
                events.add("sent");
            } else if (sentCount[0] < count) {
                events.add("full:" + sentCount[0]);
            }
        });
    }

    private StreamObserver<byte[]> collect(StreamObserver<byte[]> responseObserver) {
        return new StreamObserver<>() {
            private long totalBytes;

            @Override
            public void onNext(byte[] message) {
                totalBytes += message.length;
            }

            @Override
            public void onError(Throwable t) {
                events.add("cancelled");
            }

            @Override
            public void onCompleted() {
                respond(responseObserver, bytes("" + totalBytes));
            }
        };
    }

    private StreamObserver<byte[]> echoAll(StreamObserver<byte[]> responseObserver) {
        ((ServerCallStreamObserver<byte[]>) responseObserver)
                .setOnCancelHandler(() -> events.add("cancelled"));
        return new StreamObserver<>() {
            @Override
            public void onNext(byte[] message) {
                responseObserver.onNext(message);
            }

            @Override
            public void onError(Throwable t) {}

            @Override
            public void onCompleted() {
                responseObserver.onCompleted();
            }
        };
    }

    /** Requests a message only when the test releases a permit. */
    private StreamObserver<byte[]> oneByOne(StreamObserver<byte[]> responseObserver) {
        var serverObserver = (ServerCallStreamObserver<byte[]>) responseObserver;
        serverObserver.disableAutoRequest();
        Thread.startVirtualThread(() -> {
            while (!serverObserver.isCancelled()) {
                readPermits.acquireUninterruptibly();
                serverObserver.request(1);
            }
        });
        return new StreamObserver<>() {
            private int count;

            @Override
            public void onNext(byte[] message) {
                count++;
                events.add("took:" + count);
            }

            @Override
            public void onError(Throwable t) {
                events.add("cancelled");
            }

            @Override
            public void onCompleted() {
                respond(responseObserver, bytes("" + count));
            }
        };
    }

    /**
     * Echoes metadata into the response headers and the Context. With {@link #REJECT_KEY}, rejects
     * the call before its request arrives.
     */
    private static final class EchoMetadataInterceptor implements ServerInterceptor {
        @Override
        public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
                ServerCall<ReqT, RespT> call,
                Metadata headers,
                ServerCallHandler<ReqT, RespT> next) {
            if (headers.containsKey(REJECT_KEY)) {
                call.close(Status.UNAUTHENTICATED.withDescription("rejected"), new Metadata());
                return new ServerCall.Listener<>() {};
            }
            if (!headers.containsKey(ECHO_KEY)) {
                return next.startCall(call, headers);
            }
            var echoingCall =
                    new io.grpc.ForwardingServerCall.SimpleForwardingServerCall<ReqT, RespT>(call) {
                        @Override
                        public void sendHeaders(Metadata response) {
                            response.put(ECHO_KEY, headers.get(ECHO_KEY));
                            if (headers.containsKey(ECHO_BINARY_KEY)) {
                                response.put(ECHO_BINARY_KEY, headers.get(ECHO_BINARY_KEY));
                            }
                            super.sendHeaders(response);
                        }
                    };
            Context context = Context.current().withValue(ECHO_VALUE, headers.get(ECHO_KEY));
            return io.grpc.Contexts.interceptCall(context, echoingCall, headers, next);
        }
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
            } catch (StatusRuntimeException e) {
                throw e;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
