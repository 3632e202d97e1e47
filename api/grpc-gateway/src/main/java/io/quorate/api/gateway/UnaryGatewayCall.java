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

import java.util.concurrent.Executor;

/**
 * A call of a method with one request and one answer. The service runs in the thread that brings
 * the end of the request, and its answer leaves from there: nothing is handed over.
 */
final class UnaryGatewayCall<Q, A> extends ServerCall<Q, A> implements GatewayCall {
    private final GatewayMethod<Q, A> gatewayMethod;
    private final HttpRequest request;
    private final HttpResponseWriter responseWriter;
    private final Executor executor;
    private final Context.CancellableContext context;
    private final RequestBodyBuffer body;

    // Guarded by this. The answer and the status are null until the service gives them.
    private A response;
    private Status status;
    private boolean ended;
    private boolean cancelled;

    /**
     * @param executor what the service runs on instead, where it may wait for long: the thread that
     *     reads is then free to see that the client goes
     */
    UnaryGatewayCall(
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
        this.body = new RequestBodyBuffer(gatewayMethod.maxRequestBytes());
    }

    // ---- the client's side

    @Override
    public void onBody(byte[] bytes, int offset, int length) {
        body.add(bytes, offset, length);
    }

    @Override
    public void onRequestEnd() {
        Q message;
        try {
            JsonValueScanner scanner = body.values();
            message =
                    scanner.next()
                            ? gatewayMethod.parseRequest(scanner)
                            : gatewayMethod.emptyRequest();
        } catch (JsonException e) {
            cancel(Status.INVALID_ARGUMENT.withDescription(e.getMessage()));
            return;
        } catch (StatusException e) {
            cancel(e.getStatus());
            return;
        }
        executor.execute(context.wrap(() -> invoke(message)));
    }

    @Override
    public void onWritable() {
        // One answer is never too much.
    }

    @Override
    public void onCancel() {
        cancel(Status.CANCELLED);
    }

    /** Nobody waits for the service any more; a client that is there is told why. */
    @Override
    public void cancel(Status reason) {
        synchronized (this) {
            if (ended || cancelled) {
                return;
            }
            cancelled = true;
            notifyAll();
        }
        context.cancel(reason.asRuntimeException());
        if (reason.getCode() != Status.Code.CANCELLED) {
            GatewayResponses.sendError(responseWriter, reason);
        }
    }

    // ---- the service's side

    private void invoke(Q message) {
        ServerCall.Listener<Q> listener = new NoopListener<>();
        try {
            listener =
                    gatewayMethod
                            .method()
                            .getServerCallHandler()
                            .startCall(this, GatewayMetadata.of(request));
            if (!isClosed()) {
                listener.onMessage(message);
                listener.onHalfClose();
            }
        } catch (RuntimeException | Error failure) {
            close(HandlerErrors.toStatus(gatewayMethod, failure), new Metadata());
        }
        if (awaitClose()) {
            sendResponse();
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
    private synchronized boolean awaitClose() {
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

    private void sendResponse() {
        if (!status.isOk()) {
            GatewayResponses.sendError(responseWriter, status);
        } else if (response == null) {
            GatewayResponses.sendError(
                    responseWriter,
                    Status.INTERNAL.withDescription("Completed without a response"));
        } else {
            responseWriter.send(GatewayResponses.OK, gatewayMethod.json(response));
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
        response = message;
    }

    /** The first status counts: a service that closes and then throws has closed. */
    @Override
    public synchronized void close(Status closeStatus, Metadata trailers) {
        if (status == null) {
            status = closeStatus;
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
        return gatewayMethod.method().getMethodDescriptor();
    }
}
