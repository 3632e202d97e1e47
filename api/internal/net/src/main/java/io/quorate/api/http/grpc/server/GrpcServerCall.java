package io.quorate.api.http.grpc.server;

import io.grpc.Attributes;
import io.grpc.Codec;
import io.grpc.Compressor;
import io.grpc.Context;
import io.grpc.Decompressor;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.quorate.api.common.FairYield;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberScope;
import io.quorate.api.http.grpc.GrpcHeaders;
import io.quorate.api.http.grpc.GrpcMessageCodec;
import io.quorate.api.http.grpc.MessageDeframer;
import io.quorate.api.http.hpack.ReceivedHeaders;
import io.quorate.api.http.http2.Http2Writer;
import io.quorate.api.http.http2.OutboundStream;
import io.quorate.api.http.http2.SendBatch;
import io.quorate.api.http.http2.frame.Http2ConnectionException;
import io.quorate.api.http.memory.RequestMemory;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.http.memory.StallDetector;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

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
    private static final System.Logger LOG = LogFields.logger("io.quorate.api.http");

    /** The size above which a response of known length is sent in chunks. */
    private static final int MAX_UNCHUNKED_BYTES = 64 << 10;

    /** A request is held as received, as a parsed message, and as the command made from it. */
    private static final int REQUEST_COPIES = 3;

    /** What the reservation for a large message includes for the objects of its fields. */
    private static final int FIELD_ALLOWANCE_BYTES = 4 << 10;

    /** The number of stall checks for which a large message may wait for its reservation. */
    private static final long MAX_WAITING_CHECKS =
            ServerMemory.MAX_WAIT.dividedBy(StallDetector.CHECK_INTERVAL);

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

    /** Has no stack trace, because clients routinely end their streams by cancelling them. */
    private static final class CallCancelledException extends StatusRuntimeException {
        private static final long serialVersionUID = 1;

        CallCancelledException() {
            super(Status.CANCELLED);
        }

        @Override
        public synchronized Throwable fillInStackTrace() {
            return this;
        }
    }

    private final GrpcServerConnection connection;
    private final ServerMethodDefinition<ReqT, RespT> definition;
    private final MethodDescriptor<ReqT, RespT> method;
    private final ReceivedHeaders headers;
    private final Context.CancellableContext context;
    private final OutboundStream outboundStream;
    private final MessageDeframer deframer;
    private final RequestMemory memory;

    /** Whether the reservation belongs to a delivered message, so that the next one must wait. */
    private volatile boolean reservationInUse;

    /** The size of a message that has left the deframer, and may wait for its decompression. */
    private volatile int compressedBytes;

    private final AtomicLong receivedBytes = new AtomicLong();

    // Confined to checkInputStalled().
    private final StallDetector inputStall = new StallDetector();
    private int waitingChecks;

    // Confined to run().
    private ServerCall.Listener<ReqT> listener = new NoopListener<>();
    private Decompressor decompressor = Codec.Identity.NONE;

    // Confined to the handler, which the ServerCall contract limits to one thread at a time.
    private byte @Nullable [] responseHeaders;
    private boolean responseHeadersSent;
    private byte @Nullable [] pendingResponse;
    private boolean messageSent;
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

    /** Also read without the lock, by threads that must not wait for a write. */
    private volatile boolean cancelled;

    private boolean finalEventDelivered;
    private Status failure = Status.OK;

    GrpcServerCall(
            GrpcServerConnection connection,
            int streamId,
            ServerMethodDefinition<ReqT, RespT> definition,
            ReceivedHeaders headers,
            Context.CancellableContext context,
            RequestMemory memory) {
        this.memory = memory;
        this.connection = connection;
        this.definition = definition;
        this.method = definition.getMethodDescriptor();
        this.headers = headers;
        this.context = context;
        this.outboundStream = connection.writer().newServerStream(streamId, this);
        boolean singleRequest = method.getType().clientSendsOneMessage();
        this.deframer = connection.newDeframer(streamId, singleRequest ? 1 : 0, this::tryReserve);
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

    @Override
    public RequestMemory memory() {
        return memory;
    }

    private boolean tryReserve(int messageBytes) {
        return !reservationInUse
                && memory.reserveAsync(
                        (long) REQUEST_COPIES * messageBytes + FIELD_ALLOWANCE_BYTES,
                        deframer::resume,
                        connection.server().executor());
    }

    /** Charges the undelivered input, and returns false if it does not fit. */
    private boolean chargeInput() {
        // Holds the deframer's monitor, so that an outdated size cannot overwrite a newer one.
        synchronized (deframer) {
            return memory.setInputBytes(deframer.retainedBytes() + compressedBytes);
        }
    }

    private void discardInput() {
        deframer.discard();
        memory.cancel();
        chargeInput();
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
        receivedBytes.addAndGet(length);
        if (failureStatus.isPresent()) {
            fail(failureStatus.get());
        } else if (!chargeInput()) {
            fail(GrpcServerConnection.OVERLOADED);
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
        discardInput();
        scheduleCallbacks();
    }

    @Override
    public void checkInputStalled() {
        boolean waitingForMemory = memory.isWaiting();
        waitingChecks = waitingForMemory ? waitingChecks + 1 : 0;
        boolean incomplete;
        synchronized (this) {
            incomplete = !startable;
        }
        incomplete |= deframer.hasPartialMessage();
        long heldBytes =
                incomplete && !waitingForMemory && !reservationInUse && deframer.isWindowOpen()
                        ? Math.max(1, memory.reservedBytes())
                        : 0;
        ServerMemory serverMemory = connection.settings().memory();
        if (inputStall.check(heldBytes, receivedBytes.get(), serverMemory.isContended())
                || waitingChecks > MAX_WAITING_CHECKS) {
            serverMemory.requests().recordRejection();
            fail(GrpcServerConnection.OVERLOADED);
        }
    }

    @Override
    public void cancel() {
        connection.writer().discard(outboundStream);
        discardInput();
        synchronized (this) {
            if (responseSent || cancelled) {
                return;
            }
            cancelled = true;
            startable = true;
        }
        // Cancels the Context first, because a blocked handler cannot receive the callback.
        context.cancel(new CallCancelledException());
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
                                GrpcHeaders.trailers(
                                        headers.firstValue("content-type"),
                                        status,
                                        emptyMetadata,
                                        false),
                                GrpcHeaders.trailers(
                                        headers.firstValue("content-type"),
                                        status,
                                        emptyMetadata,
                                        true));
        synchronized (this) {
            cancelled = true;
            startable = true;
        }
        discardInput();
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
        // Request streams, such as lease renewals, produce no large response when they start.
        return !started && !cancelled && failure.isOk() && method.getType().clientSendsOneMessage();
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
        var fairYield = new FairYield();
        try {
            for (Event event = takeEvent(); event != Event.IDLE; event = takeEvent()) {
                dispatch(event);
                if (event == Event.MESSAGE && deframer.hasMessage()) fairYield.yieldIfDue();
                if (event == Event.FAIL || event == Event.CANCEL || event == Event.COMPLETE) {
                    memory.release();
                }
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
                    context.cancel(new CallCancelledException());
                    listener.onCancel();
                }
                case COMPLETE -> {
                    discardInput();
                    listener.onComplete();
                    context.cancel(null);
                }
                case READY -> listener.onReady();
                case MESSAGE -> deliverMessage();
                case HALF_CLOSE -> listener.onHalfClose();
                case IDLE -> throw new AssertionError(event);
            }
        } catch (StatusException e) {
            closeAfterException(e.getStatus(), e.getTrailers());
        } catch (StatusRuntimeException e) {
            closeAfterException(e.getStatus(), e.getTrailers());
        } catch (RuntimeException | Error e) {
            MemberScope.current().failIfFatal(e);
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

    /**
     * Delivers the next message. A single request keeps its reservation until the call ends, and a
     * message of a request stream until the handler has returned.
     */
    private void deliverMessage() throws StatusException {
        reservationInUse = true;
        memory.markComplete();
        ReqT request = takeRequest();
        if (method.getType().clientSendsOneMessage()) {
            if (!memory.retain()) throw GrpcServerConnection.OVERLOADED.asException();
            if (request != null) listener.onMessage(request);
            return;
        }
        if (request != null) listener.onMessage(request);
        memory.reserve(0);
        reservationInUse = false;
        deframer.resume();
    }

    /** Reserves memory for the next message and parses it. Returns null if it was discarded. */
    private @Nullable ReqT takeRequest() throws StatusException {
        MessageDeframer.Message message = deframer.poll().orElse(null);
        if (message == null) return null;
        chargeInput();
        byte[] bytes = message.compressed() ? decompress(message.bytes()) : message.bytes();
        ServerMemory serverMemory = connection.settings().memory();
        long parsedBytes = serverMemory.classifier().parsedBytes(method, bytes);
        return reserveAndParse(method, bytes, parsedBytes, memory, serverMemory);
    }

    /** Parses a request, after waiting for the memory of all its copies. */
    static <T> T reserveAndParse(
            MethodDescriptor<T, ?> method,
            byte[] bytes,
            long parsedBytes,
            RequestMemory memory,
            ServerMemory serverMemory)
            throws StatusException {
        if (parsedBytes - bytes.length > serverMemory.requests().capacityBytes()) {
            serverMemory.requests().recordRejection();
            throw Status.RESOURCE_EXHAUSTED
                    .withDescription(
                            "grpc: received message has too many fields for the server's memory"
                                    + " limit; split the request")
                    .asException();
        }
        reserve(memory, parsedBytes + (REQUEST_COPIES - 1L) * bytes.length, bytes.length);
        return GrpcMessageCodec.parse(method.getRequestMarshaller(), bytes);
    }

    private byte[] decompress(byte[] compressed) throws StatusException {
        if (decompressor == Codec.Identity.NONE) {
            throw Status.INTERNAL
                    .withDescription("grpc: compressed flag set with identity or empty encoding")
                    .asException();
        }
        int length;
        compressedBytes = compressed.length;
        try {
            if (!chargeInput()) throw GrpcServerConnection.OVERLOADED.asException();
            int maxBytes = connection.settings().maxMessageBytes();
            length = GrpcMessageCodec.decompressedLength(compressed, decompressor, maxBytes);
        } finally {
            compressedBytes = 0;
            chargeInput();
        }
        reserve(memory, (long) REQUEST_COPIES * length + FIELD_ALLOWANCE_BYTES, compressed.length);
        return GrpcMessageCodec.decompress(compressed, decompressor, length);
    }

    private static void reserve(RequestMemory memory, long bytes, long heldBytes)
            throws StatusException {
        if (!memory.reserve(bytes, heldBytes)) throw GrpcServerConnection.OVERLOADED.asException();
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
        discardInput();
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
        responseHeaders =
                GrpcHeaders.responseHeaders(
                        headers.firstValue("content-type"),
                        metadata,
                        compressor.getMessageEncoding());
        if (!method.getType().serverSendsOneMessage()) {
            sendResponseHeaders();
        }
    }

    private void sendResponseHeaders() {
        byte[] headerBlock = responseHeaders;
        responseHeaders = null;
        responseHeadersSent = true;
        SendBatch.send(connection.writer(), outboundStream, headerBlock, null, null);
    }

    /**
     * {@inheritDoc}
     *
     * <p>If the method has a single response, the message is held back and sent in one write with
     * the status. Otherwise this method blocks while the call's queue exceeds {@link
     * GrpcServerSettings#streamQueueBytes}.
     *
     * <p>A message whose stream is {@link KnownLength} and longer than 64 KiB is never held in
     * full. It is read in chunks as the client accepts them, and sent uncompressed, because the
     * length prefix precedes it. This method blocks until the last chunk is queued.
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
        byte[] framedMessage;
        try (InputStream in = method.getResponseMarshaller().stream(message)) {
            if (in instanceof KnownLength && in.available() > MAX_UNCHUNKED_BYTES) {
                sendInChunks(in);
                return;
            }
            framedMessage = frameIfMemoryPermits(in);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        if (framedMessage == null) {
            connection.abandonForOverload(this);
        } else if (method.getType().serverSendsOneMessage() && !messageSent) {
            pendingResponse = framedMessage;
        } else {
            SendBatch.send(connection.writer(), outboundStream, null, framedMessage, null);
            memory.setOutputBytes(0);
        }
        messageSent = true;
    }

    /**
     * Serializes and charges a message, or returns null if the server has no memory for it. A
     * message that is produced on demand waits for memory. A {@link Drainable} one is assumed to be
     * in memory already, so waiting would only keep it there uncharged. Essential responses are
     * few, and wait too.
     */
    private byte @Nullable [] frameIfMemoryPermits(InputStream in) throws IOException {
        Http2Writer writer = connection.writer();
        Compressor messageCompressor = compressMessages ? compressor : Codec.Identity.NONE;
        if (in instanceof KnownLength && !(in instanceof Drainable)) {
            int length = in.available();
            if (!writer.awaitMemoryFor(outboundStream, length)) return null;
            // Before reading, which may block.
            memory.setOutputBytes(length);
            return GrpcMessageCodec.frame(in, messageCompressor);
        }
        byte[] framedMessage = GrpcMessageCodec.frame(in, messageCompressor);
        if (!writer.hasMemoryFor(outboundStream, framedMessage.length)
                && !(connection.settings().memory().classifier().hasEssentialResponses(method)
                        && writer.awaitReserveFor(outboundStream, framedMessage.length))) {
            return null;
        }
        // The handler still holds the original.
        memory.setOutputBytes(2L * framedMessage.length);
        return framedMessage;
    }

    /**
     * Sends a large message. A failure before the first chunk is thrown. Afterwards it resets the
     * stream, because a status cannot follow a truncated message.
     */
    private void sendInChunks(InputStream in) throws IOException {
        ChunkedMessageSender sender =
                new ChunkedMessageSender(
                        connection.writer(), outboundStream, connection.settings().memory());
        boolean complete = false;
        try {
            complete = sender.send(responseHeaders, in);
        } catch (IOException | RuntimeException e) {
            if (!sender.hasStarted()) throw e;
            LOG.log(
                    e instanceof StatusRuntimeException
                            ? System.Logger.Level.DEBUG
                            : System.Logger.Level.ERROR,
                    () -> "failed to complete a response of " + method.getFullMethodName(),
                    e);
        }
        responseHeaders = null;
        responseHeadersSent = true;
        messageSent = true;
        if (!complete) connection.abandon(this);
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
        discardInput();
        if (status.getCause() instanceof ClientEvictedException) {
            connection.server().evict(connection);
        }
        if (method.getType().serverSendsOneMessage() && status.isOk() && !messageSent) {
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
                GrpcHeaders.trailers(
                        headers.firstValue("content-type"), status, trailers, withHeaders));
        memory.setOutputBytes(0);
    }

    @Override
    public boolean isReady() {
        return connection.writer().isReady(outboundStream);
    }

    @Override
    public boolean isCancelled() {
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
