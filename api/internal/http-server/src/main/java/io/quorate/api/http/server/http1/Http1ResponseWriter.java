package io.quorate.api.http.server.http1;

import io.helidon.http.DateTime;
import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;
import io.quorate.api.http.http2.SendBatch;
import io.quorate.api.http.memory.BufferCharge;
import io.quorate.api.http.memory.ConnectionMemory;
import io.quorate.api.http.memory.RequestMemory;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.http.server.helidon.SocketSink;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Writes the response to one HTTP/1 request. The calling thread writes to the socket, so a slow
 * client blocks it. Chunks written within one {@link SendBatch} are flushed together.
 *
 * <p>The buffer is charged to the server's memory, and dropped after each flush. If the connection
 * fails or there is no memory, the response is abandoned and its request is cancelled.
 */
final class Http1ResponseWriter implements HttpResponseWriter {
    private static final int MAX_BUFFERED_BYTES = 64 << 10;

    /** The space reserved for the {@code Date} header and the header that delimits the body. */
    private static final int GENERATED_HEADER_BYTES = 128;

    private static final byte[] OK_STATUS_LINE = ascii("HTTP/1.1 200 OK\r\n");
    private static final byte[] DATE_PREFIX = ascii("Date: ");
    private static final byte[] CONTENT_LENGTH_PREFIX = ascii("Content-Length: ");
    private static final byte[] CHUNKED_HEADER = ascii("Transfer-Encoding: chunked\r\n");
    private static final byte[] CONNECTION_CLOSE_HEADER = ascii("Connection: close\r\n");
    private static final byte[] CRLF = ascii("\r\n");
    private static final byte[] LAST_CHUNK = ascii("0\r\n\r\n");
    private static final byte[] CONTINUE_RESPONSE = ascii("HTTP/1.1 100 Continue\r\n\r\n");
    private static final byte[] EMPTY = {};

    /** A response with this status has neither a body nor a {@code Content-Length}. */
    private static final int NO_CONTENT = 204;

    private static final int SWITCHING_PROTOCOLS = 101;

    private final SocketSink sink;
    private final RequestHead requestHead;
    private final boolean closeConnection;
    private final boolean routed;
    private final ServerMemory serverMemory;
    private final RequestMemory requestMemory;
    private final BufferCharge charge;
    private final Runnable flushAction = () -> update(this::flush);

    /** Completes, outside the monitor, with whether the entire response was written. */
    private final CompletableFuture<Boolean> outcome = new CompletableFuture<>();

    /** Output that has not been flushed. This and the following fields are guarded by this. */
    private byte[] buffer = EMPTY;

    private int bufferedBytes;

    /** The head of a streaming response until it is buffered; null otherwise. */
    private @Nullable ResponseHead pendingHead;

    private byte[] extraHeaders = EMPTY;

    /** Whether the body is unframed and ends when the connection closes. */
    private boolean closeDelimited;

    /** Whether the head of a streaming response has a {@code Content-Length}. */
    private boolean sized;

    private boolean started;

    /** The bytes that are missing from the current chunk; 0 between chunks. */
    private long remainingChunkBytes;

    // Also read without the monitor, which a blocked write holds.
    private volatile boolean fullyWritten;
    private volatile boolean ended;

    /**
     * Creates a writer.
     *
     * @param closeConnection whether to close the connection after this response
     * @param routed whether a Helidon route writes the response, on the connection thread. Health
     *     checks are among the routes, so the buffer is essential and never waits for memory. The
     *     connection thread closes the connection, after it has drained the request
     */
    Http1ResponseWriter(
            SocketSink sink,
            RequestHead requestHead,
            boolean closeConnection,
            boolean routed,
            ConnectionMemory memory,
            RequestMemory requestMemory) {
        this.serverMemory = memory.server();
        this.requestMemory = requestMemory;
        this.charge = new BufferCharge(memory);
        this.sink = sink;
        this.requestHead = requestHead;
        this.closeConnection = closeConnection;
        this.routed = routed;
    }

    /** Returns a future that completes with whether the entire response was written. */
    CompletableFuture<Boolean> outcome() {
        return outcome;
    }

