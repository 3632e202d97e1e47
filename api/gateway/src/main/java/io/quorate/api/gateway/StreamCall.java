package io.quorate.api.gateway;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusException;
import io.quorate.api.grpc.HttpReply;
import io.quorate.api.grpc.HttpRequest;
import io.quorate.api.json.JsonException;
import io.quorate.api.json.JsonValues;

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
final class StreamCall<Q, A> extends ServerCall<Q, A> implements JsonCall {
    /** Requests that wait for the service, above which no more are read. */
    private static final int REQUESTS_MAX = 64;

    private static final byte[] BEFORE = "{\"result\":".getBytes(StandardCharsets.UTF_8);
    private static final byte[] AFTER = "}\n".getBytes(StandardCharsets.UTF_8);

    private enum Step {
        START,
        READY,
        MESSAGE,
        HALF_CLOSE,
        COMPLETE,
        CANCEL,
        REST
    }

    private final Endpoint<Q, A> endpoint;
    private final HttpRequest request;
    private final HttpReply reply;
    private final Executor executor;
    private final Context.CancellableContext context;

    /** Touched by the thread that brings the body. */
    private final JsonValues values = new JsonValues();

    // Touched by run() only.
    private ServerCall.Listener<Q> listener = new NoListener<>();

    /**
     * Held while something is sent: the service and the thread that cancels the call may both
     * speak.
     */
    private final Object sending = new Object();

    /** Guarded by {@link #sending}. */
    private boolean begun;

    // Guarded by this.
    private final ArrayDeque<Q> requests = new ArrayDeque<>(2);
    private int offered;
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
    private boolean told;

    StreamCall(
            Endpoint<Q, A> endpoint,
            HttpRequest request,
            HttpReply reply,
            Context.CancellableContext context,
            Executor executor) {
        this.endpoint = endpoint;
        this.request = request;
        this.reply = reply;
        this.context = context;
        this.executor = executor;
    }

    /** The service hears of the call before the first request has come. */
    StreamCall<Q, A> start() {
        signal();
        return this;
    }

    // ---- the client's side

    @Override
    public void body(byte[] bytes, int offset, int length) {
        if (!wantsMore()) {
            return;
        }
        values.add(bytes, offset, length);
        takeRequests();
        if (values.held() > Body.textMax(endpoint.requestBytesMax())) {
            cancel(Endpoint.tooLarge(values.held(), endpoint.requestBytesMax()).getStatus());
        }
    }

    @Override
    public void end() {
        values.end();
        takeRequests();
        if (endpoint.type().clientSendsOneMessage() && wantsMore()) {
            offer(endpoint.emptyRequest());
        }
        synchronized (this) {
            requestEnded = true;
        }
        signal();
    }

    /** What follows the only request of a method counts for nothing. */
    private synchronized boolean wantsMore() {
        boolean enough = offered > 0 && endpoint.type().clientSendsOneMessage();
        return !enough && !closed && !cancelled;
    }

    private void takeRequests() {
        try {
            while (wantsMore() && values.next()) {
                offer(endpoint.request(values));
            }
        } catch (JsonException e) {
            refuse(Status.INVALID_ARGUMENT, e.getMessage());
        } catch (StatusException e) {
            refuse(e.getStatus(), e.getStatus().getDescription());
        }
    }

    /**
     * The only request of a call is refused as in unary calls; of a stream, it is the last word.
     */
    private void refuse(Status status, String why) {
        if (!endpoint.type().clientSendsOneMessage()) {
            cancel(status.withDescription("Failed to decode request: " + why));
        } else if (cancels(status)) {
            Replies.refuse(reply, status.withDescription(why));
        }
    }

    /** Hands a request over; waits, and the client with it, while the service has enough. */
    private void offer(Q message) {
        synchronized (this) {
            while (requests.size() >= REQUESTS_MAX && !closed && !cancelled) {
                try {
                    wait();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    return;
                }
            }
            requests.add(message);
            offered++;
        }
        signal();
    }

    @Override
    public void writable() {
        synchronized (this) {
            ready = true;
        }
        signal();
    }

    @Override
    public void gone() {
        cancel(Status.CANCELLED);
    }

    @Override
    public void cancel(Status why) {
        if (cancels(why) && why.getCode() != Status.Code.CANCELLED) {
            sendEnd(why);
        }
    }

    /** The service hears that it is over; false when it was already. */
    private boolean cancels(Status why) {
        synchronized (this) {
            if (closed || cancelled) {
                return false;
            }
            cancelled = true;
            notifyAll();
        }
        // Before its callback: a service that blocks looks at its Context.
        context.cancel(why.asRuntimeException());
        signal();
        return true;
    }

    // ---- the callbacks

    private void signal() {
        synchronized (this) {
            if (running || peek() == Step.REST) {
                return;
            }
            running = true;
        }
        executor.execute(context.wrap(this::run));
    }

    private void run() {
        for (Step step = next(); step != Step.REST; step = next()) {
            try {
                perform(step);
            } catch (RuntimeException | Error failure) {
                closeThrown(Thrown.status(endpoint, failure));
            }
        }
    }

    private synchronized Step next() {
        Step step = peek();
        switch (step) {
            case START -> started = true;
            case READY -> ready = false;
            case HALF_CLOSE -> halfClosed = true;
            case COMPLETE, CANCEL -> told = true;
            case MESSAGE -> demand--;
            case REST -> running = false;
        }
        return step;
    }

    private Step peek() {
        if (told) {
            return Step.REST;
        }
        if (!started) {
            return Step.START;
        }
        if (cancelled) {
            return Step.CANCEL;
        }
        if (closed) {
            return Step.COMPLETE;
        }
        if (ready) {
            return Step.READY;
        }
        if (!requests.isEmpty()) {
            return demand > 0 ? Step.MESSAGE : Step.REST;
        }
        return requestEnded && !halfClosed ? Step.HALF_CLOSE : Step.REST;
    }

    private void perform(Step step) {
        switch (step) {
            case START -> {
                listener =
                        endpoint.method()
                                .getServerCallHandler()
                                .startCall(this, CallMetadata.of(request));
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
            case REST -> throw new AssertionError(step);
        }
    }

    private synchronized Q takeRequest() {
        notifyAll();
        return requests.poll();
    }

    private void closeThrown(Status status) {
        synchronized (this) {
            if (isOver()) return;
            aborted = true;
        }
        close(status, new Metadata());
    }

    private synchronized boolean isOver() {
        return closed || cancelled;
    }

    // ---- the service's side

    @Override
    public void request(int messages) {
        synchronized (this) {
            demand = (int) Math.min(Integer.MAX_VALUE, (long) demand + messages);
        }
        signal();
    }

    @Override
    public void sendHeaders(Metadata headers) {
        // The head leaves with the first answer, because a failure before it has another.
    }

    @Override
    public void sendMessage(A message) {
        if (isOver()) {
            return;
        }
        byte[] line = endpoint.json(message, BEFORE, AFTER);
        synchronized (sending) {
            if (isOver()) {
                return;
            }
            if (!begun) {
                begun = true;
                reply.begin(Replies.OK);
            }
            reply.write(line);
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
        signal();
    }

    private void sendEnd(Status status) {
        synchronized (sending) {
            if (!begun) {
                reply.begin(status.isOk() ? Replies.OK : Replies.head(status));
            }
            if (!status.isOk()) {
                reply.write(Replies.lastLine(status));
            }
            reply.end();
        }
    }

    @Override
    public boolean isReady() {
        return !isOver() && reply.isReady();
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
        return endpoint.method().getMethodDescriptor();
    }
}
