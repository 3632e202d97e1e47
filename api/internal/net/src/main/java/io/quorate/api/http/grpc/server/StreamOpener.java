package io.quorate.api.http.grpc.server;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.quorate.api.http.GrpcTimeout;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.grpc.GrpcHeaders;
import io.quorate.api.http.hpack.ReceivedHeaders;
import io.quorate.api.http.http2.FloodGuard;
import io.quorate.api.http.http2.Http2Writer;
import io.quorate.api.http.http2.frame.Http2ConnectionException;
import io.quorate.api.http.http2.frame.Http2ErrorCode;
import io.quorate.api.http.http2.frame.Http2Frames;
import io.quorate.api.http.memory.ConnectionMemory;
import io.quorate.api.http.memory.RequestMemory;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Validates and admits the requests of one connection. Each becomes a gRPC call or a plain HTTP
 * stream, or is rejected immediately. Confined to the connection's reader thread.
 */
final class StreamOpener {
    // The heap of a stream without its headers. A handler that takes a stream of requests has no
    // thread while it is idle; the others may be blocked on one.
    private static final int STREAMING_CALL_BYTES = 1 << 10;
    private static final int UNARY_CALL_BYTES = 8 << 10;
    private static final int PLAIN_REQUEST_BYTES = 10 << 10;

    private final GrpcServerConnection connection;
    private final GrpcServer server;
    private final GrpcServerSettings settings;
    private final Http2Writer writer;
    private final HttpHandler httpHandler;
    private final FloodGuard resetGuard;
    private boolean plainHttpSeen;

    StreamOpener(GrpcServerConnection connection, HttpHandler httpHandler, FloodGuard resetGuard) {
        this.connection = connection;
        this.server = connection.server();
        this.settings = connection.settings();
        this.writer = connection.writer();
        this.httpHandler = httpHandler;
        this.resetGuard = resetGuard;
    }

    /**
     * Returns whether the client has sent a plain HTTP request. Browsers do not follow gRPC's ping
     * policy.
     */
    boolean hasSeenPlainHttp() {
        return plainHttpSeen;
    }

    /** Handles the complete header block that starts a new stream. */
    void onRequest(int streamId, boolean endStream, ReceivedHeaders headers)
            throws Http2ConnectionException {
        if (headers.isTooLarge()) {
            sendImmediateResponse(
                    streamId,
                    endStream,
                    GrpcHeaders.httpError(
                            431,
                            Status.INTERNAL.withDescription(
                                    "header list larger than "
                                            + GrpcServerSettings.MAX_HEADER_LIST_BYTES
                                            + " bytes")));
        } else if (headers.isMalformedRequest() || !headers.acceptContent(0, endStream)) {
            resetGuard.recordEvent();
            writer.queueControlFrame(
                    Http2Frames.resetStream(streamId, Http2ErrorCode.PROTOCOL_ERROR));
        } else if (!headers.hasGrpcContentType()) {
            openHttpStream(streamId, endStream, headers);
        } else if (!headers.method().equals("POST")) {
            sendImmediateResponse(
                    streamId,
                    endStream,
                    GrpcHeaders.httpError(
                            405,
                            Status.INTERNAL.withDescription(
                                    "invalid gRPC request method \""
                                            + truncate(headers.method())
                                            + '"')));
        } else {
            openGrpcStream(streamId, endStream, headers);
        }
    }

    /** Handles a request that is not gRPC. */
    private void openHttpStream(int streamId, boolean endStream, ReceivedHeaders headers)
            throws Http2ConnectionException {
        HttpRequest request = toRequest(headers);
        if (!httpHandler.canHandle(request)) {
            sendImmediateResponse(
                    streamId,
                    endStream,
                    GrpcHeaders.httpError(
                            415,
                            Status.INTERNAL.withDescription(
                                    "invalid gRPC request content-type \""
                                            + truncate(headers.firstValue("content-type"))
                                            + '"')));
            return;
        }
        if (connection.isAtCapacity(headers)) {
            refuseStream(streamId);
            return;
        }
        plainHttpSeen = true;
        RequestMemory memory = tryAdmit(headers, PLAIN_REQUEST_BYTES);
        if (memory == null) {
            sendImmediateResponse(
                    streamId,
                    endStream,
                    GrpcHeaders.httpError(429, GrpcServerConnection.OVERLOADED));
            return;
        }
        PlainHttpStream serverStream =
                new PlainHttpStream(connection, streamId, headers, request, memory);
        connection.registerStream(serverStream);
        serverStream.open(httpHandler);
        if (endStream) {
            serverStream.onRequestEnd();
        }
    }

    /** Returns the heap of a call without its headers and messages. */
    static int callBytes(MethodDescriptor<?, ?> method) {
        return method.getType().clientSendsOneMessage() ? UNARY_CALL_BYTES : STREAMING_CALL_BYTES;
    }

