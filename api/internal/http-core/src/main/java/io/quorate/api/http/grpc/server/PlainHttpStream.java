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

import java.util.ArrayDeque;
import java.util.Arrays;

/**
 * A request on an HTTP/2 connection that is not gRPC, and its answer.
 *
 * <p>What the reader learns is queued, and told to the {@link HttpRequestListener} on a thread of
 * the server's executor that lives only while there is something to tell. The client gets credit
 * for its window when the call has taken the bytes, so a call that waits holds at most a window.
 *
 * <p>Lock order: {@link Http2Writer}'s lock, then this monitor; nothing is called with the monitor
 * held.
 */
final class PlainHttpStream
        implements ServerStream, HttpResponseWriter, OutboundStream.Listener, Runnable {
    private static final byte[] EMPTY = {};

    private final GrpcServerConnection connection;
    private final ReceivedHeaders headers;
    private final HttpRequest request;
    private final OutboundStream outboundStream;

    /** Null until the request is open; it may be answered before. */
    private volatile HttpRequestListener listener;

    // Touched by the threads that answer, one at a time.
    private byte[] extraHeaders = EMPTY;

    /** Of an answer that has begun and of which nothing has left; null else. */
    private byte[] pendingHead;

    // Guarded by this.
    private final ArrayDeque<byte[]> body = new ArrayDeque<>(2);
    private int receiveWindow;
    private int unacknowledgedBytes;
    private boolean requestEnded;
    private boolean endDelivered;
    private boolean running;
    private boolean terminated;
    private boolean cancelled;

    PlainHttpStream(
            GrpcServerConnection connection, int id, ReceivedHeaders headers, HttpRequest request) {
        this.connection = connection;
        this.headers = headers;
        this.request = request;
        this.outboundStream = connection.writer().newServerStream(id, this);
        this.receiveWindow = connection.settings().streamWindowBytes();
    }

    /** The stream is known to the connection. */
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

    // ---- the request

    @Override
    public void onData(
            byte[] bytes, int offset, int length, int flowControlledBytes, boolean endStream)
            throws Http2ConnectionException {
        synchronized (this) {
            receiveWindow -= flowControlledBytes;
            if (receiveWindow < 0) {
                throw new Http2ConnectionException(
                        Http2ErrorCode.FLOW_CONTROL_ERROR,
                        "DATA over the window of stream " + outboundStream.id);
            }
            // Padding is nobody's to take.
            unacknowledgedBytes += flowControlledBytes - length;
            if (!terminated && length > 0) {
                body.add(Arrays.copyOfRange(bytes, offset, offset + length));
                connection.addBufferedBytes(length);
            }
        }
        if (endStream) {
            onRequestEnd();
        } else {
            scheduleCallbacks();
        }
    }

    @Override
    public void onRequestEnd() {
        connection.writer().markRemoteClosed(outboundStream);
        synchronized (this) {
            requestEnded = true;
        }
        scheduleCallbacks();
    }

    private void scheduleCallbacks() {
        synchronized (this) {
            if (running || !hasPendingEvents()) {
                return;
            }
            running = true;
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
                    listener.onRequestEnd();
                } else {
                    listener.onBody(chunk, 0, chunk.length);
                    onConsumed(chunk.length);
                }
            }
        } finally {
            connection.writer().taskFinished();
        }
        connection.writer().flush();
    }

    /** The next piece of the body, {@link #EMPTY} for its end, or null when none is there. */
    private synchronized byte[] nextChunk() {
        running = hasPendingEvents();
        if (!running) {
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

    /** An answer in HTTP's words may have begun, so there is nothing to say but that it ends. */
    @Override
    public void fail(Status status) {
        connection.writer().abort(outboundStream, Http2ErrorCode.ENHANCE_YOUR_CALM);
        connection.onStreamClosed(outboundStream.id);
        cancel();
    }

    @Override
    public void cancel() {
        connection.writer().discard(outboundStream);
        HttpRequestListener current;
        synchronized (this) {
            if (terminated) {
                return;
            }
            terminate();
            cancelled = true;
            current = listener;
        }
        if (current != null) {
            current.onCancel();
        }
    }

    private void terminate() {
        terminated = true;
        for (byte[] chunk : body) {
            connection.addBufferedBytes(-chunk.length);
        }
        body.clear();
    }

    // ---- the answer

    @Override
    public void addHeaders(HeaderFields fields) {
        byte[] combined =
                Arrays.copyOf(extraHeaders, extraHeaders.length + fields.encodeHttp2().length);
        System.arraycopy(
                fields.encodeHttp2(),
                0,
                combined,
                extraHeaders.length,
                fields.encodeHttp2().length);
        extraHeaders = combined;
    }

    @Override
    public void send(ResponseHead pendingHead, byte[] body) {
        byte[] block =
                encodeHead(pendingHead)
                        .add("content-length", Integer.toString(body.length))
                        .build();
        if (body.length == 0 || request.method().equals("HEAD")) {
            connection.writer().offer(outboundStream, null, null, block);
        } else {
            connection.writer().offerLast(outboundStream, block, body);
        }
        connection.writer().flushCoalesced();
    }

    @Override
    public void begin(ResponseHead pendingHead) {
        this.pendingHead = encodeHead(pendingHead).build();
    }

    private HeaderBlockBuilder encodeHead(ResponseHead pendingHead) {
        return new HeaderBlockBuilder()
                .status(pendingHead.status())
                .add(pendingHead.fields().encodeHttp2())
                .add(extraHeaders);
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
        SendBatch.send(connection.writer(), outboundStream, headers, bytes, null);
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
    public boolean isReady() {
        return connection.writer().isReady(outboundStream);
    }

    @Override
    public void onWritable() {
        HttpRequestListener current = listener;
        if (current != null) {
            connection.server().executor().execute(current::onWritable);
        }
    }

    /** The client may still send; nobody takes it. */
    @Override
    public void onFinished() {
        synchronized (this) {
            terminate();
        }
        connection.onStreamClosed(outboundStream.id);
    }
}
