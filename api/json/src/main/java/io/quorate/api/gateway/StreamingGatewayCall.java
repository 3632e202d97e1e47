package io.quorate.api.gateway;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusException;
import io.quorate.api.common.FairYield;
import io.quorate.api.common.MemberScope;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.json.JsonException;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.concurrent.Executor;

/**
 * A streaming call whose responses are sent as newline-delimited JSON. The call is full duplex:
 * each JSON value in the request body is one request message, delivered as soon as its last byte
 * arrives.
 *
 * <p>As in etcd, each response is one chunk, whatever its size, because clients such as etcd3gw
 * parse each chunk. The newline is a separate chunk if both do not fit in the buffer of Go's HTTP
 * server.
 *
 * <p>The service's callbacks run serially, on an executor thread that exists only while events are
 * pending. The thread that observes an event records it, and events are delivered in this order:
 *
 * <pre>
 *   start -> ready | message | halfClose -> ... -> complete   closed by the service
 *                                               -> cancel     disconnect or invalid request
 * </pre>
 */
final class StreamingGatewayCall<ReqT, RespT> extends ServerCall<ReqT, RespT>
        implements GatewayCall, RequestStreamReader.Sink<ReqT> {
    /** The heap that a queued request occupies at least, even if it has no fields. */
    private static final int MIN_REQUEST_BYTES = 32;

    private static final Duration MAX_MEMORY_WAIT = Duration.ofSeconds(30);

    private static final byte[] RESULT_PREFIX = "{\"result\":".getBytes(StandardCharsets.UTF_8);
    private static final byte[] RESULT_SUFFIX = {'}'};
    private static final byte[] NEWLINE = {'\n'};

    private enum Event {
        START,
        READY,
        MESSAGE,
        HALF_CLOSE,
        COMPLETE,
        CANCEL,
        IDLE
    }

    private record PendingRequest<ReqT>(ReqT message, long bytes) {}

    private final GatewayMethod<ReqT, RespT> gatewayMethod;
    private final HttpRequest request;
    private final HttpResponseWriter responseWriter;
    private final Executor executor;
    private final Context.CancellableContext context;

    /** Runs after the last callback, because the service may hold a request until then. */
    private final Runnable releaseRequestMemory;

    /** Confined to the thread that delivers the request body. */
    private final RequestStreamReader<ReqT> reader;

    // Confined to the callback thread.
    private ServerCall.Listener<ReqT> listener = new NoopListener<>();

    /** Serializes writes, because both the service and a cancelling thread may write. */
    private final Object sendLock = new Object();

    /** Guarded by {@link #sendLock}. */
    private boolean headSent;

    /** Whether only a part of a line has been written. Guarded by {@link #sendLock}. */
    private boolean inLine;

    // Guarded by this.
    private final ArrayDeque<PendingRequest<ReqT>> pendingRequests = new ArrayDeque<>(2);
    private long pendingBytes;
    private int requestCount;
    private int demand;
    private boolean callbacksRunning;
    private boolean started;
    private boolean readyPending;
    private boolean requestEnded;
    private boolean halfClosed;
    private boolean closed;
    // Set if the gateway closed the call because the handler threw an exception. The handler's
    // other threads cannot know this, so a later close() is ignored instead of throwing.
    private boolean aborted;

    /** Also read without the lock, by threads that must not wait for a write. */
    private volatile boolean cancelled;

    private boolean finalEventDelivered;

    StreamingGatewayCall(
            GatewayMethod<ReqT, RespT> gatewayMethod,
            HttpRequest request,
            HttpResponseWriter responseWriter,
            Context.CancellableContext context,
            Executor executor) {
        this.gatewayMethod = gatewayMethod;
        this.request = request;
        this.responseWriter = responseWriter;
        this.context = context;
        this.executor = executor;
        this.releaseRequestMemory = responseWriter.keepRequestMemory(() -> {});
        this.reader = new RequestStreamReader<>(gatewayMethod, responseWriter, this);
    }

    /** Starts the call on the service without waiting for the first request. */
    StreamingGatewayCall<ReqT, RespT> start() {
        scheduleCallbacks();
        return this;
    }

    // ---- HTTP request events

    @Override
    public void onBody(byte[] bytes, int offset, int length) {
        try {
            reader.read(bytes, offset, length);
        } catch (JsonException | StatusException e) {
            rejectRequest(e);
        }
    }

    @Override
    public void onRequestEnd() {
        try {
            reader.readEnd();
        } catch (JsonException | StatusException e) {
            rejectRequest(e);
        }

        if (gatewayMethod.type().clientSendsOneMessage() && acceptsRequests()) {
            enqueue(gatewayMethod.emptyRequest(), 0);
        }
        synchronized (this) {
            requestEnded = true;
        }
        scheduleCallbacks();
    }

    /**
     * Returns false once the call has ended, or after the first request of a method that takes only
     * one.
     */
    @Override
    public synchronized boolean acceptsRequests() {
        boolean singleRequestReceived =
                requestCount > 0 && gatewayMethod.type().clientSendsOneMessage();
        return !singleRequestReceived && !closed && !cancelled;
    }

    /**
     * Rejects a request: like a unary call if the method takes one request, otherwise with a final
     * error line.
     */
    private void rejectRequest(Exception cause) {
        reader.discard();
        Status status =
                cause instanceof StatusException e
                        ? e.getStatus()
                        : Status.INVALID_ARGUMENT.withDescription(cause.getMessage());
        if (gatewayMethod.type().clientSendsOneMessage()) {
            if (tryCancel(status)) GatewayResponses.sendError(responseWriter, status);
        } else if (status.equals(GatewayMethod.OVERLOADED)) {
            cancel(status);
        } else {
            cancel(status.withDescription("Failed to decode request: " + status.getDescription()));
        }
    }

    /** Blocks while the queue is full, which applies backpressure to the client. */
    @Override
    public void enqueue(ReqT message, long parsedBytes) {
        synchronized (this) {
            var pending = new PendingRequest<>(message, Math.max(MIN_REQUEST_BYTES, parsedBytes));
            pendingRequests.add(pending);
            pendingBytes += pending.bytes;
            requestCount++;
        }
        scheduleCallbacks();
        awaitQueueSpace();
    }

    private synchronized void awaitQueueSpace() {
        // The service may still hold a request after the call has been cancelled.
        while (pendingBytes > RequestStreamReader.FREE_BYTES && !finalEventDelivered) {
            try {
                wait();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }

    @Override
    public void onWritable() {
        synchronized (this) {
            readyPending = true;
        }
        scheduleCallbacks();
    }

    @Override
    public void onCancel() {
        cancel(Status.CANCELLED);
    }

    @Override
    public void cancel(Status reason) {
        if (tryCancel(reason) && reason.getCode() != Status.Code.CANCELLED) {
            finishResponse(reason);
        }
    }

    /** Cancels the call and notifies the service. Returns false if the call had already ended. */
    private boolean tryCancel(Status reason) {
        synchronized (this) {
            if (closed || cancelled) {
                return false;
            }
            cancelled = true;
            notifyAll();
        }
        // Cancels the Context first, because a blocked handler cannot receive the callback.
        context.cancel(reason.asRuntimeException());
        scheduleCallbacks();
        return true;
    }

    // ---- Listener callbacks

    private void scheduleCallbacks() {
        synchronized (this) {
            if (callbacksRunning || peekEvent() == Event.IDLE) {
                return;
            }
            callbacksRunning = true;
        }
        executor.execute(context.wrap(this::runCallbacks));
    }

    private void runCallbacks() {
        var fairYield = new FairYield();
        for (Event event = takeEvent(); event != Event.IDLE; event = takeEvent()) {
            try {
                dispatch(event);
            } catch (RuntimeException | Error failure) {
                MemberScope.current().failIfFatal(failure);
                closeAfterException(HandlerErrors.toStatus(gatewayMethod, failure));
            }
            if (event == Event.COMPLETE || event == Event.CANCEL) releaseRequestMemory.run();
            if (event == Event.MESSAGE && hasPendingRequests()) fairYield.yieldIfDue();
        }
    }

    private synchronized boolean hasPendingRequests() {
        return !pendingRequests.isEmpty();
    }

    private synchronized Event takeEvent() {
        Event event = peekEvent();
        switch (event) {
            case START -> started = true;
            case READY -> readyPending = false;
            case HALF_CLOSE -> halfClosed = true;
            case COMPLETE, CANCEL -> {
                finalEventDelivered = true;
                pendingRequests.clear();
                notifyAll();
            }
            case MESSAGE -> demand--;
            case IDLE -> callbacksRunning = false;
        }
        return event;
    }

    private Event peekEvent() {
        if (finalEventDelivered) {
            return Event.IDLE;
        }
        if (!started) {
            return Event.START;
        }
        if (cancelled) {
            return Event.CANCEL;
        }
        if (closed) {
            return Event.COMPLETE;
        }
        if (readyPending) {
            return Event.READY;
        }
        if (!pendingRequests.isEmpty()) {
            return demand > 0 ? Event.MESSAGE : Event.IDLE;
        }
        return requestEnded && !halfClosed ? Event.HALF_CLOSE : Event.IDLE;
    }

    private void dispatch(Event event) {
        switch (event) {
            case START -> {
                listener =
                        gatewayMethod
                                .definition()
                                .getServerCallHandler()
                                .startCall(this, GatewayMetadata.fromRequest(request));
                // As in grpc-java, onReady follows the start so that the service can begin sending.
                synchronized (this) {
                    readyPending = true;
                }
            }
            case READY -> listener.onReady();
            case MESSAGE -> deliverRequest();
            case HALF_CLOSE -> listener.onHalfClose();
            case COMPLETE -> {
                listener.onComplete();
                context.cancel(null);
            }
            case CANCEL -> listener.onCancel();
            case IDLE -> throw new AssertionError(event);
        }
    }

    /** A request counts as queued, and keeps its reservation, until the service has handled it. */
    private void deliverRequest() {
        PendingRequest<ReqT> pending;
        synchronized (this) {
            pending = pendingRequests.remove();
        }
        try {
            listener.onMessage(pending.message);
        } finally {
            synchronized (this) {
                pendingBytes -= pending.bytes;
                notifyAll();
            }
        }
    }

    private void closeAfterException(Status status) {
        synchronized (this) {
            if (isTerminated()) return;
            aborted = true;
        }
        close(status, new Metadata());
    }

    private synchronized boolean isTerminated() {
        return closed || cancelled;
    }

    // ---- io.grpc.ServerCall

    @Override
    public void request(int messageCount) {
        synchronized (this) {
            demand = (int) Math.min(Integer.MAX_VALUE, (long) demand + messageCount);
        }
        scheduleCallbacks();
    }

    @Override
    public void sendHeaders(Metadata headers) {
        // The head is sent with the first response, because an earlier failure changes the HTTP
        // status.
    }

    /** Consumes the message before it returns, blocking while the client applies backpressure. */
    @Override
    public void sendMessage(RespT message) {
        try (SerializedResponse response = gatewayMethod.serialize(message)) {
            if (isTerminated()) return;
            if (response.isLarge()) {
                stream(response);
            } else {
                byte[] json = response.toJson(RESULT_PREFIX, RESULT_SUFFIX);
                write(() -> writeLine(json));
            }
        } catch (RuntimeException e) {
            cancel(HandlerErrors.toStatus(gatewayMethod, e));
        }
    }

    /**
     * The buffers come from the requests pool, because the message may wait for the responses pool.
     */
    private void stream(SerializedResponse response) {
        MemoryPool pool = gatewayMethod.requests();
        if (!pool.acquire(SerializedResponse.STREAM_BUFFER_BYTES, MAX_MEMORY_WAIT)) {
            pool.recordRejection();
            throw GatewayMethod.OVERLOADED.asRuntimeException();
        }
        try {
            long length = response.measureJson(RESULT_PREFIX, RESULT_SUFFIX, this::requireOpen);
            write(() -> {
                inLine = true;
                responseWriter.beginChunk(length);
            });
            byte[] last =
                    response.streamJson(
                            RESULT_PREFIX,
                            RESULT_SUFFIX,
                            part -> write(() -> responseWriter.write(part)));
            write(() -> {
                responseWriter.write(last);
                responseWriter.write(NEWLINE);
                inLine = false;
            });
        } finally {
            pool.release(SerializedResponse.STREAM_BUFFER_BYTES);
        }
    }

    private void requireOpen() {
        if (isTerminated()) throw Status.CANCELLED.asRuntimeException();
    }

    /** Runs an action that writes to the body of a successful response. */
    private void write(Runnable action) {
        synchronized (sendLock) {
            requireOpen();
            if (!headSent) {
                headSent = true;
                responseWriter.begin(GatewayResponses.OK_HEAD);
            }
            action.run();
        }
    }

    private void writeLine(byte[] json) {
        if (json.length < responseWriter.goBufferBytes()) {
            byte[] line = Arrays.copyOf(json, json.length + 1);
            line[json.length] = '\n';
            responseWriter.write(line);
        } else {
            responseWriter.beginChunk(json.length);
            responseWriter.write(json);
            responseWriter.write(NEWLINE);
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
            notifyAll();
            if (cancelled) {
                return;
            }
        }
        finishResponse(status);
        scheduleCallbacks();
    }

    private void finishResponse(Status status) {
        synchronized (sendLock) {
            if (inLine) {
                responseWriter.resetStream();
                return;
            }
            if (!headSent) {
                responseWriter.begin(
                        status.isOk()
                                ? GatewayResponses.OK_HEAD
                                : GatewayResponses.errorHead(status));
            }
            if (!status.isOk()) {
                writeLine(GatewayResponses.streamError(status));
            }
            responseWriter.end();
        }
    }

    @Override
    public boolean isReady() {
        return !isTerminated() && responseWriter.isReady();
    }

    @Override
    public boolean isCancelled() {
        return cancelled;
    }

    @Override
    public Attributes getAttributes() {
        return request.attributes();
    }

    @Override
    public MethodDescriptor<ReqT, RespT> getMethodDescriptor() {
        return gatewayMethod.definition().getMethodDescriptor();
    }
}
