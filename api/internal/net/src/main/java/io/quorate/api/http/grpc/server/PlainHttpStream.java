package io.quorate.api.http.grpc.server;

import io.grpc.Status;
import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;
import io.quorate.api.http.hpack.HeaderBlockBuilder;
import io.quorate.api.http.hpack.ReceivedHeaders;
import io.quorate.api.http.http2.Http2Writer;
import io.quorate.api.http.http2.OutboundStream;
import io.quorate.api.http.http2.SendBatch;
import io.quorate.api.http.http2.frame.Http2ConnectionException;
import io.quorate.api.http.http2.frame.Http2ErrorCode;
import io.quorate.api.http.http2.frame.Http2Frames;
import io.quorate.api.http.memory.RequestMemory;
import io.quorate.api.http.memory.StallDetector;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Objects;

/**
 * An HTTP/2 stream that carries a plain HTTP request instead of a gRPC call.
 *
 * <p>The reader thread queues the request body, and an executor thread, which exists only while
 * events are pending, delivers it to the {@link HttpRequestListener}. The flow-control window is
 * replenished after the listener has consumed the data, so a blocked listener buffers at most one
 * window.
 *
 * <p>Lock order: the lock of {@link Http2Writer}, then this monitor. No callback runs under the
 * monitor.
 */
