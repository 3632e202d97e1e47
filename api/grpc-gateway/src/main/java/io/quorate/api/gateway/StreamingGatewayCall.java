package io.quorate.api.gateway;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusException;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.json.JsonException;
import io.quorate.api.json.JsonValueScanner;

import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;

/**
 * A streaming call whose responses are sent as newline-delimited JSON. The call is full duplex:
 * each JSON value in the request body is one request message, delivered as soon as its last byte
 * arrives.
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
        implements GatewayCall {
    /** The number of undelivered requests at which reading the body blocks. */
    private static final int MAX_QUEUED_REQUESTS = 64;

    private static final byte[] RESULT_PREFIX = "{\"result\":".getBytes(StandardCharsets.UTF_8);
    private static final byte[] RESULT_SUFFIX = "}\n".getBytes(StandardCharsets.UTF_8);

    private enum Event {
        START,
        READY,
        MESSAGE,
        HALF_CLOSE,
        COMPLETE,
        CANCEL,
        IDLE
    }

    private final GatewayMethod<ReqT, RespT> gatewayMethod;
    private final HttpRequest request;
    private final HttpResponseWriter responseWriter;
    private final Executor executor;
    private final Context.CancellableContext context;

    /** Confined to the thread that delivers the request body. */
    private final JsonValueScanner scanner = new JsonValueScanner();

    // Confined to the callback thread.
    private ServerCall.Listener<ReqT> listener = new NoopListener<>();

    /** Serializes writes, because both the service and a cancelling thread may write. */
    private final Object sendLock = new Object();

    /** Guarded by {@link #sendLock}. */
    private boolean headSent;

    // Guarded by this.
    private final ArrayDeque<ReqT> pendingRequests = new ArrayDeque<>(2);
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
    private boolean cancelled;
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
    }

    /** Starts the call on the service without waiting for the first request. */
    StreamingGatewayCall<ReqT, RespT> start() {
        scheduleCallbacks();
        return this;
    }

    // ---- HTTP request events

    @Override
    public void onBody(byte[] bytes, int offset, int length) {
        if (!acceptsRequests()) {
            return;
        }
        scanner.add(bytes, offset, length);
        parseRequests();
        if (scanner.bufferedBytes()
                > RequestBodyBuffer.maxJsonBytes(gatewayMethod.maxRequestBytes())) {
            cancel(
                    GatewayMethod.messageTooLarge(
                                    scanner.bufferedBytes(), gatewayMethod.maxRequestBytes())
                            .getStatus());
        }
    }

    @Override
    public void onRequestEnd() {
        scanner.endOfInput();
        parseRequests();
        if (gatewayMethod.type().clientSendsOneMessage() && acceptsRequests()) {
            enqueueRequest(gatewayMethod.emptyRequest());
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
    private synchronized boolean acceptsRequests() {
        boolean singleRequestReceived =
                requestCount > 0 && gatewayMethod.type().clientSendsOneMessage();
        return !singleRequestReceived && !closed && !cancelled;
    }

    private void parseRequests() {
        try {
            while (acceptsRequests() && scanner.next()) {
                enqueueRequest(gatewayMethod.parseRequest(scanner));
            }
        } catch (JsonException e) {
            rejectInvalidRequest(Status.INVALID_ARGUMENT, String.valueOf(e.getMessage()));
        } catch (StatusException e) {
            rejectInvalidRequest(e.getStatus(), e.getStatus().getDescription());
        }
    }

    /**
     * Rejects an invalid request: like a unary call if the method takes one request, otherwise with
     * a final error line.
     */
    private void rejectInvalidRequest(Status status, String reason) {
        if (!gatewayMethod.type().clientSendsOneMessage()) {
            cancel(status.withDescription("Failed to decode request: " + reason));
        } else if (tryCancel(status)) {
            GatewayResponses.sendError(responseWriter, status.withDescription(reason));
        }
    }

    /**
     * Queues a request for the service. Blocks while the queue is full, which applies backpressure
     * to the client.
     */
    private void enqueueRequest(ReqT message) {
        synchronized (this) {
            while (pendingRequests.size() >= MAX_QUEUED_REQUESTS && !closed && !cancelled) {
                try {
                    wait();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    return;
                }
            }
            pendingRequests.add(message);
            requestCount++;
        }
        scheduleCallbacks();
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
        for (Event event = takeEvent(); event != Event.IDLE; event = takeEvent()) {
            try {
                dispatch(event);
            } catch (RuntimeException | Error failure) {
                closeAfterException(HandlerErrors.toStatus(gatewayMethod, failure));
            }
        }
    }

    private synchronized Event takeEvent() {
        Event event = peekEvent();
        switch (event) {
            case START -> started = true;
            case READY -> readyPending = false;
            case HALF_CLOSE -> halfClosed = true;
            case COMPLETE, CANCEL -> finalEventDelivered = true;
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
            case MESSAGE -> listener.onMessage(takeRequest());
            case HALF_CLOSE -> listener.onHalfClose();
            case COMPLETE -> {
                listener.onComplete();
                context.cancel(null);
            }
            case CANCEL -> listener.onCancel();
            case IDLE -> throw new AssertionError(event);
        }
    }

    private synchronized ReqT takeRequest() {
        notifyAll();
        return pendingRequests.poll();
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

    @Override
    public void sendMessage(RespT message) {
        if (isTerminated()) {
            return;
        }
        byte[] line = gatewayMethod.json(message, RESULT_PREFIX, RESULT_SUFFIX);
        synchronized (sendLock) {
            if (isTerminated()) {
                return;
            }
            if (!headSent) {
                headSent = true;
                responseWriter.begin(GatewayResponses.OK_HEAD);
            }
            responseWriter.write(line);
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
            if (!headSent) {
                responseWriter.begin(
                        status.isOk()
                                ? GatewayResponses.OK_HEAD
                                : GatewayResponses.errorHead(status));
            }
            if (!status.isOk()) {
                responseWriter.write(GatewayResponses.errorLine(status));
            }
            responseWriter.end();
        }
    }

    @Override
    public boolean isReady() {
        return !isTerminated() && responseWriter.isReady();
    }

    @Override
    public synchronized boolean isCancelled() {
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
