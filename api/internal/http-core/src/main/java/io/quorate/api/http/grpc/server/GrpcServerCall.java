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

import java.util.Optional;

/**
 * One call: an {@code io.grpc.ServerCall} on an HTTP/2 stream.
 *
 * <p>Listener callbacks run one after another in {@link #run}, on a thread of the server's executor
 * that lives only while there is something to tell; an idle stream has none. What happened is noted
 * under the monitor by the thread that learns it (reader, timer, writer, handler) and told in this
 * order:
 *
 * <pre>
 *   start -> ready | message | halfClose -> ... -> complete     all was sent
 *                                               -> cancel       reset, disconnect, deadline, failure
 * </pre>
 *
 * A call whose client sends one message is started when that message and the end of the request
 * have come, so its handler runs in one go.
 *
 * <p>Lock order: {@link Http2Writer}'s lock, then this monitor; nothing is called with the monitor
 * held.
 */
final class GrpcServerCall<Q, S> extends ServerCall<Q, S>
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
    private final ServerMethodDefinition<Q, S> definition;
    private final MethodDescriptor<Q, S> method;
    private final ReceivedHeaders headers;
    private final Context.CancellableContext context;
    private final OutboundStream outboundStream;
    private final MessageDeframer deframer;

    // Touched by run() only.
    private ServerCall.Listener<Q> listener = new NoopListener<>();
    private Decompressor decompressor = Codec.Identity.NONE;

    // Touched by the handler's side only, which io.grpc requires to be one thread at a time.
    private byte[] responseHeaders;
    private boolean responseHeadersSent;
    private byte[] pendingResponse;
    private Compressor compressor = Codec.Identity.NONE;
    private boolean compressMessages = true;

    // Guarded by the monitor.
    private boolean running;
    private boolean started;
    private boolean startable;
    private boolean ready;
    private boolean halfClosed;
    private boolean closed;
    // Closed on the handler's behalf. Its other threads cannot know that, and may still respond.
    private boolean aborted;
    private boolean finished;
    private boolean cancelled;
    private boolean terminated;
    private Status failure = Status.OK;

    GrpcServerCall(
            GrpcServerConnection connection,
            int id,
            ServerMethodDefinition<Q, S> definition,
            ReceivedHeaders headers,
            Context.CancellableContext context) {
        this.connection = connection;
        this.definition = definition;
        this.method = definition.getMethodDescriptor();
        this.headers = headers;
        this.context = context;
        this.outboundStream = connection.writer().newServerStream(id, this);
        boolean singleRequest = method.getType().clientSendsOneMessage();
        this.deframer = connection.newDeframer(id, singleRequest ? 1 : 0);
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

    // ---- what the connection tells

    /** The stream is known to the connection: a streaming call starts. */
    void onRegistered() {
        scheduleCallbacks();
    }

    @Override
    public void onData(
            byte[] bytes, int offset, int length, int flowControlledBytes, boolean endStream)
            throws Http2ConnectionException {
        Optional<Status> error = deframer.onData(bytes, offset, length, flowControlledBytes);
        if (error.isPresent()) {
            fail(error.get());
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
            if (finished || cancelled) {
                return;
            }
            cancelled = true;
            startable = true;
        }
        // Before the listener hears of it: a handler that blocks looks at its Context.
        context.cancel(Status.CANCELLED.asRuntimeException());
        scheduleCallbacks();
    }

    /** The deadline of grpc-timeout has passed: the client is told, the handler is cancelled. */
    void onDeadline() {
        synchronized (this) {
            if (finished || cancelled) {
                return;
            }
        }
        Status status = Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded");
        Metadata emptyMetadata = new Metadata();
        boolean reset =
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
        // Otherwise the stream counts as open until its trailers have been sent.
        if (reset) connection.onStreamClosed(outboundStream.id);
        scheduleCallbacks();
        connection.writer().flushAsync();
    }

    @Override
    public void onWritable() {
        synchronized (this) {
            ready = true;
        }
        scheduleCallbacks();
    }

    @Override
    public void onFinished() {
        synchronized (this) {
            finished = true;
        }
        connection.onStreamClosed(outboundStream.id);
        scheduleCallbacks();
    }

    /** True for a call that has not begun and is not to be ended: it can wait for better times. */
    private synchronized boolean isDeferrable() {
        return !started && !cancelled && failure.isOk();
    }

    private void scheduleCallbacks() {
        synchronized (this) {
            if (running || peekEvent() == Event.IDLE) {
                return;
            }
            running = true;
        }
        connection.dispatch(this, isDeferrable());
    }

    // ---- the callbacks

    @Override
    public void run() {
        Context previous = context.attach();
        try {
            for (Event event = takeEvent(); event != Event.IDLE; event = takeEvent()) {
                dispatch(event);
            }
        } finally {
            context.detach(previous);
            connection.writer().taskFinished();
        }
        connection.writer().flush();
    }

    private synchronized Event takeEvent() {
        Event event = peekEvent();
        switch (event) {
            case START -> started = true;
            case FAIL, CANCEL, COMPLETE -> terminated = true;
            case READY -> ready = false;
            case HALF_CLOSE -> halfClosed = true;
            case MESSAGE -> {}
            case IDLE -> running = false;
        }
        return event;
    }

    private Event peekEvent() {
        if (terminated || !startable) {
            return Event.IDLE;
        }
        if (cancelled) {
            return Event.CANCEL;
        }
        if (closed) {
            return finished ? Event.COMPLETE : Event.IDLE;
        }
        if (!failure.isOk()) {
            return Event.FAIL;
        }
        if (!started) {
            return Event.START;
        }
        if (ready) {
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
                        listener.onMessage(parse(message.get()));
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
        String encoding = headers.first(GrpcHeaders.ENCODING);
        if (!encoding.isEmpty() && !encoding.equals("identity")) {
            decompressor = connection.server().decompressors().lookupDecompressor(encoding);
            if (decompressor == null) {
                decompressor = Codec.Identity.NONE;
                throw Status.UNIMPLEMENTED
                        .withDescription(
                                "grpc: Decompressor is not installed for grpc-encoding \""
                                        + encoding
                                        + '"')
                        .asException();
            }
        }
        deframer.resetDemand();
        listener = definition.getServerCallHandler().startCall(this, metadata);
        // io.grpc: onReady follows the start when there is room, so that a handler may begin to
        // send.
        synchronized (this) {
            ready = !method.getType().serverSendsOneMessage();
        }
    }

    private Q parse(MessageDeframer.Message message) throws StatusException {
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

    /** A handler that throws gives up its right to answer; what it answered before stays. */
    private void closeAfterException(Status status, Metadata trailers) {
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
            throw new IllegalArgumentException("request(" + messages + "), at least 1");
        }
        deframer.request(messages);
        scheduleCallbacks();
    }

    @Override
    public void sendHeaders(Metadata metadata) {
        if (responseHeaders != null || responseHeadersSent) {
            throw new IllegalStateException("headers have been sent already");
        }
        responseHeaders = GrpcHeaders.responseHeaders(metadata, compressor.getMessageEncoding());
        if (!method.getType().serverSendsOneMessage()) {
            sendResponseHeaders();
        }
    }

    private void sendResponseHeaders() {
        byte[] block = responseHeaders;
        responseHeaders = null;
        responseHeadersSent = true;
        connection.writer().send(outboundStream, block, null, null);
    }

    /**
     * {@inheritDoc}
     *
     * <p>Of a method that answers once the message leaves with the status, in one write. Otherwise
     * blocks while the call's queue is above its limit: see {@link GrpcServerSettings}.
     */
    @Override
    public void sendMessage(S message) {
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
        boolean identity = compressor == Codec.Identity.NONE || !compressMessages;
        byte[] framed =
                identity
                        ? GrpcMessageCodec.frame(method.getResponseMarshaller(), message)
                        : GrpcMessageCodec.frame(
                                method.getResponseMarshaller(), message, compressor);
        if (method.getType().serverSendsOneMessage() && pendingResponse == null) {
            pendingResponse = framed;
        } else {
            SendBatch.send(connection.writer(), outboundStream, null, framed, null);
        }
    }

    @Override
    public void close(Status status, Metadata trailers) {
        synchronized (this) {
            if (closed) {
                if (aborted) return;
                throw new IllegalStateException("the call is closed already");
            }
            closed = true;
            if (cancelled) {
                return;
            }
        }
        deframer.discard();
        if (method.getType().serverSendsOneMessage() && status.isOk() && pendingResponse == null) {
            // A client would wait for the message; io.grpc calls this an INTERNAL error.
            sendTrailers(
                    Status.INTERNAL.withDescription("Completed without a response"),
                    new Metadata());
            return;
        }
        sendTrailers(status, trailers);
    }

    /** Sends what was held back, and the trailers. */
    private void sendTrailers(Status status, Metadata trailers) {
        byte[] message = status.isOk() ? pendingResponse : null;
        pendingResponse = null;
        boolean withHeaders = responseHeadersSent || message != null;
        byte[] headerBlock = message == null ? null : responseHeaders;
        if (!withHeaders && responseHeaders != null) {
            // Metadata the handler has set must arrive even when the call fails.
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

    /**
     * Compresses the answers, if the client says that it can read the encoding; without effect if
     * it does not.
     */
    @Override
    public void setCompression(String name) {
        if (responseHeaders != null || responseHeadersSent) {
            throw new IllegalStateException("headers have been sent already");
        }
        Compressor requested = connection.server().compressors().lookupCompressor(name);
        if (requested == null) {
            throw new IllegalArgumentException("no compressor named " + name);
        }
        if (clientAcceptsEncoding(name)) {
            compressor = requested;
        }
    }

    private boolean clientAcceptsEncoding(String encoding) {
        for (String accepted : headers.first(GrpcHeaders.ACCEPT_ENCODING).split(",")) {
            if (accepted.strip().equals(encoding)) {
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
    public MethodDescriptor<Q, S> getMethodDescriptor() {
        return method;
    }
}
