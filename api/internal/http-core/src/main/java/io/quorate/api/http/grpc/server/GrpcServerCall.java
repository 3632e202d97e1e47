package io.quorate.api.http.grpc.server;

import io.grpc.Attributes;
import io.grpc.Codec;
import io.grpc.Compressor;
import io.grpc.Context;
import io.grpc.Decompressor;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.quorate.api.http.grpc.GrpcHeaders;
import io.quorate.api.http.grpc.GrpcMessageCodec;
import io.quorate.api.http.grpc.MessageDeframer;
import io.quorate.api.http.hpack.ReceivedHeaders;
import io.quorate.api.http.http2.Http2Writer;
import io.quorate.api.http.http2.OutboundStream;
import io.quorate.api.http.http2.SendBatch;
import io.quorate.api.http.http2.frame.Http2ConnectionException;

import org.jspecify.annotations.Nullable;

import java.util.Optional;

/**
 * An {@code io.grpc.ServerCall} on an HTTP/2 stream.
 *
 * <p>Listener callbacks run serially in {@link #run}, on an executor thread that exists only while
 * events are pending, so an idle stream uses no thread. The thread that observes an event (reader,
 * timer, writer or handler) records it under the monitor, and events are delivered in this order:
 *
 * <pre>
 *   start -> ready | message | halfClose -> ... -> complete   response fully sent
 *                                               -> cancel     reset, disconnect, deadline, failure
 * </pre>
 *
 * If the method takes a single request, the call starts only after that message and END_STREAM have
 * arrived, so that the handler runs in one task.
 *
 * <p>Lock order: the lock of {@link Http2Writer}, then this monitor. No callback runs under the
 * monitor.
 */