    /** Runs an action under the monitor, and then reports the outcome if there is one. */
    private void update(Runnable action) {
        synchronized (this) {
            action.run();
        }
        if (ended) {
            charge.close();
            outcome.complete(fullyWritten);
        }
    }

    @Override
    public boolean reserveRequestBytes(long bytes) {
        return requestMemory.reserve(bytes);
    }

    @Override
    public boolean retainRequestBytes() {
        return requestMemory.retain();
    }

    @Override
    public Runnable keepRequestMemory(Runnable task) {
        return requestMemory.keepDuring(task);
    }

    @Override
    public synchronized void addHeaders(HeaderFields fields) {
        byte[] lines = fields.encodeHttp1();
        extraHeaders =
                ByteBuffer.allocate(extraHeaders.length + lines.length)
                        .put(extraHeaders)
                        .put(lines)
                        .array();
    }

    @Override
    public void send(ResponseHead head, byte[] body) {
        update(() -> sendComplete(head, body));
    }

    private void sendComplete(ResponseHead head, byte[] body) {
        if (started || ended) {
            return;
        }
        started = true;
        if (!tryCharge(body)) {
            serverMemory.connections().recordRejection();
            fail();
            return;
        }
        // Sizes the buffer once for the entire response.
        ensureCapacity(
                head.fields().encodeHttp1().length
                        + extraHeaders.length
                        + body.length
                        + GENERATED_HEADER_BYTES);
        append(head);
        if (head.status() != NO_CONTENT) {
            append(CONTENT_LENGTH_PREFIX);
            append(ascii(Integer.toString(body.length)));
            append(CRLF);
        }
        append(CRLF);
        if (!requestHead.request().method().equals("HEAD")) {
            append(body);
        }
        finish();
    }

    @Override
    public synchronized void begin(ResponseHead head) {
        this.pendingHead = head;
        this.started = true;
        this.sized = routed && head.fields().contains("Content-Length");
        this.closeDelimited = requestHead.http10() || head.status() == SWITCHING_PROTOCOLS;
    }

    private boolean isChunked() {
        return !sized && !closeDelimited;
    }

    /** Returns whether the connection has switched to another protocol. */
    synchronized boolean isUpgraded() {
        return closeDelimited && !requestHead.http10();
    }

    /** Sends {@code 100 Continue}, unless the response has already started. */
    void sendContinue() {
        update(() -> {
            if (started || ended) return;
            append(CONTINUE_RESPONSE);
            flush();
        });
    }

    @Override
    public void flushHead() {
        update(() -> {
            appendPendingHead();
            flush();
        });
    }

    /** Buffers the head of a streaming response, if it is still pending. */
    private void appendPendingHead() {
        if (pendingHead != null) {
            append(pendingHead);
            append(isChunked() ? CHUNKED_HEADER : EMPTY);
            append(CRLF);
            pendingHead = null;
        }
    }

    @Override
    public void write(byte[] bytes) {
        update(() -> writeChunk(bytes));
        // Outside the monitor, because it may flush the response of another connection.
        if (!ended) SendBatch.flush(flushAction);
    }

    @Override
    public synchronized void beginChunk(long length) {
        if (ended || !isChunked()) return;
        if (remainingChunkBytes > 0) throw new IllegalStateException("a chunk is incomplete");
        appendPendingHead();
        append(ascii(Long.toHexString(length)));
        append(CRLF);
        remainingChunkBytes = length;
    }

    private void writeChunk(byte[] bytes) {
        // An empty chunk would end the body.
        if (ended || bytes.length == 0) {
            return;
        }
        if (!serverMemory.await(() -> tryCharge(bytes), () -> routed || !sink.isOpen())) {
            fail();
            return;
        }
        appendPendingHead();
        if (!isChunked()) {
            append(bytes);
        } else {
            if (remainingChunkBytes == 0) beginChunk(bytes.length);
            if (bytes.length > remainingChunkBytes) {
                throw new IllegalStateException("a chunk is longer than announced");
            }
            append(bytes);
            remainingChunkBytes -= bytes.length;
            if (remainingChunkBytes == 0) append(CRLF);
        }
        if (bufferedBytes > MAX_BUFFERED_BYTES) {
            flush();
        }
    }

