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

import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * One call: an {@code io.grpc.ClientCall} on an HTTP/2 stream.
 *
 * <p>Listener callbacks run one after another in {@link #run}, on a thread of the executor that
 * lives only while there is something to tell. What happened is noted under the monitor by the
 * thread that learns it (reader, timer, caller) and told in this order:
 *
 * <pre>
 *   headers -> ready | message -> ... -> close
 * </pre>
 *
 * Messages that came before the status are delivered before it, as far as they have been requested
 * when the call failed, and all of them when the server has ended it.
 *
 * <p>A method with one request sends nothing before {@code halfClose}, so that all of it leaves in
 * one write.
 *
 * <p>Lock order: {@link Http2Writer}'s lock, then this monitor; nothing is called with the monitor
 * held.
 */
final class GrpcClientCall<Q, S> extends ClientCall<Q, S>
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
    private final MethodDescriptor<Q, S> method;
    private final CallOptions options;
    private final Executor executor;
    private final OutboundStream outboundStream;
    private final MessageDeframer deframer;
    private final int maxMessageBytes;
    private final boolean singleRequest;

    private Listener<S> listener;
    private Compressor compressor = Codec.Identity.NONE;
    private boolean compressMessages = true;
    private boolean halfClosed;
    private volatile Decompressor decompressor = Codec.Identity.NONE;

    private volatile boolean windowUpdateQueued;

    // Guarded by the monitor.
    private boolean started;
    private boolean running;
    private boolean closeDelivered;
    private boolean ready;
    private boolean headersSeen;
    private Metadata headers;
    private Metadata trailers = new Metadata();
    private Status status;
    private boolean closedByServer;
    private Future<?> deadlineTimer;

    GrpcClientCall(
            GrpcClientConnection connection, MethodDescriptor<Q, S> method, CallOptions options) {
        this.connection = connection;
        this.method = method;
        this.options = options;
        this.executor =
                options.getExecutor() == null ? connection.executor() : options.getExecutor();
        this.outboundStream = connection.writer().newClientStream(this);
        Integer max = options.getMaxInboundMessageSize();
        this.maxMessageBytes = max == null ? connection.settings().maxMessageBytes() : max;
        this.deframer = connection.newDeframer(maxMessageBytes, this::queueWindowUpdate);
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
    public void start(Listener<S> responseListener, Metadata metadata) {
        synchronized (this) {
            if (started) {
                throw new IllegalStateException("the call has been started");
            }
            started = true;
        }
        listener = responseListener;
        Deadline deadline = options.getDeadline();
        OptionalLong timeout = OptionalLong.empty();
        if (deadline != null) {
            long remaining = deadline.timeRemaining(TimeUnit.NANOSECONDS);
            if (remaining <= 0) {
                close(deadlineExceeded(), new Metadata(), false);
                return;
            }
            timeout = OptionalLong.of(remaining);
        }
        String encoding = options.getCompressor();
        if (encoding != null) {
            compressor = CompressorRegistry.getDefaultInstance().lookupCompressor(encoding);
            if (compressor == null) {
                compressor = Codec.Identity.NONE;
                close(
                        Status.INTERNAL.withDescription("no compressor named " + encoding),
                        new Metadata(),
                        false);
                return;
            }
        }
        String authority =
                options.getAuthority() == null ? connection.authority() : options.getAuthority();
        byte[] block =
                GrpcHeaders.requestHeaders(
                        connection.tls(),
                        authority,
                        method.getFullMethodName(),
                        connection.settings().userAgent(),
                        timeout,
                        compressor.getMessageEncoding(),
                        metadata);
        synchronized (this) {
            ready = !singleRequest;
        }
        if (!connection.start(this, block)) {
            close(connection.unavailableStatus(), new Metadata(), false);
            return;
        }
        timeout.ifPresent(this::startTimer);
        if (!singleRequest) {
            connection.flush();
        }
        scheduleCallbacks();
    }

    private void startTimer(long nanos) {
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
        // The words of Go's context, which etcd's clients print.
        return Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded");
    }

    private void onDeadline() {
        close(deadlineExceeded(), new Metadata(), false);
        connection.writer().flushAsync();
    }

    @Override
    public void request(int messages) {
        if (messages < 0) {
            throw new IllegalArgumentException("request(" + messages + "), at least 0");
        }
        if (messages > 0) {
            deframer.request(messages);
            flushWindowUpdate();
            scheduleCallbacks();
        }
    }

    /** Only if there is some: a request not yet whole must not be torn into two writes. */
    private void flushWindowUpdate() {
        if (windowUpdateQueued) {
            windowUpdateQueued = false;
            connection.writer().flushAsync();
        }
    }

    @Override
    public void sendMessage(Q message) {
        if (halfClosed) {
            throw new IllegalStateException("the call is half-closed");
        }
        byte[] framed =
                compressor == Codec.Identity.NONE || !compressMessages
                        ? GrpcMessageCodec.frame(method.getRequestMarshaller(), message)
                        : GrpcMessageCodec.frame(
                                method.getRequestMarshaller(), message, compressor);
        Integer max = options.getMaxOutboundMessageSize();
        int limit = max == null ? connection.settings().maxSendBytes() : max;
        int size = framed.length - GrpcMessageCodec.PREFIX_BYTES;
        if (size > limit) {
            // grpc-go's words: what etcd's clients print (GS-04).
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
        connection.writer().offer(outboundStream, null, framed, null);
        if (!singleRequest) {
            connection.flush();
        }
    }

    @Override
    public void halfClose() {
        if (halfClosed) {
            throw new IllegalStateException("the call is half-closed already");
        }
        halfClosed = true;
        connection.writer().endAfterMessages(outboundStream);
        connection.flush();
    }

    @Override
    public void cancel(String message, Throwable cause) {
        Status cancelled = Status.CANCELLED.withCause(cause);
        close(
                message == null ? cancelled : cancelled.withDescription(message),
                new Metadata(),
                false);
        // Not by this thread, which may be one that must not block.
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

    // ---- what the connection tells

    @Override
    public void onOpened(int id) {
        connection.onStreamOpened(this, id);
    }

    @Override
    public void onWritable() {
        synchronized (this) {
            ready = true;
        }
        // Not under the outbound's lock, which is held here.
        connection.executor().execute(this::scheduleCallbacks);
    }

    @Override
    public void onFinished() {
        // The request has left whole; the call ends with the response.
    }

    void onHeaders(ReceivedHeaders received, boolean endStream) {
        if (received.isTooLarge()) {
            abort(Status.INTERNAL.withDescription("response headers larger than allowed"));
            return;
        }
        if (received.isMalformedResponse()) {
            abort(Status.INTERNAL.withDescription("malformed response headers"));
            return;
        }
        if (received.status().startsWith("1") && !endStream) {
            return;
        }
        Metadata metadata;
        try {
            metadata = GrpcHeaders.toMetadata(received);
        } catch (IllegalArgumentException e) {
            abort(Status.INTERNAL.withDescription("malformed header: " + e.getMessage()));
            return;
        }
        if (endStream) {
            onTrailers(received, metadata);
        } else {
            onResponseHeaders(received, metadata);
        }
    }

    private void onResponseHeaders(ReceivedHeaders received, Metadata metadata) {
        if (!received.status().equals("200") || !received.hasGrpcContentType()) {
            abort(GrpcHeaders.fromHttpStatus(received.status(), received.first("content-type")));
            return;
        }
        String encoding = received.first(GrpcHeaders.ENCODING);
        if (!encoding.isEmpty() && !encoding.equals("identity")) {
            Decompressor found =
                    DecompressorRegistry.getDefaultInstance().lookupDecompressor(encoding);
            if (found == null) {
                abort(
                        Status.INTERNAL.withDescription(
                                "grpc: Decompressor is not installed for grpc-encoding \""
                                        + encoding
                                        + '"'));
                return;
            }
            decompressor = found;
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

    private void onTrailers(ReceivedHeaders received, Metadata metadata) {
        deframer.onEndStream();
        Status finalStatus;
        if (!received.first(GrpcHeaders.STATUS).isEmpty()) {
            finalStatus = GrpcHeaders.parseStatus(received);
        } else if (received.status().isEmpty() || received.status().equals("200")) {
            finalStatus = GrpcHeaders.parseStatus(received);
        } else {
            finalStatus =
                    GrpcHeaders.fromHttpStatus(received.status(), received.first("content-type"));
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
        Optional<Status> failure = deframer.onData(bytes, offset, length, flowControlledBytes);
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
                    case 7 -> NotProcessedException.status(description); // REFUSED_STREAM
                    case 8 -> Status.CANCELLED.withDescription(description);
                    case 11 -> Status.RESOURCE_EXHAUSTED.withDescription(description);
                    case 12 -> Status.PERMISSION_DENIED.withDescription(description);
                    default -> Status.INTERNAL.withDescription(description);
                };
        close(finalStatus, new Metadata(), true);
    }

    /** The call cannot go on; the server is told, if it is still there. */
    void abort(Status reason) {
        deframer.onEndStream();
        close(reason, new Metadata(), false);
    }

    /** The first reason counts. */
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
        }
        if (timer != null) {
            timer.cancel(false);
        }
        if (reason.getCode() == Status.Code.CANCELLED && !serverEnded) {
            deframer.discard();
        }
        connection.writer().release(outboundStream, !serverEnded, Http2ErrorCode.CANCEL);
        connection.onCallClosed(this);
        scheduleCallbacks();
    }

    // ---- the callbacks

    private void scheduleCallbacks() {
        synchronized (this) {
            if (running || peekEvent() == Event.IDLE) {
                return;
            }
            running = true;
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
            case READY -> ready = false;
            case CLOSE -> closeDelivered = true;
            case IDLE -> running = false;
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
        return ready ? Event.READY : Event.IDLE;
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
                    listener.onHeaders(metadata);
                }
                case READY -> listener.onReady();
                case MESSAGE -> {
                    Optional<MessageDeframer.Message> message = deframer.poll();
                    if (message.isPresent()) {
                        listener.onMessage(parse(message.get()));
                    }
                }
                case CLOSE -> {
                    deframer.discard();
                    listener.onClose(status, trailers);
                }
                case IDLE -> throw new AssertionError(event);
            }
        } catch (StatusException e) {
            fail(e.getStatus());
        } catch (RuntimeException | Error e) {
            if (event == Event.CLOSE) {
                LOG.log(
                        System.Logger.Level.ERROR,
                        () -> "listener of " + method.getFullMethodName() + " failed at its end",
                        e);
            } else {
                fail(
                        Status.CANCELLED
                                .withDescription("the listener or the parser failed: " + e)
                                .withCause(e));
            }
        }
    }

    /** What came after it is not looked at. */
    private void fail(Status reason) {
        synchronized (this) {
            if (status != null) {
                // The server's end does not hide that its messages could not be read.
                status = reason;
                closedByServer = false;
            }
        }
        deframer.discard();
        close(reason, new Metadata(), false);
        connection.writer().flushAsync();
    }

    private S parse(MessageDeframer.Message message) throws StatusException {
        if (message.compressed() && decompressor == Codec.Identity.NONE) {
            throw Status.INTERNAL
                    .withDescription("grpc: compressed flag set with identity or empty encoding")
                    .asException();
        }
        return GrpcMessageCodec.parse(
                method.getResponseMarshaller(), message, decompressor, maxMessageBytes);
    }
}
