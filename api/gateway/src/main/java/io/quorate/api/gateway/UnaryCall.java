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

import java.util.concurrent.Executor;

/**
 * A call of a method with one request and one answer. The service runs in the thread that brings
 * the end of the request, and its answer leaves from there: nothing is handed over.
 */
final class UnaryCall<Q, A> extends ServerCall<Q, A> implements JsonCall {
    private final Endpoint<Q, A> endpoint;
    private final HttpRequest request;
    private final HttpReply reply;
    private final Executor executor;
    private final Context.CancellableContext context;
    private final Body body;

    // Guarded by this. The answer and the status are null until the service gives them.
    private A answer;
    private Status status;
    private boolean ended;
    private boolean cancelled;

    /**
     * @param executor what the service runs on instead, where it may wait for long: the thread that
     *     reads is then free to see that the client goes
     */
    UnaryCall(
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
        this.body = new Body(endpoint.requestBytesMax());
    }

    // ---- the client's side

    @Override
    public void body(byte[] bytes, int offset, int length) {
        body.add(bytes, offset, length);
    }

    @Override
    public void end() {
        Q message;
        try {
            JsonValues values = body.values();
            message = values.next() ? endpoint.request(values) : endpoint.emptyRequest();
        } catch (JsonException e) {
            cancel(Status.INVALID_ARGUMENT.withDescription(e.getMessage()));
            return;
        } catch (StatusException e) {
            cancel(e.getStatus());
            return;
        }
        executor.execute(context.wrap(() -> serve(message)));
    }

    @Override
    public void writable() {
        // One answer is never too much.
    }

    @Override
    public void gone() {
        cancel(Status.CANCELLED);
    }

    /** Nobody waits for the service any more; a client that is there is told why. */
    @Override
    public void cancel(Status why) {
        synchronized (this) {
            if (ended || cancelled) {
                return;
            }
            cancelled = true;
            notifyAll();
        }
        context.cancel(why.asRuntimeException());
        if (why.getCode() != Status.Code.CANCELLED) {
            Replies.refuse(reply, why);
        }
    }

    // ---- the service's side

    private void serve(Q message) {
        ServerCall.Listener<Q> listener = new NoListener<>();
        try {
            listener =
                    endpoint.method()
                            .getServerCallHandler()
                            .startCall(this, CallMetadata.of(request));
            if (!isClosed()) {
                listener.onMessage(message);
                listener.onHalfClose();
            }
        } catch (RuntimeException | Error failure) {
            close(Thrown.status(endpoint, failure), new Metadata());
        }
        if (awaitEnd()) {
            answer();
            listener.onComplete();
        } else {
            listener.onCancel();
        }
        context.cancel(null);
    }

    private synchronized boolean isClosed() {
        return status != null;
    }

    /** False when the call was cancelled before the service had closed it. */
    private synchronized boolean awaitEnd() {
        while (status == null && !cancelled) {
            try {
                wait();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return false;
            }
        }
        ended = !cancelled;
        return ended;
    }

    private void answer() {
        if (!status.isOk()) {
            Replies.refuse(reply, status);
        } else if (answer == null) {
            Replies.refuse(reply, Status.INTERNAL.withDescription("Completed without a response"));
        } else {
            reply.send(Replies.OK, endpoint.json(answer));
        }
    }

    @Override
    public void request(int messages) {
        // The one there is comes anyway.
    }

    @Override
    public void sendHeaders(Metadata headers) {
        // What a service says beside its answer has no place in JSON.
    }

    @Override
    public synchronized void sendMessage(A message) {
        answer = message;
    }

    /** The first status counts: a service that closes and then throws has closed. */
    @Override
    public synchronized void close(Status end, Metadata trailers) {
        if (status == null) {
            status = end;
            notifyAll();
        }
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