final class PlainHttpStream
        implements ServerStream, HttpResponseWriter, OutboundStream.Listener, Runnable {
    private static final byte[] EMPTY = {};

    /** The heap that a queued chunk occupies beyond its content. */
    private static final int CHUNK_OVERHEAD_BYTES = 32;

    private final GrpcServerConnection connection;
    private final ReceivedHeaders headers;
    private final HttpRequest request;
    private final OutboundStream outboundStream;
    private final RequestMemory memory;

    /** Confined to {@link #checkInputStalled}. */
    private final StallDetector inputStall = new StallDetector();

    /**
     * The request listener; null until {@link HttpHandler#open} returns. The handler may respond
     * before then.
     */
    private volatile @Nullable HttpRequestListener listener;

    // Confined to the responding thread.
    private byte[] encodedExtraHeaders = EMPTY;

    /** The encoded head of a streaming response until it is sent; null otherwise. */
    private byte @Nullable [] pendingHead;

    // Guarded by this.
    private final ArrayDeque<byte[]> body = new ArrayDeque<>(2);
    private long receivedBytes;
    private int queuedBytes;
    private int receiveWindow;
    private int unacknowledgedBytes;
    private boolean requestEnded;
    private boolean endDelivered;
    private boolean callbacksRunning;
    private boolean terminated;
    private boolean cancelled;
    private boolean memoryReleased;

    PlainHttpStream(
            GrpcServerConnection connection,
            int streamId,
            ReceivedHeaders headers,
            HttpRequest request,
            RequestMemory memory) {
        this.memory = memory;
        this.connection = connection;
        this.headers = headers;
        this.request = request;
        this.outboundStream = connection.writer().newServerStream(streamId, this);
        outboundStream.keepMessagesApart();
        this.receiveWindow = connection.settings().streamWindowBytes();
    }

    /** Passes the request to the handler, once the connection has registered this stream. */
    void open(HttpHandler handler) {
        HttpRequestListener newListener = handler.open(request, this);
        boolean alreadyCancelled;
        synchronized (this) {
            listener = newListener;
            alreadyCancelled = cancelled;
        }
        if (alreadyCancelled) {
            newListener.onCancel();
        }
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

    // ---- Request

    @Override
    public void onData(
            byte[] bytes, int offset, int length, int flowControlledBytes, boolean endStream)
            throws Http2ConnectionException {
        boolean fits = true;
        synchronized (this) {
            receiveWindow -= flowControlledBytes;
            if (receiveWindow < 0) {
                throw new Http2ConnectionException(
                        Http2ErrorCode.FLOW_CONTROL_ERROR,
                        "DATA exceeds the window of stream " + outboundStream.id);
            }
            // Padding is never delivered, so it counts as consumed.
            unacknowledgedBytes += flowControlledBytes - length;
            if (!terminated && length > 0) {
                body.add(Arrays.copyOfRange(bytes, offset, offset + length));
                connection.addBufferedBytes(length);
                receivedBytes += length;
                queuedBytes += length + CHUNK_OVERHEAD_BYTES;
                fits = memory.setInputBytes(queuedBytes);
            }
        }
        if (!fits) {
            fail(GrpcServerConnection.OVERLOADED);
        } else if (endStream) {
            onRequestEnd();
        } else {
            scheduleCallbacks();
        }
    }

    @Override
    public void onRequestEnd() {
        connection.writer().markRemoteClosed(outboundStream);
        memory.markComplete();
        synchronized (this) {
            requestEnded = true;
        }
        scheduleCallbacks();
    }

    @Override
    public void checkInputStalled() {
        boolean stalled;
        synchronized (this) {
            long heldBytes = requestEnded || callbacksRunning ? 0 : memory.reservedBytes();
            boolean contended = connection.settings().memory().isContended();
            stalled = inputStall.check(heldBytes, receivedBytes, contended);
        }
        if (stalled) connection.server().executor().execute(() -> connection.abandon(this));
    }

    @Override
    public boolean reserveRequestBytes(long bytes) {
        return memory.reserve(bytes);
    }

    @Override
    public boolean retainRequestBytes() {
        return memory.retain();
    }

    @Override
    public Runnable keepRequestMemory(Runnable task) {
        return memory.keepDuring(task);
    }

    /** Drops the handler's reference once the stream has ended and no callback is running. */
    private void releaseMemoryIfDone() {
        if (terminated && !callbacksRunning && !memoryReleased) {
            memoryReleased = true;
            memory.release();
        }
    }

    private void scheduleCallbacks() {
        synchronized (this) {
            if (callbacksRunning || !hasPendingEvents()) {
                return;
            }
            callbacksRunning = true;
        }
        connection.dispatch(this, !connection.writer().hasResponded(outboundStream));
    }

    private boolean hasPendingEvents() {
        return !terminated && (!body.isEmpty() || requestEnded && !endDelivered);
    }

    @Override
    public void run() {
        try {
            for (byte[] chunk = nextChunk(); chunk != null; chunk = nextChunk()) {
                if (chunk == EMPTY) {
                    Objects.requireNonNull(listener).onRequestEnd();
                } else {
                    Objects.requireNonNull(listener).onBody(chunk, 0, chunk.length);
                    onConsumed(chunk.length);
                }
            }
        } catch (RuntimeException | Error e) {
            connection.abandon(this);
            synchronized (this) {
                callbacksRunning = false;
                releaseMemoryIfDone();
            }
            throw e;
        } finally {
            connection.writer().taskFinished();
        }
        connection.writer().flush();
    }

    /**
     * Returns the next chunk of the body, {@link #EMPTY} at its end, or null if nothing is pending.
     */
    private synchronized byte @Nullable [] nextChunk() {
        callbacksRunning = hasPendingEvents();
        if (!callbacksRunning) {
            releaseMemoryIfDone();
            return null;
        }
        if (body.isEmpty()) {
            endDelivered = true;
            return EMPTY;
        }
        return body.poll();
    }

    private void onConsumed(int length) {
        int increment = 0;
        connection.addBufferedBytes(-length);
        synchronized (this) {
            queuedBytes -= length + CHUNK_OVERHEAD_BYTES;
            memory.setInputBytes(queuedBytes);
            unacknowledgedBytes += length;
            if (!requestEnded
                    && unacknowledgedBytes >= connection.settings().streamWindowBytes() / 4) {
                increment = unacknowledgedBytes;
                receiveWindow += unacknowledgedBytes;
                unacknowledgedBytes = 0;
            }
        }
        if (increment > 0) {
            connection
                    .writer()
                    .queueUnlimitedControlFrame(
                            Http2Frames.windowUpdate(outboundStream.id, increment));
        }
    }

    /**
     * Resets the stream. An HTTP response may already have started, so the status cannot be sent.
     */
    @Override
    public void fail(Status status) {
        connection.writer().abort(outboundStream, Http2ErrorCode.ENHANCE_YOUR_CALM);
        connection.onStreamClosed(outboundStream.id);
        cancel();
    }

    @Override
    public void cancel() {
        connection.writer().discard(outboundStream);
        HttpRequestListener currentListener;
        synchronized (this) {
            if (terminated) {
                return;
            }
            terminate();
            cancelled = true;
            currentListener = listener;
        }
        if (currentListener != null) {
            currentListener.onCancel();
        }
    }

    private void terminate() {
        terminated = true;
        for (byte[] chunk : body) {
            connection.addBufferedBytes(-chunk.length);
        }
        body.clear();
        releaseMemoryIfDone();
    }

    // ---- Response

    @Override
    public void addHeaders(HeaderFields fields) {
        encodedExtraHeaders =
                new HeaderBlockBuilder().add(encodedExtraHeaders).add(fields.encodeHttp2()).build();
    }

    @Override
    public void send(ResponseHead head, byte[] body) {
        // Now, because the client can keep the stream open by not reading the response.
        memory.cancel();
        byte[] block =
                encodeHead(head).add("content-length", Integer.toString(body.length)).build();
        if (body.length == 0 || request.method().equals("HEAD")) {
            connection.writer().offer(outboundStream, null, null, block);
        } else if (connection.writer().hasMemoryFor(outboundStream, body.length)) {
            connection.writer().offerCompleteResponse(outboundStream, block, body);
        } else {
            connection.abandonForOverload(this);
        }
        connection.writer().flushCoalesced();
    }

    @Override
    public void begin(ResponseHead head) {
        this.pendingHead = encodeHead(head).build();
    }

    private HeaderBlockBuilder encodeHead(ResponseHead head) {
        return new HeaderBlockBuilder()
                .addStatus(head.status())
                .add(head.fields().encodeHttp2())
                .add(encodedExtraHeaders);
    }

    @Override
    public void flushHead() {
        byte[] headers = pendingHead;
        pendingHead = null;
        SendBatch.send(connection.writer(), outboundStream, headers, null, null);
    }

    @Override
    public void write(byte[] bytes) {
        byte[] headers = pendingHead;
        pendingHead = null;
        Http2Writer writer = connection.writer();
        if (writer.awaitMemoryFor(outboundStream, bytes.length)) {
            SendBatch.send(writer, outboundStream, headers, bytes, null);
        } else {
            connection.abandon(this);
        }
    }

    @Override
    public int goBufferBytes() {
        return 4096;
    }

    @Override
    public synchronized boolean isEnded() {
        return terminated;
    }

    @Override
    public void end() {
        if (pendingHead != null) {
            connection.writer().offer(outboundStream, null, null, pendingHead);
            pendingHead = null;
        } else {
            connection.writer().endAfterMessages(outboundStream);
        }
        connection.writer().flush();
    }

    @Override
    public void resetStream() {
        if (connection.writer().abort(outboundStream, Http2ErrorCode.INTERNAL_ERROR)) {
            onFinished();
            connection.writer().flush();
        }
    }

    @Override
    public boolean isReady() {
        return connection.writer().isReady(outboundStream);
    }

    @Override
    public void onWritable() {
        HttpRequestListener currentListener = listener;
        if (currentListener != null) {
            connection.server().executor().execute(currentListener::onWritable);
        }
    }

    /** Completes the stream. Any remaining request body is discarded. */
    @Override
    public void onFinished() {
        synchronized (this) {
            terminate();
        }
        connection.onStreamClosed(outboundStream.id);
    }
}
