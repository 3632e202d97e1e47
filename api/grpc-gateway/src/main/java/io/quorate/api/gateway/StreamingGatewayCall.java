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
 * A call that is answered line by line, as its service speaks (GW-07). Requests are read while
 * answers go out: each JSON value of the body is one, there with its last byte (GW-16).
 *
 * <p>The service's callbacks run one after another, on a thread that is there only while there is
 * something to tell. What happens is noted by the thread that learns it, and told in this order:
 *
 * <pre>
 *   start -> ready | message | halfClose -> ... -> complete     the service has closed the call
 *                                               -> cancel       the client has gone, or broke the rules
 * </pre>
 */
final class StreamingGatewayCall<Q, A> extends ServerCall<Q, A> implements GatewayCall {
    /** Requests that wait for the service, above which no more are read. */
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

    private final GatewayMethod<Q, A> gatewayMethod;
    private final HttpRequest request;
    private final HttpResponseWriter responseWriter;
    private final Executor executor;
    private final Context.CancellableContext context;

    /** Touched by the thread that brings the body. */
    private final JsonValueScanner scanner = new JsonValueScanner();

    // Touched by run() only.
    private ServerCall.Listener<Q> listener = new NoopListener<>();

    /**
     * Held while something is sent: the service and the thread that cancels the call may both
     * speak.
     */
    private final Object sendLock = new Object();

    /** Guarded by {@link #sendLock}. */
    private boolean headSent;

    // Guarded by this.
    private final ArrayDeque<Q> requests = new ArrayDeque<>(2);
    private int requestCount;
    private int demand;
    private boolean running;
    private boolean started;
    private boolean ready;
    private boolean requestEnded;
    private boolean halfClosed;
    private boolean closed;
    // Closed on the handler's behalf. Its other threads cannot know that, and may still respond.
    private boolean aborted;
    private boolean cancelled;
    private boolean terminated;

    StreamingGatewayCall(
            GatewayMethod<Q, A> gatewayMethod,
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

    /** The service hears of the call before the first request has come. */
    StreamingGatewayCall<Q, A> start() {
        scheduleCallbacks();
        return this;
    }

    // ---- the client's side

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
                    GatewayMethod.tooLarge(scanner.bufferedBytes(), gatewayMethod.maxRequestBytes())
                            .getStatus());
        }
    }

    @Override
    public void onRequestEnd() {
        scanner.endOfInput();
        parseRequests();
        if (gatewayMethod.type().clientSendsOneMessage() && acceptsRequests()) {
            offer(gatewayMethod.emptyRequest());
        }
        synchronized (this) {
            requestEnded = true;
        }
        scheduleCallbacks();
    }

    /** What follows the only request of a method counts for nothing. */
    private synchronized boolean acceptsRequests() {
        boolean enough = requestCount > 0 && gatewayMethod.type().clientSendsOneMessage();
        return !enough && !closed && !cancelled;
    }

    private void parseRequests() {
        try {
            while (acceptsRequests() && scanner.next()) {
                offer(gatewayMethod.parseRequest(scanner));
            }
        } catch (JsonException e) {
            reject(Status.INVALID_ARGUMENT, e.getMessage());
        } catch (StatusException e) {
            reject(e.getStatus(), e.getStatus().getDescription());
        }
    }

    /**
     * The only request of a call is refused as in unary calls; of a stream, it is the last word.
     */
    private void reject(Status status, String reason) {
        if (!gatewayMethod.type().clientSendsOneMessage()) {
            cancel(status.withDescription("Failed to decode request: " + reason));
        } else if (tryCancel(status)) {
            GatewayResponses.sendError(responseWriter, status.withDescription(reason));
        }
    }

    /** Hands a request over; waits, and the client with it, while the service has enough. */
    private void offer(Q message) {
        synchronized (this) {
            while (requests.size() >= MAX_QUEUED_REQUESTS && !closed && !cancelled) {
                try {
                    wait();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    return;
                }
            }
            requests.add(message);
            requestCount++;
        }
        scheduleCallbacks();
    }

    @Override
    public void onWritable() {
        synchronized (this) {
            ready = true;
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
            sendEnd(reason);
        }
    }

    /** The service hears that it is over; false when it was already. */
    private boolean tryCancel(Status reason) {
        synchronized (this) {
            if (closed || cancelled) {
                return false;
            }
            cancelled = true;
            notifyAll();
        }
        // Before its callback: a service that blocks looks at its Context.
        context.cancel(reason.asRuntimeException());
        scheduleCallbacks();
        return true;
    }

    // ---- the callbacks

    private void scheduleCallbacks() {
        synchronized (this) {
            if (running || peekEvent() == Event.IDLE) {
                return;
            }
            running = true;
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
            case READY -> ready = false;
            case HALF_CLOSE -> halfClosed = true;
            case COMPLETE, CANCEL -> terminated = true;
            case MESSAGE -> demand--;
            case IDLE -> running = false;
        }
        return event;
    }

    private Event peekEvent() {
        if (terminated) {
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
        if (ready) {
            return Event.READY;
        }
        if (!requests.isEmpty()) {
            return demand > 0 ? Event.MESSAGE : Event.IDLE;
        }
        return requestEnded && !halfClosed ? Event.HALF_CLOSE : Event.IDLE;
    }

    private void dispatch(Event event) {
        switch (event) {
            case START -> {
                listener =
                        gatewayMethod
                                .method()
                                .getServerCallHandler()
                                .startCall(this, GatewayMetadata.of(request));
                // io.grpc: so that a service may begin to send.
                synchronized (this) {
                    ready = true;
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

    private synchronized Q takeRequest() {
        notifyAll();
        return requests.poll();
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

    // ---- the service's side

    @Override
    public void request(int messages) {
        synchronized (this) {
            demand = (int) Math.min(Integer.MAX_VALUE, (long) demand + messages);
        }
        scheduleCallbacks();
    }

    @Override
    public void sendHeaders(Metadata headers) {
        // The head leaves with the first answer, because a failure before it has another.
    }

    @Override
    public void sendMessage(A message) {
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
                responseWriter.begin(GatewayResponses.OK);
            }
            responseWriter.write(line);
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
            notifyAll();
            if (cancelled) {
                return;
            }
        }
        sendEnd(status);
        scheduleCallbacks();
    }

    private void sendEnd(Status status) {
        synchronized (sendLock) {
            if (!headSent) {
                responseWriter.begin(
                        status.isOk() ? GatewayResponses.OK : GatewayResponses.errorHead(status));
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
    public MethodDescriptor<Q, A> getMethodDescriptor() {
        return gatewayMethod.method().getMethodDescriptor();
    }
}
