package io.quorate.api.http.grpc.client;

import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Codec;
import io.grpc.Compressor;
import io.grpc.CompressorRegistry;
import io.grpc.Deadline;
import io.grpc.Decompressor;
import io.grpc.DecompressorRegistry;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import io.quorate.api.http.grpc.GrpcHeaders;
import io.quorate.api.http.grpc.GrpcMessageCodec;
import io.quorate.api.http.grpc.MessageDeframer;
import io.quorate.api.http.hpack.ReceivedHeaders;
import io.quorate.api.http.http2.Http2Writer;
import io.quorate.api.http.http2.OutboundStream;
import io.quorate.api.http.http2.frame.Http2ConnectionException;
import io.quorate.api.http.http2.frame.Http2ErrorCode;
import io.quorate.api.http.http2.frame.Http2Frames;

import org.jspecify.annotations.Nullable;

import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * An {@code io.grpc.ClientCall} on an HTTP/2 stream.
 *
 * <p>Listener callbacks run serially in {@link #run}, on an executor thread that exists only while
 * events are pending. The thread that observes an event (reader, timer or caller) records it under
 * the monitor, and events are delivered in this order:
 *
 * <pre>
 *   headers -> ready | message -> ... -> close
 * </pre>
 *
 * Messages received before the status are delivered before it: all of them if the server closed the
 * call, or only those already requested if the call failed locally.
 *
 * <p>A method with a single request sends nothing before {@code halfClose}, so that the whole
 * request needs only one write.
 *
 * <p>Lock order: the lock of {@link Http2Writer}, then this monitor. No callback runs under the
 * monitor.
 */
final class GrpcClientCall<ReqT, RespT> extends ClientCall<ReqT, RespT>
        implements Runnable, OutboundStream.Listener {
    private static final System.Logger LOG = System.getLogger("io.quorate.api.http");

    private enum Event {
        HEADERS,
        READY,
        MESSAGE,
        CLOSE,
        IDLE
    }

    private final GrpcClientConnection connection;
    private final MethodDescriptor<ReqT, RespT> method;
    private final CallOptions options;
    private final Executor executor;
    private final OutboundStream outboundStream;
    private final ResponseAccounting accounting;
    private final MessageDeframer deframer;
    private final int maxMessageBytes;
    private final boolean singleRequest;

    /** Null until {@link #start}. */
    private @Nullable Listener<RespT> listener;

    private Compressor compressor = Codec.Identity.NONE;
    private boolean compressMessages = true;
    private boolean halfClosed;
    private volatile Decompressor decompressor = Codec.Identity.NONE;

    private volatile boolean windowUpdateQueued;

    // Guarded by this.
    private boolean started;
    private boolean callbacksRunning;
    private boolean closeDelivered;
    private boolean readyPending;
    private boolean headersSeen;
    private @Nullable Metadata headers;
    private Metadata trailers = new Metadata();
    private @Nullable Status status;
    private boolean closedByServer;
    private @Nullable Future<?> deadlineTimer;

    GrpcClientCall(
            GrpcClientConnection connection,
            MethodDescriptor<ReqT, RespT> method,
            CallOptions options) {
        this.connection = connection;
        this.method = method;
        this.options = options;
        this.executor =
                options.getExecutor() == null ? connection.executor() : options.getExecutor();
        this.outboundStream = connection.writer().newClientStream(this);
        Integer callLimit = options.getMaxInboundMessageSize();
        this.maxMessageBytes =
                callLimit == null ? connection.settings().maxMessageBytes() : callLimit;
        this.accounting = new ResponseAccounting(options.getOption(ResponseBudget.OPTION));
        this.deframer =
                connection.newDeframer(maxMessageBytes, accounting, this::queueWindowUpdate);
        this.singleRequest = method.getType().clientSendsOneMessage();
    }

    private void queueWindowUpdate(int increment) {
        connection
                .writer()
                .queueUnlimitedControlFrame(Http2Frames.windowUpdate(outboundStream.id, increment));
        windowUpdateQueued = true;
    }

    OutboundStream outboundStream() {
        return outboundStream;
    }

    // ---- io.grpc.ClientCall

    @Override
    public void start(Listener<RespT> responseListener, Metadata metadata) {
        synchronized (this) {
            if (started) {
                throw new IllegalStateException("call already started");
            }
            started = true;
        }
        listener = responseListener;
        ResponseBudget budget = options.getOption(ResponseBudget.OPTION);
        if (budget != null) budget.onStart(this::resumeReceiving, this::failAndDiscardMessages);
        Deadline deadline = options.getDeadline();
        OptionalLong timeout = OptionalLong.empty();
        if (deadline != null) {
            long remainingNanos = deadline.timeRemaining(TimeUnit.NANOSECONDS);
            if (remainingNanos <= 0) {
                close(deadlineExceeded(), new Metadata(), false);
                return;
            }
            timeout = OptionalLong.of(remainingNanos);
        }
        String encoding = options.getCompressor();
        if (encoding != null) {
            Compressor registeredCompressor =
                    CompressorRegistry.getDefaultInstance().lookupCompressor(encoding);
            if (registeredCompressor == null) {
                close(
                        Status.INTERNAL.withDescription("unknown compressor " + encoding),
                        new Metadata(),
                        false);
                return;
            }
            compressor = registeredCompressor;
        }
        String authority =
                options.getAuthority() == null ? connection.authority() : options.getAuthority();
        byte[] headerBlock =
                GrpcHeaders.requestHeaders(
                        connection.tls(),
                        authority,
                        method.getFullMethodName(),
                        connection.settings().userAgent(),
                        timeout,
                        compressor.getMessageEncoding(),
                        metadata);
        synchronized (this) {
            readyPending = !singleRequest;
        }
        if (!connection.startCall(this, headerBlock)) {
            close(connection.unavailableStatus(), new Metadata(), false);
            return;
        }
        timeout.ifPresent(this::startDeadlineTimer);
        if (!singleRequest) {
            flush();
        }
        scheduleCallbacks();
    }

    private void flush() {
        if (options.getOption(GrpcClientConnection.ASYNC_WRITES)) connection.flushAsync();
        else connection.flush();
    }

    private void startDeadlineTimer(long nanos) {
        Future<?> timer = connection.schedule(this::onDeadline, nanos);
        boolean alreadyClosed;
        synchronized (this) {
            deadlineTimer = timer;
            alreadyClosed = status != null;
        }
        if (alreadyClosed) {
            timer.cancel(false);
        }
    }

    private static Status deadlineExceeded() {
        // The message of Go's context package, which etcd's clients print.
        return Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded");
    }

    private void onDeadline() {
        close(deadlineExceeded(), new Metadata(), false);
        connection.writer().flushAsync();
    }

    @Override
    public void request(int messages) {
        if (messages < 0) {
            throw new IllegalArgumentException(
                    "the number of requested messages must not be negative: " + messages);
        }
        if (messages > 0) {
            deframer.request(messages);
            flushWindowUpdate();
            scheduleCallbacks();
        }
    }

    private void resumeReceiving() {
        deframer.resume();
        flushWindowUpdate();
    }

    /**
     * Flushes only if a WINDOW_UPDATE is queued, to avoid splitting an incomplete request across
     * two writes.
     */
    private void flushWindowUpdate() {
        if (windowUpdateQueued) {
            windowUpdateQueued = false;
            connection.writer().flushAsync();
        }
    }

    @Override
    public void sendMessage(ReqT message) {
        if (halfClosed) {
            throw new IllegalStateException("call was half-closed");
        }
        byte[] framedMessage =
                compressor == Codec.Identity.NONE || !compressMessages
                        ? GrpcMessageCodec.frame(method.getRequestMarshaller(), message)
                        : GrpcMessageCodec.frame(
                                method.getRequestMarshaller(), message, compressor);
        Integer callLimit = options.getMaxOutboundMessageSize();
        int limit = callLimit == null ? connection.settings().maxSendBytes() : callLimit;
        int size = framedMessage.length - GrpcMessageCodec.PREFIX_BYTES;
        if (size > limit) {
            // The message of grpc-go, which etcd's clients print.
            close(
                    Status.RESOURCE_EXHAUSTED.withDescription(
                            "trying to send message larger than max ("
                                    + size
                                    + " vs. "
                                    + limit
                                    + ")"),
                    new Metadata(),
                    false);
            return;
        }
        connection.writer().offer(outboundStream, null, framedMessage, null);
        if (!singleRequest) {
            flush();
        }
    }

    @Override
    public void halfClose() {
        if (halfClosed) {
            throw new IllegalStateException("call already half-closed");
        }
        halfClosed = true;
        connection.writer().endAfterMessages(outboundStream);
        flush();
    }

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {
        Status cancelledStatus = Status.CANCELLED.withCause(cause);
        if (message != null) cancelledStatus = cancelledStatus.withDescription(message);
        close(cancelledStatus, new Metadata(), false);
        // If the server has ended the call, unread messages would keep it open and charged forever.
        if (deframer.hasUnrequestedMessage()) failAndDiscardMessages(cancelledStatus);
        // Flushes asynchronously, because the calling thread may not be allowed to block.
        connection.writer().flushAsync();
    }

    @Override
    public boolean isReady() {
        return connection.writer().isReady(outboundStream);
    }

    @Override
    public void setMessageCompression(boolean enabled) {
        compressMessages = enabled;
    }

    @Override
    public Attributes getAttributes() {
        return Attributes.EMPTY;
    }

    // ---- Events from the connection

    @Override
    public void onOpened(int id) {
        connection.onStreamOpened(this, id);
    }

    @Override
    public void onWritable() {
        synchronized (this) {
            readyPending = true;
        }
        // The writer's lock is held here, so callbacks must be scheduled from another thread.
        connection.executor().execute(this::scheduleCallbacks);
    }

    @Override
    public void onFinished() {
        // The request has been sent. The call ends with the response.
    }

    void onHeaders(ReceivedHeaders receivedHeaders, boolean endStream) {
        if (receivedHeaders.isTooLarge()) {
            abort(Status.INTERNAL.withDescription("response headers exceed the size limit"));
            return;
        }
        if (receivedHeaders.isMalformedResponse()) {
            abort(Status.INTERNAL.withDescription("malformed response headers"));
            return;
        }
        if (receivedHeaders.status().startsWith("1") && !endStream) {
            return;
        }
        Metadata metadata;
        try {
            metadata = GrpcHeaders.toMetadata(receivedHeaders);
        } catch (IllegalArgumentException e) {
            abort(Status.INTERNAL.withDescription("malformed header: " + e.getMessage()));
            return;
        }
        if (endStream) {
            onTrailers(receivedHeaders, metadata);
        } else {
            onResponseHeaders(receivedHeaders, metadata);
        }
    }

    private void onResponseHeaders(ReceivedHeaders receivedHeaders, Metadata metadata) {
        if (!receivedHeaders.status().equals("200") || !receivedHeaders.hasGrpcContentType()) {
            abort(
                    GrpcHeaders.fromHttpStatus(
                            receivedHeaders.status(), receivedHeaders.firstValue("content-type")));
            return;
        }
        String encoding = receivedHeaders.firstValue(GrpcHeaders.ENCODING);
        if (!encoding.isEmpty() && !encoding.equals("identity")) {
            Decompressor registeredDecompressor =
                    DecompressorRegistry.getDefaultInstance().lookupDecompressor(encoding);
            if (registeredDecompressor == null) {
                abort(
                        Status.INTERNAL.withDescription(
                                "grpc: Decompressor is not installed for grpc-encoding \""
                                        + encoding
                                        + '"'));
                return;
            }
            decompressor = registeredDecompressor;
        }
        synchronized (this) {
            if (headersSeen) {
                return;
            }
            headersSeen = true;
            headers = metadata;
        }
        scheduleCallbacks();
    }

    private void onTrailers(ReceivedHeaders receivedHeaders, Metadata metadata) {
        deframer.onEndStream();
        Status finalStatus;
        if (!receivedHeaders.firstValue(GrpcHeaders.STATUS).isEmpty()) {
            finalStatus = GrpcHeaders.parseStatus(receivedHeaders);
        } else if (receivedHeaders.status().isEmpty() || receivedHeaders.status().equals("200")) {
            finalStatus = GrpcHeaders.parseStatus(receivedHeaders);
        } else {
            finalStatus =
                    GrpcHeaders.fromHttpStatus(
                            receivedHeaders.status(), receivedHeaders.firstValue("content-type"));
        }
        if (finalStatus.isOk() && deframer.isTruncated()) {
            finalStatus =
                    Status.INTERNAL.withDescription(
                            "the response ended in the middle of a message");
        }
        close(finalStatus, metadata, true);
    }

    void onData(byte[] bytes, int offset, int length, int flowControlledBytes, boolean endStream)
            throws Http2ConnectionException {
        Optional<Status> failure;
        try {
            failure = deframer.onData(bytes, offset, length, flowControlledBytes);
        } catch (OutOfMemoryError e) {
            // Only this call's message is too large, so the connection's other calls continue.
            deframer.discard();
            failAndDiscardMessages(GrpcClientConnection.toStatus(e));
            return;
        }
        accounting.charge(deframer).ifPresent(this::failAndDiscardMessages);
        if (failure.isPresent()) {
            abort(failure.get());
        } else if (endStream) {
            abort(Status.INTERNAL.withDescription("the server ended the stream without trailers"));
        } else {
            scheduleCallbacks();
        }
    }

    void onReset(int code) {
        deframer.onEndStream();
        String description =
                "stream terminated by RST_STREAM with error code: " + Http2ErrorCode.name(code);
        Status finalStatus =
                switch (code) {
                    case 7 ->
                            NotProcessedException.unavailableStatus(description); // REFUSED_STREAM
                    case 8 -> Status.CANCELLED.withDescription(description);
                    case 11 -> Status.RESOURCE_EXHAUSTED.withDescription(description);
                    case 12 -> Status.PERMISSION_DENIED.withDescription(description);
                    default -> Status.INTERNAL.withDescription(description);
                };
        close(finalStatus, new Metadata(), true);
    }

    /** Fails the call locally, and resets the stream if the server is still connected. */
    void abort(Status reason) {
        deframer.onEndStream();
        close(reason, new Metadata(), false);
    }

    /** Closes the call. Only the first status takes effect. */
    private void close(Status reason, Metadata metadata, boolean serverEnded) {
        Future<?> timer;
        synchronized (this) {
            if (status != null) {
                return;
            }
            status = reason;
            trailers = metadata;
            closedByServer = serverEnded;
            timer = deadlineTimer;
            if (!serverEnded && !headersSeen) connection.onEarlyReset();
        }
        if (timer != null) {
            timer.cancel(false);
        }
        if (reason.getCode() == Status.Code.CANCELLED && !serverEnded) {
            deframer.discard();
        }
        connection
                .writer()
                .releaseClientStream(outboundStream, !serverEnded, Http2ErrorCode.CANCEL);
        connection.onCallClosed(this);
        scheduleCallbacks();
    }

    // ---- Listener callbacks

    private void scheduleCallbacks() {
        synchronized (this) {
            if (callbacksRunning || peekEvent() == Event.IDLE) {
                return;
            }
            callbacksRunning = true;
        }
        executor.execute(this);
    }

    @Override
    public void run() {
        for (Event event = takeEvent(); event != Event.IDLE; event = takeEvent()) {
            dispatch(event);
        }
        flushWindowUpdate();
    }

    private synchronized Event takeEvent() {
        Event event = peekEvent();
        switch (event) {
            case READY -> readyPending = false;
            case CLOSE -> closeDelivered = true;
            case IDLE -> callbacksRunning = false;
            case HEADERS, MESSAGE -> {}
        }
        return event;
    }

    private Event peekEvent() {
        if (closeDelivered || !started) {
            return Event.IDLE;
        }
        if (headers != null) {
            return Event.HEADERS;
        }
        if (deframer.hasMessage()) {
            return Event.MESSAGE;
        }
        if (status != null) {
            return !closedByServer || deframer.isExhausted() ? Event.CLOSE : Event.IDLE;
        }
        return readyPending ? Event.READY : Event.IDLE;
    }

    private Listener<RespT> listener() {
        return Objects.requireNonNull(listener);
    }

    private void dispatch(Event event) {
        try {
            switch (event) {
                case HEADERS -> {
                    Metadata metadata;
                    synchronized (this) {
                        metadata = headers;
                        headers = null;
                    }
                    listener().onHeaders(metadata);
                }
                case READY -> listener().onReady();
                case MESSAGE -> {
                    Optional<MessageDeframer.Message> message = accounting.poll(deframer);
                    if (message.isPresent()) {
                        listener().onMessage(parseResponse(message.get()));
                    }
                    releaseStreamedMessage();
                }
                case CLOSE -> {
                    deframer.discard();
                    releaseStreamedMessage();
                    listener().onClose(status, trailers);
                }
                case IDLE -> throw new AssertionError(event);
            }
        } catch (StatusException e) {
            failAndDiscardMessages(e.getStatus());
        } catch (RuntimeException | Error e) {
            if (event == Event.CLOSE) {
                LOG.log(
                        System.Logger.Level.ERROR,
                        () ->
                                "onClose of the listener for "
                                        + method.getFullMethodName()
                                        + " failed",
                        e);
            } else if (e instanceof OutOfMemoryError) {
                failAndDiscardMessages(GrpcClientConnection.toStatus(e));
            } else {
                failAndDiscardMessages(
                        Status.CANCELLED
                                .withDescription("the listener or the parser failed: " + e)
                                .withCause(e));
            }
        }
    }

    private void releaseStreamedMessage() {
        if (method.getType().serverSendsOneMessage()) return;
        accounting.release(deframer).ifPresent(this::failAndDiscardMessages);
        flushWindowUpdate();
    }

    /** Fails the call and discards the remaining messages. May be called on any thread. */
    private void failAndDiscardMessages(Status reason) {
        close(reason, new Metadata(), false);
        synchronized (this) {
            // Overrides the server's status first, so that no call succeeds without its messages.
            status = reason;
            closedByServer = false;
        }
        deframer.discard();
        scheduleCallbacks();
        connection.writer().flushAsync();
    }

    private RespT parseResponse(MessageDeframer.Message message) throws StatusException {
        if (message.compressed() && decompressor == Codec.Identity.NONE) {
            throw Status.INTERNAL
                    .withDescription("grpc: compressed flag set with identity or empty encoding")
                    .asException();
        }
        return GrpcMessageCodec.parse(
                method.getResponseMarshaller(), message, decompressor, maxMessageBytes);
    }
}