final class GrpcServerCall<ReqT, RespT> extends ServerCall<ReqT, RespT>
        implements Runnable, ServerStream, OutboundStream.Listener {
    private static final System.Logger LOG = System.getLogger("io.quorate.api.http");

    private enum Event {
        START,
        FAIL,
        CANCEL,
        COMPLETE,
        READY,
        MESSAGE,
        HALF_CLOSE,
        IDLE
    }

    private static final class NoopListener<T> extends ServerCall.Listener<T> {}

    private final GrpcServerConnection connection;
    private final ServerMethodDefinition<ReqT, RespT> definition;
    private final MethodDescriptor<ReqT, RespT> method;
    private final ReceivedHeaders headers;
    private final Context.CancellableContext context;
    private final OutboundStream outboundStream;
    private final MessageDeframer deframer;

    // Confined to run().
    private ServerCall.Listener<ReqT> listener = new NoopListener<>();
    private Decompressor decompressor = Codec.Identity.NONE;

    // Confined to the handler, which the ServerCall contract limits to one thread at a time.
    private byte @Nullable [] responseHeaders;
    private boolean responseHeadersSent;
    private byte @Nullable [] pendingResponse;
    private Compressor compressor = Codec.Identity.NONE;
    private boolean compressMessages = true;

    // Guarded by this.
    private boolean callbacksRunning;
    private boolean started;
    private boolean startable;
    private boolean readyPending;
    private boolean halfClosed;
    private boolean closed;
    // Set if the call was closed because the handler threw. The handler's other threads cannot know
    // this, so their later calls to sendMessage() and close() are ignored instead of throwing.
    private boolean aborted;
    private boolean responseSent;
    private boolean cancelled;
    private boolean finalEventDelivered;
    private Status failure = Status.OK;

    GrpcServerCall(
            GrpcServerConnection connection,
            int streamId,
            ServerMethodDefinition<ReqT, RespT> definition,
            ReceivedHeaders headers,
            Context.CancellableContext context) {
        this.connection = connection;
        this.definition = definition;
        this.method = definition.getMethodDescriptor();
        this.headers = headers;
        this.context = context;
        this.outboundStream = connection.writer().newServerStream(streamId, this);
        boolean singleRequest = method.getType().clientSendsOneMessage();
        this.deframer = connection.newDeframer(streamId, singleRequest ? 1 : 0);
        this.startable = !singleRequest;
    }

    @Override
    public OutboundStream outboundStream() {
        return outboundStream;
    }

    @Override
    public ReceivedHeaders requestHeaders() {
        return headers;
    }

    // ---- Events from the connection

    /** Starts a client-streaming call once the connection has registered its stream. */
    void onRegistered() {
        scheduleCallbacks();
    }

    @Override
    public void onData(
            byte[] bytes, int offset, int length, int flowControlledBytes, boolean endStream)
            throws Http2ConnectionException {
        Optional<Status> failureStatus =
                deframer.onData(bytes, offset, length, flowControlledBytes);
        if (failureStatus.isPresent()) {
            fail(failureStatus.get());
        } else if (endStream) {
            onRequestEnd();
        } else {
            scheduleCallbacks();
        }
    }

    @Override
    public void onRequestEnd() {
        deframer.onEndStream();
        connection.writer().markRemoteClosed(outboundStream);
        if (deframer.isTruncated()) {
            fail(Status.INTERNAL.withDescription("the request ended in the middle of a message"));
            return;
        }
        synchronized (this) {
            startable = true;
        }
        scheduleCallbacks();
    }

    @Override
    public void fail(Status status) {
        synchronized (this) {
            if (failure.isOk()) {
                failure = status;
            }
            startable = true;
        }
        scheduleCallbacks();
    }

    @Override
    public void cancel() {
        connection.writer().discard(outboundStream);
        deframer.discard();
        synchronized (this) {
            if (responseSent || cancelled) {
                return;
            }
            cancelled = true;
            startable = true;
        }
        // Cancels the Context first, because a blocked handler cannot receive the callback.
        context.cancel(Status.CANCELLED.asRuntimeException());
        scheduleCallbacks();
    }

    /**
     * Sends DEADLINE_EXCEEDED to the client and cancels the handler when {@code grpc-timeout}
     * expires.
     */
    void onDeadline() {
        synchronized (this) {
            if (responseSent || cancelled) {
                return;
            }
        }
        Status status = Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded");
        Metadata emptyMetadata = new Metadata();
        boolean streamReset =
                connection
                        .writer()
                        .replaceWithTrailers(
                                outboundStream,
                                GrpcHeaders.trailers(status, emptyMetadata, false),
                                GrpcHeaders.trailers(status, emptyMetadata, true));
        synchronized (this) {
            cancelled = true;
            startable = true;
        }
        deframer.discard();
        // Without a reset, the stream remains open until its trailers have been sent.
        if (streamReset) connection.onStreamClosed(outboundStream.id);
        scheduleCallbacks();
        connection.writer().flushAsync();
    }

    @Override
    public void onWritable() {
        synchronized (this) {
            readyPending = true;
        }
        scheduleCallbacks();
    }

    @Override
    public void onFinished() {
        synchronized (this) {
            responseSent = true;
        }
        connection.onStreamClosed(outboundStream.id);
        scheduleCallbacks();
    }

    /**
     * Returns whether the call has neither started nor failed, and so may be deferred while the
     * connection is overloaded.
     */
    private synchronized boolean isDeferrable() {
        return !started && !cancelled && failure.isOk();
    }

    private void scheduleCallbacks() {
        synchronized (this) {
            if (callbacksRunning || peekEvent() == Event.IDLE) {
                return;
            }
            callbacksRunning = true;
        }
        connection.dispatch(this, isDeferrable());
    }

    // ---- Listener callbacks

    @Override
    public void run() {
        Context previousContext = context.attach();
        try {
            for (Event event = takeEvent(); event != Event.IDLE; event = takeEvent()) {
                dispatch(event);
            }
        } finally {
            context.detach(previousContext);
            connection.writer().taskFinished();
        }
        connection.writer().flush();
    }

    private synchronized Event takeEvent() {
        Event event = peekEvent();
        switch (event) {
            case START -> started = true;
            case FAIL, CANCEL, COMPLETE -> finalEventDelivered = true;
            case READY -> readyPending = false;
            case HALF_CLOSE -> halfClosed = true;
            case MESSAGE -> {}
            case IDLE -> callbacksRunning = false;
        }
        return event;
    }

    private Event peekEvent() {
        if (finalEventDelivered || !startable) {
            return Event.IDLE;
        }
        if (cancelled) {
            return Event.CANCEL;
        }
        if (closed) {
            return responseSent ? Event.COMPLETE : Event.IDLE;
        }
        if (!failure.isOk()) {
            return Event.FAIL;
        }
        if (!started) {
            return Event.START;
        }
        if (readyPending) {
            return Event.READY;
        }
        if (deframer.hasMessage()) {
            return Event.MESSAGE;
        }
        return !halfClosed && deframer.isExhausted() ? Event.HALF_CLOSE : Event.IDLE;
    }

    private void dispatch(Event event) {
        try {
            switch (event) {
                case START -> startCall();
                case FAIL -> closeWithFailure();
                case CANCEL -> {
                    context.cancel(Status.CANCELLED.asRuntimeException());
                    listener.onCancel();
                }
                case COMPLETE -> {
                    deframer.discard();
                    listener.onComplete();
                    context.cancel(null);
                }
                case READY -> listener.onReady();
                case MESSAGE -> {
                    Optional<MessageDeframer.Message> message = deframer.poll();
                    if (message.isPresent()) {
                        listener.onMessage(parseRequest(message.get()));
                    }
                }
                case HALF_CLOSE -> listener.onHalfClose();
                case IDLE -> throw new AssertionError(event);
            }
        } catch (StatusException e) {
            closeAfterException(e.getStatus(), e.getTrailers());
        } catch (StatusRuntimeException e) {
            closeAfterException(e.getStatus(), e.getTrailers());
        } catch (RuntimeException | Error e) {
            LOG.log(
                    System.Logger.Level.ERROR,
                    () -> "handler of " + method.getFullMethodName() + " failed",
                    e);
            closeAfterException(
                    Status.UNKNOWN.withDescription("Application error processing RPC"), null);
        }
    }

    private void startCall() throws StatusException {
        Metadata metadata;
        try {
            metadata = GrpcHeaders.toMetadata(headers);
        } catch (IllegalArgumentException e) {
            throw Status.INTERNAL
                    .withDescription("malformed header: " + e.getMessage())
                    .asException();
        }
        String encoding = headers.firstValue(GrpcHeaders.ENCODING);
        if (!encoding.isEmpty() && !encoding.equals("identity")) {
            Decompressor registeredDecompressor =
                    connection.server().decompressors().lookupDecompressor(encoding);
            if (registeredDecompressor == null) {
                throw Status.UNIMPLEMENTED
                        .withDescription(
                                "grpc: Decompressor is not installed for grpc-encoding \""
                                        + encoding
                                        + '"')
                        .asException();
            }
            decompressor = registeredDecompressor;
        }
        deframer.resetDemand();
        listener = definition.getServerCallHandler().startCall(this, metadata);
        // As in grpc-java, onReady follows the start so that a streaming handler can begin sending.
        synchronized (this) {
            readyPending = !method.getType().serverSendsOneMessage();
        }
    }

    private ReqT parseRequest(MessageDeframer.Message message) throws StatusException {
        if (message.compressed() && decompressor == Codec.Identity.NONE) {
            throw Status.INTERNAL
                    .withDescription("grpc: compressed flag set with identity or empty encoding")
                    .asException();
        }
        return GrpcMessageCodec.parse(
                method.getRequestMarshaller(),
                message,
                decompressor,
                connection.settings().maxMessageBytes());
    }

    /** Closes the call after the handler has thrown, unless the handler had already closed it. */
    private void closeAfterException(Status status, @Nullable Metadata trailers) {
        synchronized (this) {
            if (closed || cancelled) {
                return;
            }
            aborted = true;
        }
        close(status, trailers == null ? new Metadata() : trailers);
    }

    private void closeWithFailure() {
        Status status;
        synchronized (this) {
            status = failure;
            cancelled = true;
        }
        deframer.discard();
        pendingResponse = null;
        sendTrailers(status, new Metadata());
        context.cancel(status.asRuntimeException());
        listener.onCancel();
    }

    // ---- io.grpc.ServerCall

    @Override
    public void request(int messages) {
        if (messages < 1) {
            throw new IllegalArgumentException(
                    "the number of requested messages must be positive: " + messages);
        }
        deframer.request(messages);
        scheduleCallbacks();
    }

    @Override
    public void sendHeaders(Metadata metadata) {
        if (responseHeaders != null || responseHeadersSent) {
            throw new IllegalStateException("headers already sent");
        }
        responseHeaders = GrpcHeaders.responseHeaders(metadata, compressor.getMessageEncoding());
        if (!method.getType().serverSendsOneMessage()) {
            sendResponseHeaders();
        }
    }

    private void sendResponseHeaders() {
        byte[] headerBlock = responseHeaders;
        responseHeaders = null;
        responseHeadersSent = true;
        connection.writer().send(outboundStream, headerBlock, null, null);
    }

    /**
     * {@inheritDoc}
     *
     * <p>If the method has a single response, the message is held back and sent in one write with
     * the status. Otherwise this method blocks while the call's queue exceeds {@link
     * GrpcServerSettings#streamQueueBytes}.
     */
    @Override
    public void sendMessage(RespT message) {
        if (responseHeaders == null && !responseHeadersSent) {
            throw new IllegalStateException("sendHeaders has not been called");
        }
        synchronized (this) {
            if (closed) {
                if (aborted) return;
                throw new IllegalStateException("the call is closed");
            }
            if (cancelled) {
                return;
            }
        }
        boolean uncompressed = compressor == Codec.Identity.NONE || !compressMessages;
        byte[] framedMessage =
                uncompressed
                        ? GrpcMessageCodec.frame(method.getResponseMarshaller(), message)
                        : GrpcMessageCodec.frame(
                                method.getResponseMarshaller(), message, compressor);
        if (method.getType().serverSendsOneMessage() && pendingResponse == null) {
            pendingResponse = framedMessage;
        } else {
            SendBatch.send(connection.writer(), outboundStream, null, framedMessage, null);
        }
    }

    @Override
    public void close(Status status, Metadata trailers) {
        synchronized (this) {
            if (closed) {
                if (aborted) return;
                throw new IllegalStateException("call already closed");
            }
            closed = true;
            if (cancelled) {
                return;
            }
        }
        deframer.discard();
        if (method.getType().serverSendsOneMessage() && status.isOk() && pendingResponse == null) {
            // The client would wait for the missing message. grpc-java also reports INTERNAL.
            sendTrailers(
                    Status.INTERNAL.withDescription("Completed without a response"),
                    new Metadata());
            return;
        }
        sendTrailers(status, trailers);
    }

    /** Sends any pending headers and response message, followed by the trailers. */
    private void sendTrailers(Status status, Metadata trailers) {
        byte[] message = status.isOk() ? pendingResponse : null;
        pendingResponse = null;
        boolean withHeaders = responseHeadersSent || message != null;
        byte[] headerBlock = message == null ? null : responseHeaders;
        if (!withHeaders && responseHeaders != null) {
            // Headers set by the handler must reach the client even if the call fails.
            headerBlock = responseHeaders;
            withHeaders = true;
        }
        responseHeaders = null;
        responseHeadersSent = true;
        SendBatch.send(
                connection.writer(),
                outboundStream,
                headerBlock,
                message,
                GrpcHeaders.trailers(status, trailers, withHeaders));
    }

    @Override
    public boolean isReady() {
        return connection.writer().isReady(outboundStream);
    }

    @Override
    public synchronized boolean isCancelled() {
        return cancelled;
    }

    @Override
    public void setMessageCompression(boolean enabled) {
        compressMessages = enabled;
    }

    /** Enables response compression. Has no effect unless the client accepts the encoding. */
    @Override
    public void setCompression(String name) {
        if (responseHeaders != null || responseHeadersSent) {
            throw new IllegalStateException("headers already sent");
        }
        Compressor requestedCompressor = connection.server().compressors().lookupCompressor(name);
        if (requestedCompressor == null) {
            throw new IllegalArgumentException("unknown compressor " + name);
        }
        if (clientAcceptsEncoding(name)) {
            compressor = requestedCompressor;
        }
    }

    private boolean clientAcceptsEncoding(String encoding) {
        for (String acceptedEncoding : headers.firstValue(GrpcHeaders.ACCEPT_ENCODING).split(",")) {
            if (acceptedEncoding.strip().equals(encoding)) {
                return true;
            }
        }
        return false;
    }

    @Override
    public Attributes getAttributes() {
        return connection.attributes();
    }

    @Override
    public String getAuthority() {
        return headers.authority();
    }

    @Override
    public MethodDescriptor<ReqT, RespT> getMethodDescriptor() {
        return method;
    }
}
