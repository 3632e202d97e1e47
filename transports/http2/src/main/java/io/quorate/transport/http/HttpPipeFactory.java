package io.quorate.transport.http;

import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.quorate.api.common.MemberScope;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.RawMarshaller;
import io.quorate.api.http.grpc.client.GrpcClientConnection;
import io.quorate.api.http.grpc.client.GrpcClientSettings;
import io.quorate.api.http.grpc.server.GrpcServer;
import io.quorate.api.http.grpc.server.GrpcServerConnection;
import io.quorate.api.http.grpc.server.GrpcServerSettings;
import io.quorate.api.http.http2.ByteSink;
import io.quorate.transport.common.framed.Pipe;
import io.quorate.transport.common.framed.PipeFactory;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Carries the framed protocol in one HTTP/2 stream: a bidirectional gRPC call to {@link #PATH} that
 * lasts as long as the connection. It uses the same HTTP/2 implementation as the client port. Each
 * chunk of bytes is one gRPC message.
 */
final class HttpPipeFactory implements PipeFactory {
    private static final String SERVICE = "quorate.v1.Peer";
    private static final String PATH = SERVICE + "/Connect";
    private static final byte[] PREFACE_PREFIX = "PRI ".getBytes(StandardCharsets.US_ASCII);

    /**
     * The size of an HTTP/2 frame header. A server's first frame must be a SETTINGS frame on stream
     * 0, so its header identifies the protocol (RFC 9113 §4.1, §6.5).
     */
    private static final int FRAME_HEADER_BYTES = 9;

    private static final int FRAME_TYPE_OFFSET = 3;
    private static final int SETTINGS_FRAME_TYPE = 4;

    private static final int READ_BUFFER_BYTES = 64 << 10;
    private static final int WINDOW_BYTES = 1 << 20;
    private static final int BUFFER_BYTES = 8 << 20;
    private static final int QUEUE_BYTES = 256 << 10;

    private static final Attributes.Key<AcceptedConnection> ACCEPTED_CONNECTION_KEY =
            Attributes.Key.create("accepted");

    private static final MethodDescriptor<byte[], byte[]> CONNECT_METHOD =
            MethodDescriptor.newBuilder(RawMarshaller.INSTANCE, RawMarshaller.INSTANCE)
                    .setType(MethodType.BIDI_STREAMING)
                    .setFullMethodName(PATH)
                    .build();

    /**
     * An executor that never rejects a task, because connections still cancel their calls after
     * {@link #close}.
     */
    private final Executor executor = task -> MemberScope.virtualThread().start(task);

    private final ScheduledExecutorService timer =
            Executors.newSingleThreadScheduledExecutor(
                    MemberScope.daemonThread("peer-http2-timer").factory());
    private final GrpcServer server =
            new GrpcServer(
                    List.of(service()),
                    GrpcServerSettings.DEFAULTS
                            .withMaxMessageBytes(2 * GrpcCallPipe.CHUNK_BYTES)
                            .withMaxConcurrentStreams(1)
                            .withBuffers(WINDOW_BYTES, BUFFER_BYTES, QUEUE_BYTES, BUFFER_BYTES),
                    executor,
                    timer,
                    Deadline.getSystemTicker());
    private final GrpcClientSettings clientSettings =
            GrpcClientSettings.DEFAULTS
                    .withMaxMessageBytes(2 * GrpcCallPipe.CHUNK_BYTES, 2 * GrpcCallPipe.CHUNK_BYTES)
                    .withWindows(WINDOW_BYTES, WINDOW_BYTES);

    @Override
    public String name() {
        return "http2";
    }

    @Override
    public List<String> applicationProtocols() {
        return List.of("h2");
    }

    @Override
    public boolean matchesPrefix(byte[] prefix) {
        return Arrays.equals(prefix, PREFACE_PREFIX);
    }

    @Override
    public byte[] mismatchResponse() {
        return "HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"
                .getBytes(StandardCharsets.US_ASCII);
    }

    @Override
    public void close() {
        server.stopNow();
        timer.shutdownNow();
    }

    // ---- server side

    @Override
    public Pipe accept(Socket rawSocket, InputStream in, OutputStream out) throws IOException {
        AcceptedConnection acceptedConnection = new AcceptedConnection(new CompletableFuture<>());
        Attributes attributes =
                Attributes.newBuilder().set(ACCEPTED_CONNECTION_KEY, acceptedConnection).build();
        GrpcServerConnection connection = server.open(new SocketSink(rawSocket, out), attributes);
        rawSocket.setSoTimeout(0);
        executor.execute(() -> {
            String closeReason = readLoop(in, connection::receive, connection::readComplete);
            connection.disconnected();
            acceptedConnection.pipeFuture.completeExceptionally(new IOException(closeReason));
        });
        try {
            return acceptedConnection.pipeFuture.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof IOException ioException
                    ? ioException
                    : new IOException(e.getCause());
        }
    }

    /** An accepted connection that is waiting for its only call. */
    private record AcceptedConnection(CompletableFuture<GrpcCallPipe> pipeFuture) {}

    private static ServerServiceDefinition service() {
        return ServerServiceDefinition.builder(SERVICE)
                .addMethod(CONNECT_METHOD, (call, headers) -> onCallStarted(call))
                .build();
    }

    private static ServerCall.Listener<byte[]> onCallStarted(ServerCall<byte[], byte[]> call) {
        GrpcCallPipe pipe = new GrpcCallPipe(new ServerCallAdapter(call));
        call.sendHeaders(new Metadata());
        call.request(GrpcCallPipe.PREFETCH_CHUNKS);
        if (!call.getAttributes().get(ACCEPTED_CONNECTION_KEY).pipeFuture.complete(pipe)) {
            call.close(
                    Status.RESOURCE_EXHAUSTED.withDescription(
                            "only one stream per connection is allowed"),
                    new Metadata());
        }
        return new ServerCall.Listener<>() {
            @Override
            public void onMessage(byte[] chunk) {
                pipe.onChunk(chunk);
            }

            @Override
            public void onHalfClose() {
                pipe.onCompleted();
            }

            @Override
            public void onCancel() {
                pipe.onFailure("the peer closed the connection");
            }
        };
    }

    private record ServerCallAdapter(ServerCall<byte[], byte[]> call) implements GrpcCallPipe.Call {
        @Override
        public void send(byte[] chunk) {
            call.sendMessage(chunk);
        }

        @Override
        public void request(int chunkCount) {
            call.request(chunkCount);
        }

        /** Does nothing: the code that accepted the socket closes it, which ends the call. */
        @Override
        public void abort() {}
    }

    // ---- client side

    @Override
    public Pipe connect(Socket rawSocket, InputStream in, OutputStream out, MemberUrl url)
            throws IOException {
        GrpcClientConnection connection =
                new GrpcClientConnection(
                        new SocketSink(rawSocket, out),
                        clientSettings,
                        url.authority(),
                        url.isSecure(),
                        executor,
                        timer,
                        Deadline.getSystemTicker(),
                        new GrpcClientConnection.Listener() {});
        connection.flush();
        byte[] firstFrameHeader = in.readNBytes(FRAME_HEADER_BYTES);
        if (firstFrameHeader.length == 0) {
            connection.disconnected("closed");
            throw new EOFException("the connection was closed before any data was received");
        }
        if (firstFrameHeader.length < FRAME_HEADER_BYTES
                || firstFrameHeader[FRAME_TYPE_OFFSET] != SETTINGS_FRAME_TYPE) {
            connection.disconnected("not HTTP/2");
            throw new OtherProtocolException(firstFrameHeader);
        }
        rawSocket.setSoTimeout(0);
        ClientCallAdapter callAdapter =
                new ClientCallAdapter(
                        connection, connection.newCall(CONNECT_METHOD, callOptions()));
        GrpcCallPipe pipe = new GrpcCallPipe(callAdapter);
        callAdapter.call.start(new ResponseListener(pipe), new Metadata());
        callAdapter.call.request(GrpcCallPipe.PREFETCH_CHUNKS);
        executor.execute(() -> {
            connection.receive(firstFrameHeader, 0, firstFrameHeader.length);
            connection.disconnected(readLoop(in, connection::receive, connection::readComplete));
        });
        return pipe;
    }

    private static CallOptions callOptions() {
        return CallOptions.DEFAULT;
    }

    private record ClientCallAdapter(
            GrpcClientConnection connection, ClientCall<byte[], byte[]> call)
            implements GrpcCallPipe.Call {
        @Override
        public void send(byte[] chunk) {
            call.sendMessage(chunk);
        }

        @Override
        public void request(int chunkCount) {
            call.request(chunkCount);
        }

        @Override
        public void abort() {
            connection.disconnected("closed");
        }
    }

    private static final class ResponseListener extends ClientCall.Listener<byte[]> {
        private final GrpcCallPipe pipe;

        ResponseListener(GrpcCallPipe pipe) {
            this.pipe = pipe;
        }

        @Override
        public void onMessage(byte[] chunk) {
            pipe.onChunk(chunk);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (status.isOk()) pipe.onCompleted();
            else pipe.onFailure(String.valueOf(status.getDescription()));
        }
    }

    // ---- both sides

    private interface Receiver {
        boolean receive(byte[] bytes, int offset, int length);
    }

    /** Passes all input to a connection, and returns the reason why it ended. */
    private static String readLoop(InputStream in, Receiver receiver, Runnable onReadComplete) {
        byte[] buffer = new byte[READ_BUFFER_BYTES];
        try {
            int count = in.read(buffer);
            while (count >= 0 && receiver.receive(buffer, 0, count)) {
                onReadComplete.run();
                count = in.read(buffer);
            }
            return "the peer closed the connection";
        } catch (IOException e) {
            return String.valueOf(e.getMessage());
        } catch (RuntimeException | Error e) {
            return e.toString();
        }
    }

    /**
     * Writes to a socket. Closing the sink closes the raw socket, because closing the TLS socket
     * would wait for a blocked write.
     */
    private record SocketSink(Socket rawSocket, OutputStream out) implements ByteSink {
        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            out.write(bytes, offset, length);
        }

        @Override
        public void close() {
            try {
                rawSocket.close();
            } catch (IOException e) {
                // The socket is unusable either way.
            }
        }
    }
}
