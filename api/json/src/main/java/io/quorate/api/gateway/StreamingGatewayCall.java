package io.quorate.api.gateway;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import io.quorate.api.common.FairYield;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.json.JsonException;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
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
 * <p>The service's callbacks run on an executor thread that exists only while events are pending.
 */
final class StreamingGatewayCall<ReqT, RespT> extends GatewayCall<ReqT, RespT>
        implements RequestStreamReader.Sink<ReqT> {
    /** The heap that a queued request occupies at least, even if it has no fields. */
    private static final int MIN_REQUEST_BYTES = 32;

    private static final Duration MAX_MEMORY_WAIT = Duration.ofSeconds(30);

    private static final byte[] RESULT_PREFIX = "{\"result\":".getBytes(StandardCharsets.UTF_8);
    private static final byte[] RESULT_SUFFIX = {'}'};
    private static final byte[] NEWLINE = {'\n'};

    /** Runs after the last callback, because the service may hold a request until then. */
    private final Runnable releaseRequestMemory;

    /** Confined to the thread that delivers the request body. */
    private final RequestStreamReader<ReqT> reader;

    /** Confined to the callbacks. */
    private FairYield fairYield = new FairYield();

    /** Serializes writes, because both the service and a cancelling thread may write. */
    private final Object sendLock = new Object();

    /** Guarded by {@link #sendLock}. */
    private boolean headSent;

    /** Whether only a part of a line has been written. Guarded by {@link #sendLock}. */
    private boolean inLine;

    // Guarded by this.
    private long pendingBytes;
    private boolean hasRequest;
    private boolean finished;

    StreamingGatewayCall(
            GatewayMethod<ReqT, RespT> gatewayMethod,
            HttpRequest request,
            HttpResponseWriter responseWriter,
            Context.CancellableContext context) {
        super(gatewayMethod, request, responseWriter, context);
        this.releaseRequestMemory = responseWriter.keepRequestMemory(() -> {});
        this.reader = new RequestStreamReader<>(gatewayMethod, responseWriter, this);
    }

    /** Starts the call on the service without waiting for the first request. */
    StreamingGatewayCall<ReqT, RespT> start(Executor executor) {
        start(
                gatewayMethod.definition().getServerCallHandler(),
                GatewayMetadata.fromRequest(request));
        // As in grpc-java, onReady follows the start so that the service can begin sending.
        signalReady();
        runOn(callbacks ->
                executor.execute(
                        context.wrap(() -> {
                            fairYield = new FairYield();
                            callbacks.run();
                        })));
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
        halfClose();
    }

    /**
     * Returns false once the call has ended, or after the first request of a method that takes only
     * one.
     */
    @Override
    public synchronized boolean acceptsRequests() {
        return isOpen() && !(hasRequest && gatewayMethod.type().clientSendsOneMessage());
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
        long bytes = Math.max(MIN_REQUEST_BYTES, parsedBytes);
        synchronized (this) {
            pendingBytes += bytes;
            hasRequest = true;
        }
        queueRequest(() -> deliver(message, bytes), 0);
        awaitQueueSpace();
    }

    private synchronized void awaitQueueSpace() {
        // The service may still hold a request after the call has been cancelled.
        while (pendingBytes > RequestStreamReader.FREE_BYTES && !finished) {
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
        signalReady();
    }

    // ---- The service's side

    /** A request counts as queued, and keeps its reservation, until the service has handled it. */
    private void deliver(ReqT message, long bytes) {
        invoke(() -> listener().onMessage(message));
        synchronized (this) {
            pendingBytes -= bytes;
            notifyAll();
            if (pendingBytes == 0) return;
        }
        fairYield.yieldIfDue();
    }

    @Override
    protected void afterEnd(Status status, Metadata trailers) {
        super.afterEnd(status, trailers);
        if (!isCancelled()) endResponse(status);
    }

    @Override
    protected void finish(Runnable lastCallback) {
        synchronized (this) {
            finished = true;
            notifyAll();
        }
        invoke(lastCallback);
        context.cancel(null);
        releaseRequestMemory.run();
    }

    /** Consumes the message before it returns, blocking while the client applies backpressure. */
    @Override
    public void sendMessage(RespT message) {
        try (SerializedResponse response = gatewayMethod.serialize(message)) {
            if (!isOpen()) return;
            if (response.isLarge()) {
                stream(response);
            } else {
                byte[] json = response.toJson(RESULT_PREFIX, RESULT_SUFFIX);
                write(() -> writeLine(json));
            }
        } catch (RuntimeException e) {
            cancel(statusOf(e));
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
        if (!isOpen()) throw Status.CANCELLED.asRuntimeException();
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
    void endResponse(Status status) {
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
        return isOpen() && responseWriter.isReady();
    }
}
