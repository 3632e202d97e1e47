package io.quorate.api.gateway;

import static java.util.Objects.requireNonNull;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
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
final class UnaryGatewayCall<ReqT, RespT> extends GatewayCall<ReqT, RespT> {
    private static final byte[] EMPTY = {};

    private final Executor executor;
    private final BufferedBody body;

    /** The end of the response; null until the service provides it. */
    private volatile byte @Nullable [] unsentJson;

    /** Whether the head has been sent. Guarded by this. */
    private boolean streaming;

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
        super(gatewayMethod, request, responseWriter, context);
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

    // ---- The service's side

    private void invokeService(ReqT message) {
        runWithRequest(
                gatewayMethod.definition().getServerCallHandler(),
                GatewayMetadata.fromRequest(request),
                message);
    }

    @Override
    protected void finish(Runnable lastCallback) {
        if (!isCancelled()) endResponse(finalStatus());
        lastCallback.run();
        context.cancel(null);
    }

    @Override
    void endResponse(Status status) {
        byte[] json = unsentJson;
        unsentJson = null;
        if (!status.isOk()) {
            if (isStreaming()) responseWriter.resetStream();
            else GatewayResponses.sendError(responseWriter, status);
        } else if (json == null) {
            endResponse(Status.INTERNAL.withDescription("Completed without a response"));
        } else if (isStreaming()) {
            responseWriter.write(json);
            responseWriter.end();
        } else {
            responseWriter.send(GatewayResponses.OK_HEAD, json);
        }
    }

    private synchronized boolean isStreaming() {
        return streaming;
    }

    /** Consumes the message before it returns, blocking while the client applies backpressure. */
    @Override
    public void sendMessage(RespT message) {
        try (SerializedResponse response = gatewayMethod.serialize(message)) {
            unsentJson = response.isLarge() ? stream(response) : response.toJson(EMPTY, EMPTY);
        } catch (RuntimeException e) {
            close(statusOf(e), new Metadata());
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
            if (isCancelled()) throw Status.CANCELLED.asRuntimeException();
            if (!streaming) responseWriter.begin(GatewayResponses.OK_HEAD);
            streaming = true;
        }
        responseWriter.write(chunk);
    }
}
