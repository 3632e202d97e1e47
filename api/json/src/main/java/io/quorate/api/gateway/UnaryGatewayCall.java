package io.quorate.api.gateway;

import static java.util.Objects.requireNonNull;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusException;
import io.quorate.api.common.MemberScope;
import io.quorate.api.http.BufferedBody;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.json.JsonException;
import io.quorate.api.json.JsonValueScanner;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.Executor;

/**
 * A unary call. The service normally runs on the thread that delivers the end of the request, which
 * also sends the response, so there is no thread handoff. A large response is streamed by {@link
 * #sendMessage}, except for its last chunk, which waits for the status.
 */
final class UnaryGatewayCall<ReqT, RespT> extends ServerCall<ReqT, RespT> implements GatewayCall {
    private static final byte[] EMPTY = {};

    private final GatewayMethod<ReqT, RespT> gatewayMethod;
    private final HttpRequest request;
    private final HttpResponseWriter responseWriter;
    private final Executor executor;
    private final Context.CancellableContext context;
    private final BufferedBody body;

    // Guarded by this. The JSON and the status are null until the service provides them.
    private byte @Nullable [] unsentJson;
    private @Nullable Status status;
    private boolean streaming;
    private boolean ended;

    /** Also read without the lock, by threads that must not wait for a write. */
    private volatile boolean cancelled;

    /**
     * Creates a call.
     *
     * @param executor runs the service for {@link LongRunningRequests}
     */
    UnaryGatewayCall(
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
        this.body = new BufferedBody(request, responseWriter, gatewayMethod.jsonLimit());
    }

    // ---- HTTP request events

    @Override
    public void onBody(byte[] bytes, int offset, int length) {
        body.add(bytes, offset, length);
    }

    @Override
    public void onRequestEnd() {
        ReqT message;
        try {
            message = parseRequest();
        } catch (JsonException e) {
            cancel(Status.INVALID_ARGUMENT.withDescription(e.getMessage()));
            return;
        } catch (StatusException e) {
            cancel(e.getStatus());
            return;
        }
        if (!responseWriter.retainRequestBytes()) {
            cancel(GatewayMethod.OVERLOADED);
            return;
        }
        Runnable call =
                responseWriter.keepRequestMemory(context.wrap(() -> invokeService(message)));
        if (LongRunningRequests.includes(requireNonNull(message))) executor.execute(call);
        else call.run();
    }

    private ReqT parseRequest() throws JsonException, StatusException {
        if (body.isTooLarge()) {
            throw GatewayMethod.messageTooLarge(
                    body.receivedBytes(), gatewayMethod.maxRequestBytes());
        }
        if (body.isOverloaded()) throw GatewayMethod.OVERLOADED.asException();
        byte[] json = body.take();
        var scanner = new JsonValueScanner(json, json.length);
        return scanner.next()
                ? gatewayMethod.parseRequest(scanner, body::reserve)
                : gatewayMethod.emptyRequest();
    }

    @Override
    public void onWritable() {
        // A slow client blocks the writing thread instead.
    }

    @Override
    public void onCancel() {
        cancel(Status.CANCELLED);
    }

    /** Cancels the call and, unless the client has disconnected, reports the error. */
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
        if (reason.getCode() != Status.Code.CANCELLED) fail(reason);
    }

    /** Sends an error response, or aborts a response that has started. */
    private void fail(Status reason) {
        if (isStreaming()) {
            responseWriter.resetStream();
        } else {
            GatewayResponses.sendError(responseWriter, reason);
        }
    }

    private synchronized boolean isStreaming() {
        return streaming;
    }

    // ---- Service invocation and io.grpc.ServerCall

    private void invokeService(ReqT message) {
        ServerCall.Listener<ReqT> listener = new NoopListener<>();
        try {
            listener =
                    gatewayMethod
                            .definition()
                            .getServerCallHandler()
                            .startCall(this, GatewayMetadata.fromRequest(request));
            if (!isClosed()) {
                listener.onMessage(message);
                listener.onHalfClose();
            }
        } catch (RuntimeException | Error failure) {
            MemberScope.current().failIfFatal(failure);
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

    /** Blocks until the service closes the call. Returns false if the call was cancelled first. */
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
        Status status = requireNonNull(this.status);
        byte[] json = unsentJson;
        unsentJson = null;
        if (!status.isOk()) {
            fail(status);
        } else if (json == null) {
            fail(Status.INTERNAL.withDescription("Completed without a response"));
        } else if (streaming) {
            responseWriter.write(json);
            responseWriter.end();
        } else {
            responseWriter.send(GatewayResponses.OK_HEAD, json);
        }
    }

    @Override
    public void request(int messages) {
        // The only request is delivered regardless of demand.
    }

    @Override
    public void sendHeaders(Metadata headers) {
        // Response metadata is not forwarded.
    }

    /** Consumes the message before it returns, blocking while the client applies backpressure. */
    @Override
    public void sendMessage(RespT message) {
        try (SerializedResponse response = gatewayMethod.serialize(message)) {
            byte[] json = response.isLarge() ? stream(response) : response.toJson(EMPTY, EMPTY);
            synchronized (this) {
                unsentJson = json;
            }
        } catch (RuntimeException e) {
            close(HandlerErrors.toStatus(gatewayMethod, e), new Metadata());
        }
    }

    private byte[] stream(SerializedResponse response) {
        if (!body.reserve(body.reservedBytes() + SerializedResponse.STREAM_BUFFER_BYTES)) {
            // Not status 429, which promises that the request had no effect.
            throw Status.UNAVAILABLE
                    .withDescription("no memory for the response")
                    .asRuntimeException();
        }
        return response.streamJson(EMPTY, EMPTY, this::writeChunk);
    }

    private void writeChunk(byte[] chunk) {
        synchronized (this) {
            if (cancelled) throw Status.CANCELLED.asRuntimeException();
            if (!streaming) responseWriter.begin(GatewayResponses.OK_HEAD);
            streaming = true;
        }
        responseWriter.write(chunk);
    }

    /** Records the first status only, so an exception thrown after closing is ignored. */
    @Override
    public synchronized void close(Status closeStatus, Metadata trailers) {
        if (status == null) {
            status = closeStatus;
            notifyAll();
        }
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