    /** Charges the buffer after it has grown by the bytes, which the caller also holds. */
    private boolean tryCharge(byte[] bytes) {
        long total = 2L * (bufferedBytes + bytes.length);
        return routed
                ? charge.tryResize(total, ServerMemory.Priority.ESSENTIAL)
                : charge.tryResize(total);
    }

    @Override
    public void end() {
        update(this::writeEnd);
    }

    private void writeEnd() {
        if (ended) {
            return;
        }
        if (remainingChunkBytes > 0) {
            fail();
            return;
        }
        if (sized) {
            appendPendingHead();
        } else if (pendingHead != null) {
            append(pendingHead);
            append(CONTENT_LENGTH_PREFIX);
            append(ascii("0"));
            append(CRLF);
            append(CRLF);
            pendingHead = null;
        } else if (!closeDelimited) {
            append(LAST_CHUNK);
        }
        finish();
    }

    private void finish() {
        flush();
        if (ended) return;
        fullyWritten = true;
        ended = true;
        if (!routed && (closeConnection || closeDelimited)) {
            sink.close();
        }
    }

    /** Closes the connection, so that the client cannot mistake the response for a complete one. */
    @Override
    public void resetStream() {
        if (ended) return;
        // Before taking the monitor, because this ends a blocked write.
        sink.close();
        update(() -> ended = true);
    }

    private void fail() {
        ended = true;
        sink.close();
    }

    /** Always returns true. A slow client blocks the writing thread instead. */
    @Override
    public boolean isReady() {
        return true;
    }

    /**
     * Aborts the response because the connection is closing.
     *
     * @return whether an error response may be sent, because no partial response has been written
     */
    synchronized boolean abort() {
        boolean canSendError = ended || !started || pendingHead != null;
        ended = true;
        return canSendError;
    }

    /** Ends the response without waiting for a write, because the connection has been closed. */
    void cancel() {
        ended = true;
        charge.close();
        outcome.complete(fullyWritten);
    }

    @Override
    public boolean isEnded() {
        return ended;
    }

    /** Blocks until the response has ended. Returns false if the connection is closed first. */
    boolean awaitEnd() throws InterruptedException {
        while (!ended && sink.isOpen()) {
            try {
                outcome.get(1, TimeUnit.SECONDS);
            } catch (ExecutionException | TimeoutException e) {
                // Checks the connection again, which no thread is reading.
            }
        }
        return sink.isOpen();
    }

    private void append(ResponseHead head) {
        append(head.status() == 200 ? OK_STATUS_LINE : statusLine(head));
        append(head.fields().encodeHttp1());
        append(extraHeaders);
        append(DATE_PREFIX);
        append(DateTime.http1Bytes());
        if (closeConnection && head.status() != SWITCHING_PROTOCOLS) {
            append(CONNECTION_CLOSE_HEADER);
        }
    }

    private void append(byte[] bytes) {
        ensureCapacity(bytes.length);
        System.arraycopy(bytes, 0, buffer, bufferedBytes, bytes.length);
        bufferedBytes += bytes.length;
    }

    private void ensureCapacity(int length) {
        if (buffer.length - bufferedBytes < length) {
            int capacity =
                    Math.max(2 * buffer.length, bufferedBytes + length + GENERATED_HEADER_BYTES);
            buffer = Arrays.copyOf(buffer, capacity);
        }
    }

    /** Writes the buffer to the socket, and closes the connection if that fails. */
    private void flush() {
        if (bufferedBytes == 0) {
            return; // A deferred SendBatch flush may run after this response has ended and the next
            // has started, and must then not touch the socket.
        }
        try {
            sink.write(buffer, 0, bufferedBytes);
        } catch (IOException e) {
            fail();
        }
        buffer = EMPTY;
        bufferedBytes = 0;
        charge.forceResize(0);
    }

    static byte[] statusLine(ResponseHead head) {
        return ascii("HTTP/1.1 " + head.status() + " " + head.reasonPhrase() + "\r\n");
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