    private @Nullable RequestMemory tryAdmit(ReceivedHeaders headers, int streamBytes) {
        // The list size already includes 32 bytes for each field.
        long headerBytes = RequestMemory.headerBytes(headers.listBytes(), headers.size() / 2);
        ConnectionMemory account = connection.memory();
        RequestMemory memory =
                RequestMemory.tryAdmit(account, headers.path(), streamBytes + headerBytes);
        if (memory != null && !account.isAuthenticated()) memory.authenticate(toRequest(headers));
        return memory;
    }

    private HttpRequest toRequest(ReceivedHeaders headers) {
        return new HttpRequest(
                headers.method(),
                headers.path(),
                headers.fieldsWithHost(),
                connection.attributes());
    }

    private void refuseStream(int streamId) throws Http2ConnectionException {
        resetGuard.recordEvent();
        writer.queueControlFrame(Http2Frames.resetStream(streamId, Http2ErrorCode.REFUSED_STREAM));
    }

    private void openGrpcStream(int streamId, boolean endStream, ReceivedHeaders headers)
            throws Http2ConnectionException {
        if (connection.isAtCapacity(headers)) {
            refuseStream(streamId);
            return;
        }
        Optional<ServerMethodDefinition<?, ?>> method = server.methods().findByPath(headers.path());
        if (method.isEmpty()) {
            sendImmediateResponse(
                    streamId,
                    endStream,
                    GrpcHeaders.trailers(
                            headers.firstValue("content-type"),
                            server.methods().unimplementedStatus(truncate(headers.path())),
                            new Metadata(),
                            false));
            return;
        }
        OptionalLong timeout;
        try {
            timeout = GrpcTimeout.parse(headers.firstValue("grpc-timeout"));
        } catch (IllegalArgumentException e) {
            sendImmediateResponse(
                    streamId,
                    endStream,
                    GrpcHeaders.httpError(400, Status.INTERNAL.withDescription(e.getMessage())));
            return;
        }
        RequestMemory memory = tryAdmit(headers, callBytes(method.get().getMethodDescriptor()));
        if (memory == null) {
            sendImmediateResponse(
                    streamId,
                    endStream,
                    GrpcHeaders.trailers(
                            headers.firstValue("content-type"),
                            GrpcServerConnection.OVERLOADED,
                            new Metadata(),
                            false));
            return;
        }
        startGrpcCall(streamId, endStream, method.get(), headers, timeout, memory);
    }

    private <ReqT, RespT> void startGrpcCall(
            int streamId,
            boolean endStream,
            ServerMethodDefinition<ReqT, RespT> method,
            ReceivedHeaders headers,
            OptionalLong timeout,
            RequestMemory memory) {
        Context.CancellableContext context =
                timeout.isEmpty()
                        ? Context.ROOT.withCancellation()
                        : Context.ROOT.withDeadline(
                                Deadline.after(
                                        timeout.getAsLong(), TimeUnit.NANOSECONDS, server.ticker()),
                                server.timer());
        GrpcServerCall<ReqT, RespT> serverStream =
                new GrpcServerCall<>(connection, streamId, method, headers, context, memory);
        connection.registerStream(serverStream);
        if (timeout.isPresent()) {
            // Every call cancels its context when it ends, but only a timeout needs a thread.
            context.addListener(
                    cancelledContext -> {
                        if (cancelledContext.cancellationCause() instanceof TimeoutException) {
                            server.executor().execute(serverStream::onDeadline);
                        }
                    },
                    Runnable::run);
        }
        if (endStream) {
            serverStream.onRequestEnd();
        } else {
            serverStream.onRegistered();
        }
    }

    /**
     * Responds to a request that is not dispatched to a handler. The response counts as a control
     * frame, so a client that triggers thousands of them without reading is treated as a flood.
     */
    private void sendImmediateResponse(int streamId, boolean endStream, byte[] headerBlock)
            throws Http2ConnectionException {
        byte[] block = writer.withTableSizeUpdate(headerBlock);
        byte[] frame = new byte[Http2Frames.HEADER_BYTES + block.length];
        int flags = Http2Frames.FLAG_END_HEADERS | Http2Frames.FLAG_END_STREAM;
        Http2Frames.putHeader(frame, 0, block.length, Http2Frames.HEADERS, flags, streamId);
        System.arraycopy(block, 0, frame, Http2Frames.HEADER_BYTES, block.length);
        writer.queueControlFrame(frame);
        if (!endStream) {
            writer.queueControlFrame(Http2Frames.resetStream(streamId, Http2ErrorCode.NO_ERROR));
        }
    }

    /**
     * Truncates client input that is echoed in a response, so that the response fits in one frame.
     */
    private static String truncate(String text) {
        return text.length() <= 256 ? text : text.substring(0, 256) + "...";
    }
}
