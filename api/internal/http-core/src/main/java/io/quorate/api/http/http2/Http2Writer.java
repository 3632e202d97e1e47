package io.quorate.api.http.http2;

import io.quorate.api.http.grpc.server.GrpcServerSettings;
import io.quorate.api.http.http2.frame.Http2ConnectionException;
import io.quorate.api.http.http2.frame.Http2ErrorCode;
import io.quorate.api.http.http2.frame.Http2Frames;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * The sending half of a connection: flow-control windows, the queues of its streams, and one write
 * buffer.
 *
 * <p>Laws:
 *
 * <ul>
 *   <li>Both windows are reserved under the one lock at the moment a DATA frame is put into the
 *       write buffer, so concurrent answers never overshoot.
 *   <li>The socket is written by one thread at a time, without the lock. A thread that adds bytes
 *       while none writes becomes the writer for a few rounds; what others add meanwhile leaves
 *       with the next round, so concurrent answers share writes.
 *   <li>Streams with something to send take turns, a frame each. A stream whose window is shut
 *       waits by itself and holds up nobody.
 *   <li>The write buffer takes no DATA above {@link #MAX_BUFFER_BYTES}; the rest stays with its
 *       stream, where {@link #send} blocks above the stream's limit.
 *   <li>Control frames never wait. When a peer makes us produce more than {@link
 *       #MAX_CONTROL_BYTES} of them without reading any, that is a flood.
 * </ul>
 *
 * Thread-safe. Lock order: this lock, then a call's.
 */
public final class Http2Writer {
    /** A stream is ready while less than this waits in it; the number grpc-java uses. */
    public static final int READY_THRESHOLD_BYTES = 32 << 10;

    static final int MAX_BUFFER_BYTES = 128 << 10;
    static final int MAX_CONTROL_BYTES = 1 << 20;
    private static final int INITIAL_BUFFER_BYTES = 8 << 10;
    private static final int DEFAULT_HEADER_TABLE_BYTES = 4096;

    /** A dynamic table size update to zero (RFC 7541 §6.3). */
    private static final byte TABLE_SIZE_ZERO = 0x20;

    /**
     * Writes a caller's thread does for others before it hands the writing to a thread of its own.
     */
    private static final int MAX_INLINE_WRITES = 4;

    private final ReentrantLock lock = new ReentrantLock();
    private final ByteSink sink;
    private final Executor executor;
    private final LongConsumer sentBytes;
    private final int maxStreamQueueBytes;
    private final Runnable onFailure;
    private final Runnable onOverloadCleared;
    private final long overloadThresholdBytes;

    private final AtomicInteger activeTasks = new AtomicInteger();

    private byte[] buffer = new byte[INITIAL_BUFFER_BYTES];
    private byte[] spare = new byte[INITIAL_BUFFER_BYTES];
    private int length;
    private int controlBytes;
    private boolean writing;
    private boolean closed;
    private boolean closeWhenDrained;

    private long connectionWindow = Http2Frames.DEFAULT_WINDOW_BYTES;
    private int initialWindow = Http2Frames.DEFAULT_WINDOW_BYTES;
    private int maxFrameBytes = Http2Frames.DEFAULT_MAX_FRAME_BYTES;
    private final ArrayDeque<OutboundStream> ready = new ArrayDeque<>();

    /** Ready but for the connection's window; served first, in order, when the window opens. */
    private final ArrayDeque<OutboundStream> blockedOnConnectionWindow = new ArrayDeque<>();

    /** Client side: streams the server's SETTINGS_MAX_CONCURRENT_STREAMS keeps waiting. */
    private final ArrayDeque<OutboundStream> pendingStreams = new ArrayDeque<>();

    private long maxStreams = GrpcServerSettings.UNLIMITED_STREAMS;
    private int openStreams;
    private int nextStreamId = 1;
    private boolean newStreamsDisabled;

    private long pendingBytes;
    private boolean overloaded;
    private boolean streamFramesSent;
    private volatile boolean headerTableReduced;

    /**
     * @param maxStreamQueueBytes bytes waiting in one stream above which senders block
     * @param overloadThresholdBytes bytes waiting in all streams above which {@link #overloaded} is
     *     true
     * @param onFailure called once, without the lock, when the sink throws
     * @param onOverloadCleared called under the lock when {@code overloaded} ends; short
     */
    public Http2Writer(
            ByteSink sink,
            Executor executor,
            LongConsumer sentBytes,
            int maxStreamQueueBytes,
            long overloadThresholdBytes,
            Runnable onFailure,
            Runnable onOverloadCleared) {
        this.sink = sink;
        this.executor = executor;
        this.sentBytes = sentBytes;
        this.maxStreamQueueBytes = maxStreamQueueBytes;
        this.overloadThresholdBytes = overloadThresholdBytes;
        this.onFailure = onFailure;
        this.onOverloadCleared = onOverloadCleared;
    }

    /** A new stream with the peer's initial window. */
    public OutboundStream newServerStream(int id, OutboundStream.Listener listener) {
        lock.lock();
        try {
            return new OutboundStream(id, initialWindow, listener);
        } finally {
            lock.unlock();
        }
    }

    // ---- a client's streams: opened, half-closed, reset, released

    /** A client's stream, without an id until {@link #start}. */
    public OutboundStream newClientStream(OutboundStream.Listener listener) {
        return new OutboundStream(0, 0, listener);
    }

    /**
     * Opens a client's stream: its header block is put into the buffer now, or when the server
     * allows one more. Ids must rise on the wire (RFC 9113 §5.1.1), so they are given here, under
     * the lock. The caller flushes.
     *
     * @return false when the connection opens no more streams; the request has not left
     */
    public boolean start(OutboundStream stream, byte[] headers) {
        lock.lock();
        try {
            if (closed || newStreamsDisabled || stream.ended) {
                return false;
            }
            stream.headers = headers;
            pendingStreams.add(stream);
            openPendingStreams();
            return true;
        } finally {
            lock.unlock();
        }
    }

    private void openPendingStreams() {
        while (!pendingStreams.isEmpty() && openStreams < maxStreams && !newStreamsDisabled) {
            OutboundStream stream = pendingStreams.poll();
            openStreams++;
            stream.id = nextStreamId;
            nextStreamId += 2;
            newStreamsDisabled = nextStreamId < 0;
            stream.window = initialWindow;
            stream.listener.onOpened(stream.id);
            putHeaderBlock(stream.id, stream.headers, false);
            stream.headers = null;
            enqueue(stream);
        }
        fillBuffer();
    }

    /** The stream ends after the messages queued so far. The caller flushes. */
    public void endAfterMessages(OutboundStream stream) {
        lock.lock();
        try {
            if (!stream.ended && !closed) {
                stream.endAfterMessages = true;
                enqueue(stream);
                fillBuffer();
            }
        } finally {
            lock.unlock();
        }
    }

    /**
     * A client's stream is over: lets another take its place. The caller flushes.
     *
     * @param reset whether the server must be told, because one of the two sides is still open
     */
    public void release(OutboundStream stream, boolean reset, Http2ErrorCode code) {
        lock.lock();
        try {
            boolean endStreamSent = stream.ended;
            drop(stream);
            if (stream.id == 0 || stream.released) {
                return;
            }
            stream.released = true;
            openStreams--;
            if (!closed && (reset || !endStreamSent)) {
                byte[] frame = Http2Frames.resetStream(stream.id, code);
                put(frame, 0, frame.length);
            }
            openPendingStreams();
        } finally {
            lock.unlock();
        }
    }

    /** The server allows this many open streams. */
    public void setMaxConcurrentStreams(long streams) {
        lock.lock();
        try {
            maxStreams = streams;
        } finally {
            lock.unlock();
        }
    }

    /** The server goes away: {@link #start} fails from now on. Waiting streams stay unopened. */
    public void disableNewStreams() {
        lock.lock();
        try {
            newStreamsDisabled = true;
        } finally {
            lock.unlock();
        }
    }

    public boolean canOpenStreams() {
        lock.lock();
        try {
            return !newStreamsDisabled && !closed;
        } finally {
            lock.unlock();
        }
    }

    // ---- sending

    /**
     * Queues a header block, a message and trailers, each of which may be null, and writes what the
     * windows allow. Blocks while the stream already holds more than its limit.
     *
     * @return false when the stream has ended and nothing was queued
     */
    public boolean send(OutboundStream stream, byte[] headers, byte[] message, byte[] trailers) {
        boolean queued = offer(stream, headers, message, trailers);
        flush();
        return queued;
    }

    /** Queues the head of an answer and all of its body; the stream ends with it. */
    public boolean offerLast(OutboundStream stream, byte[] headers, byte[] body) {
        lock.lock();
        try {
            stream.endAfterMessages = true;
            return offer(stream, headers, body, null);
        } finally {
            lock.unlock();
        }
    }

    /** As {@link #send} without writing: the caller flushes. */
    public boolean offer(OutboundStream stream, byte[] headers, byte[] message, byte[] trailers) {
        lock.lock();
        try {
            if (message != null && !awaitCapacity(stream)) {
                return false;
            }
            if (stream.ended || closed || stream.trailers != null) {
                return false;
            }
            if (headers != null) {
                stream.headers = headers;
                stream.responded = true;
            }
            if (message != null) {
                stream.messages.add(message);
                stream.pendingBytes += message.length;
                pendingBytes += message.length;
                overloaded |= pendingBytes > overloadThresholdBytes;
            }
            if (trailers != null) {
                stream.trailers = trailers;
                stream.responded = true;
            }
            enqueue(stream);
            fillBuffer();
            return true;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Ends the stream with trailers instead of what still waits; when a message has been sent in
     * part, with RST_STREAM, because trailers after half a message would hide the reason.
     *
     * @param trailersOnly for a stream that has not been answered, includes the response headers
     * @param trailers for one that has
     * @return true when the stream was reset, so that {@code finished} will not be called
     */
    public boolean replaceWithTrailers(
            OutboundStream stream, byte[] trailersOnly, byte[] trailers) {
        lock.lock();
        try {
            if (stream.offset > 0) {
                return abort(stream, Http2ErrorCode.CANCEL);
            }
            boolean headersSent = stream.responded && stream.headers == null;
            if (stream.ended || stream.trailers != null && stream.pendingBytes == 0) {
                return false;
            }
            // Trailers do not wait for the connection's window.
            if (stream.queued && blockedOnConnectionWindow.remove(stream)) stream.queued = false;
            subtractPending(stream.pendingBytes);
            stream.pendingBytes = 0;
            stream.messages.clear();
            stream.headers = null;
            stream.responded = true;
            stream.trailers = headersSent ? trailers : trailersOnly;
            signalCapacity(stream);
            enqueue(stream);
            fillBuffer();
            return false;
        } finally {
            lock.unlock();
        }
    }

    private boolean awaitCapacity(OutboundStream stream) {
        while (stream.pendingBytes >= maxStreamQueueBytes && !stream.ended && !closed) {
            if (stream.capacityAvailable == null) {
                stream.capacityAvailable = lock.newCondition();
            }
            stream.capacityAvailable.awaitUninterruptibly();
        }
        return !stream.ended && !closed;
    }

    /** Queues a control frame ahead of all DATA not yet in the buffer. The caller flushes. */
    public void queueControlFrame(byte[] frame) throws Http2ConnectionException {
        lock.lock();
        try {
            if (closed) {
                return;
            }
            controlBytes += frame.length;
            if (controlBytes > MAX_CONTROL_BYTES) {
                throw new Http2ConnectionException(
                        Http2ErrorCode.ENHANCE_YOUR_CALM, "too many control frames");
            }
            put(frame, 0, frame.length);
        } finally {
            lock.unlock();
        }
    }

    /** Queues a GOAWAY or another frame that no flood may stop. */
    public void queueUnlimitedControlFrame(byte[] frame) {
        lock.lock();
        try {
            if (!closed) {
                put(frame, 0, frame.length);
            }
        } finally {
            lock.unlock();
        }
    }

    /** Drops what the stream still has to send and sends RST_STREAM, if it has not ended. */
    public boolean abort(OutboundStream stream, Http2ErrorCode code) {
        lock.lock();
        try {
            if (!drop(stream)) {
                return false;
            }
            if (!closed) {
                byte[] frame = Http2Frames.resetStream(stream.id, code);
                put(frame, 0, frame.length);
            }
            return true;
        } finally {
            lock.unlock();
        }
    }

    /** The peer reset the stream: drops what it still has to send. */
    public void discard(OutboundStream stream) {
        lock.lock();
        try {
            drop(stream);
        } finally {
            lock.unlock();
        }
    }

    private boolean drop(OutboundStream stream) {
        if (stream.ended) {
            return false;
        }
        stream.ended = true;
        if (stream.id == 0) {
            pendingStreams.remove(stream);
        }
        if (stream.queued) {
            // A peer that opens, resets and never opens the window must not fill the queues.
            ready.remove(stream);
            blockedOnConnectionWindow.remove(stream);
            stream.queued = false;
        }
        subtractPending(stream.pendingBytes);
        stream.pendingBytes = 0;
        stream.messages.clear();
        stream.headers = null;
        stream.trailers = null;
        signalCapacity(stream);
        return true;
    }

    /** The client has sent END_STREAM: no RST_STREAM is needed after the trailers. */
    public void markRemoteClosed(OutboundStream stream) {
        lock.lock();
        try {
            stream.remoteClosed = true;
        } finally {
            lock.unlock();
        }
    }

    public boolean hasResponded(OutboundStream stream) {
        lock.lock();
        try {
            return stream.responded;
        } finally {
            lock.unlock();
        }
    }

    /** True while less than 32 KiB waits in the stream; a false is followed by one writable(). */
    public boolean isReady(OutboundStream stream) {
        lock.lock();
        try {
            if (stream.ended || closed) {
                return false;
            }
            boolean full = stream.pendingBytes >= READY_THRESHOLD_BYTES;
            stream.notifyWhenWritable |= full;
            return !full;
        } finally {
            lock.unlock();
        }
    }

    /** True while more answers wait than the connection's limit. */
    public boolean isOverloaded() {
        lock.lock();
        try {
            return overloaded && !closed;
        } finally {
            lock.unlock();
        }
    }

    public long pendingBytes() {
        lock.lock();
        try {
            return pendingBytes;
        } finally {
            lock.unlock();
        }
    }

    /**
     * True when a HEADERS or DATA frame went out since the last call; see {@code
     * KeepAliveEnforcer}.
     */
    public boolean takeStreamFramesSent() {
        lock.lock();
        try {
            boolean sent = streamFramesSent;
            streamFramesSent = false;
            return sent;
        } finally {
            lock.unlock();
        }
    }

    public void connectionWindowUpdate(int increment) throws Http2ConnectionException {
        lock.lock();
        try {
            connectionWindow += increment;
            if (connectionWindow > Integer.MAX_VALUE) {
                throw new Http2ConnectionException(
                        Http2ErrorCode.FLOW_CONTROL_ERROR, "connection window over 2^31-1");
            }
            fillBuffer();
        } finally {
            lock.unlock();
        }
    }

    /**
     * @return false when the window went over 2^31-1, which is an error of the stream
     */
    public boolean streamWindowUpdate(OutboundStream stream, int increment) {
        lock.lock();
        try {
            stream.window += increment;
            if (stream.window > Integer.MAX_VALUE) {
                return false;
            }
            enqueue(stream);
            fillBuffer();
            return true;
        } finally {
            lock.unlock();
        }
    }

    /**
     * The peer's SETTINGS_INITIAL_WINDOW_SIZE changes the windows of open streams too.
     *
     * @param streams called under the lock, so that a stream opened concurrently is not missed
     */
    public void setInitialWindowSize(int size, Supplier<Collection<OutboundStream>> streams)
            throws Http2ConnectionException {
        lock.lock();
        try {
            long delta = (long) size - initialWindow;
            initialWindow = size;
            for (OutboundStream stream : streams.get()) {
                stream.window += delta;
                if (stream.window > Integer.MAX_VALUE) {
                    throw new Http2ConnectionException(
                            Http2ErrorCode.FLOW_CONTROL_ERROR, "stream window over 2^31-1");
                }
                enqueue(stream);
            }
        } finally {
            lock.unlock();
        }
    }

    /** Receives the parameters of a SETTINGS frame. */
    @FunctionalInterface
    public interface SettingHandler {
        void apply(int id, int value) throws Http2ConnectionException;
    }

    /**
     * Applies a SETTINGS frame and queues its acknowledgment atomically (RFC 9113 §6.5.3). Frames
     * before the acknowledgment obey the old values, and frames after it the new ones.
     *
     * @param handler invoked under the lock for each parameter, in order
     */
    public void applySettings(byte[] payload, int offset, int length, SettingHandler handler)
            throws Http2ConnectionException {
        lock.lock();
        try {
            for (int i = offset; i < offset + length; i += 6) {
                handler.apply(
                        (payload[i] & 255) << 8 | payload[i + 1] & 255,
                        Http2Frames.getInt(payload, i + 2));
            }
            queueControlFrame(Http2Frames.settingsAck());
            openPendingStreams();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Applies the peer's SETTINGS_HEADER_TABLE_SIZE. The dynamic table is never used, but a peer
     * that reduces it expects a dynamic table size update (RFC 9113 §4.3.1).
     */
    public void setHeaderTableSize(int unsignedBytes) {
        if (unsignedBytes >= 0 && unsignedBytes < DEFAULT_HEADER_TABLE_BYTES) {
            headerTableReduced = true;
        }
    }

    /** Returns the header block, preceded by a dynamic table size update if the peer needs one. */
    public byte[] withTableSizeUpdate(byte[] block) {
        if (!headerTableReduced) return block;
        byte[] updated = new byte[1 + block.length];
        updated[0] = TABLE_SIZE_ZERO;
        System.arraycopy(block, 0, updated, 1, block.length);
        return updated;
    }

    public void setMaxFrameSize(int size) {
        lock.lock();
        try {
            // Larger frames would only make one stream's turn longer.
            maxFrameBytes = Math.min(size, Http2Frames.DEFAULT_MAX_FRAME_BYTES);
        } finally {
            lock.unlock();
        }
    }

    /** Writes what is in the buffer, unless somebody else is at it; blocks on the socket. */
    public void flush() {
        lock.lock();
        try {
            if (writing || closed || length == 0) {
                return;
            }
            writing = true;
        } finally {
            lock.unlock();
        }
        drain(MAX_INLINE_WRITES);
    }

    /**
     * As {@link #flush}; when other calls have their turn too, by another thread that runs behind
     * them, so that what they send leaves with the same write. A write to a socket costs more than
     * all else about a short answer.
     */
    public void flushCoalesced() {
        if (activeTasks.get() > 1) {
            flushAsync();
        } else {
            flush();
        }
    }

    /** A call's turn begins, on a thread that will run soon: it may send. */
    public void taskStarted() {
        activeTasks.incrementAndGet();
    }

    public void taskFinished() {
        activeTasks.decrementAndGet();
    }

    /** As {@link #flush}, by another thread: for the reader and timers, which must not block. */
    public void flushAsync() {
        lock.lock();
        try {
            if (writing || closed || length == 0 && !closeWhenDrained) {
                return;
            }
            writing = true;
        } finally {
            lock.unlock();
        }
        executor.execute(() -> drain(Integer.MAX_VALUE));
    }

    /** Closes the sink once all that is queued has left, or at once when nothing is. */
    public void closeWhenDrained() {
        lock.lock();
        try {
            closeWhenDrained = true;
        } finally {
            lock.unlock();
        }
        flushAsync();
    }

    /** Ends everything now: queued bytes are dropped, waiting senders return. */
    public void shutDown(Collection<OutboundStream> streams) {
        lock.lock();
        try {
            closed = true;
            for (OutboundStream stream : streams) {
                drop(stream);
            }
            ready.clear();
            blockedOnConnectionWindow.clear();
            length = 0;
        } finally {
            lock.unlock();
        }
    }

    private void drain(int rounds) {
        for (int round = 0; ; round++) {
            byte[] toWrite;
            int count;
            lock.lock();
            try {
                fillBuffer();
                if (length == 0 || closed) {
                    writing = false;
                    shrink();
                    if (!closeWhenDrained || !ready.isEmpty() && !closed) {
                        return;
                    }
                    break;
                }
                if (round == rounds) {
                    executor.execute(() -> drain(Integer.MAX_VALUE));
                    return;
                }
                toWrite = buffer;
                count = length;
                buffer = spare;
                spare = toWrite;
                length = 0;
                controlBytes = 0;
            } finally {
                lock.unlock();
            }
            if (!write(toWrite, count)) {
                return;
            }
        }
        sink.close();
    }

    private boolean write(byte[] bytes, int count) {
        try {
            sink.write(bytes, 0, count);
            sentBytes.accept(count);
            return true;
        } catch (IOException e) {
            // Not logged: a peer that goes away is no news; its calls learn it by being cancelled.
            lock.lock();
            try {
                writing = false;
                closed = true;
            } finally {
                lock.unlock();
            }
            onFailure.run();
            return false;
        }
    }

    private void shrink() {
        if (buffer.length > INITIAL_BUFFER_BYTES) {
            buffer = new byte[INITIAL_BUFFER_BYTES];
        }
        if (spare.length > INITIAL_BUFFER_BYTES) {
            spare = new byte[INITIAL_BUFFER_BYTES];
        }
    }

    private void enqueue(OutboundStream stream) {
        if (!stream.queued && !stream.ended && stream.isSendable()) {
            stream.queued = true;
            ready.add(stream);
        }
    }

    /** Moves frames from the streams into the buffer, a DATA frame for each stream in turn. */
    private void fillBuffer() {
        while (length < MAX_BUFFER_BYTES) {
            OutboundStream stream =
                    connectionWindow > 0 && !blockedOnConnectionWindow.isEmpty()
                            ? blockedOnConnectionWindow.poll()
                            : ready.poll();
            if (stream == null) return;
            if (stream.ended) {
                stream.queued = false;
                continue;
            }
            if (stream.headers != null) {
                putHeaderBlock(stream.id, stream.headers, false);
                stream.headers = null;
            }
            if (stream.pendingBytes > 0 && stream.window > 0 && connectionWindow > 0) {
                putData(stream);
            }
            if (stream.pendingBytes == 0 && stream.trailers != null) {
                putTrailers(stream);
            }
            if (stream.pendingBytes == 0 && stream.endAfterMessages && !stream.ended) {
                ensureCapacity(Http2Frames.HEADER_BYTES);
                Http2Frames.putHeader(
                        buffer,
                        length,
                        0,
                        Http2Frames.DATA,
                        Http2Frames.FLAG_END_STREAM,
                        stream.id);
                length += Http2Frames.HEADER_BYTES;
                onEndStreamSent(stream);
            }
            if (stream.ended || !stream.isSendable()) {
                stream.queued = false;
            } else if (connectionWindow > 0) {
                ready.add(stream);
            } else {
                blockedOnConnectionWindow.add(stream);
            }
        }
    }

    private void putData(OutboundStream stream) {
        int count =
                (int)
                        Math.min(
                                Math.min(stream.pendingBytes, maxFrameBytes),
                                Math.min(stream.window, connectionWindow));
        stream.window -= count;
        connectionWindow -= count;
        ensureCapacity(Http2Frames.HEADER_BYTES + count);
        boolean end = stream.endAfterMessages && count == stream.pendingBytes;
        Http2Frames.putHeader(
                buffer,
                length,
                count,
                Http2Frames.DATA,
                end ? Http2Frames.FLAG_END_STREAM : 0,
                stream.id);
        length += Http2Frames.HEADER_BYTES;
        streamFramesSent = true;
        for (int remaining = count; remaining > 0; ) {
            byte[] message = stream.messages.peek();
            int chunkBytes = Math.min(remaining, message.length - stream.offset);
            System.arraycopy(message, stream.offset, buffer, length, chunkBytes);
            length += chunkBytes;
            remaining -= chunkBytes;
            stream.offset += chunkBytes;
            if (stream.offset == message.length) {
                stream.messages.poll();
                stream.offset = 0;
            }
        }
        stream.pendingBytes -= count;
        subtractPending(count);
        if (stream.pendingBytes < maxStreamQueueBytes) {
            signalCapacity(stream);
        }
        if (stream.notifyWhenWritable && stream.pendingBytes < READY_THRESHOLD_BYTES) {
            stream.notifyWhenWritable = false;
            stream.listener.onWritable();
        }
        if (end) {
            onEndStreamSent(stream);
        }
    }

    private void onEndStreamSent(OutboundStream stream) {
        if (stream.serverSide && !stream.remoteClosed) {
            putResetNoError(stream);
        }
        stream.ended = true;
        stream.listener.onFinished();
    }

    private void subtractPending(int bytes) {
        pendingBytes -= bytes;
        if (overloaded && pendingBytes <= overloadThresholdBytes / 2) {
            overloaded = false;
            onOverloadCleared.run();
        }
    }

    private static void signalCapacity(OutboundStream stream) {
        if (stream.capacityAvailable != null) {
            stream.capacityAvailable.signalAll();
        }
    }

    private void putTrailers(OutboundStream stream) {
        putHeaderBlock(stream.id, stream.trailers, true);
        stream.trailers = null;
        if (!stream.remoteClosed) {
            putResetNoError(stream);
        }
        stream.ended = true;
        stream.listener.onFinished();
    }

    /** The answer is complete: NO_ERROR asks the client to stop sending (RFC 9113 §8.1). */
    private void putResetNoError(OutboundStream stream) {
        byte[] reset = Http2Frames.resetStream(stream.id, Http2ErrorCode.NO_ERROR);
        put(reset, 0, reset.length);
    }

    private void putHeaderBlock(int stream, byte[] fields, boolean endStream) {
        byte[] block = withTableSizeUpdate(fields);
        streamFramesSent = true;
        int position = 0;
        int type = Http2Frames.HEADERS;
        int flags = endStream ? Http2Frames.FLAG_END_STREAM : 0;
        do {
            int count = Math.min(block.length - position, maxFrameBytes);
            boolean last = position + count == block.length;
            ensureCapacity(Http2Frames.HEADER_BYTES + count);
            Http2Frames.putHeader(
                    buffer,
                    length,
                    count,
                    type,
                    flags | (last ? Http2Frames.FLAG_END_HEADERS : 0),
                    stream);
            System.arraycopy(block, position, buffer, length + Http2Frames.HEADER_BYTES, count);
            length += Http2Frames.HEADER_BYTES + count;
            position += count;
            type = Http2Frames.CONTINUATION;
            flags = 0;
        } while (position < block.length);
    }

    private void put(byte[] bytes, int offset, int count) {
        ensureCapacity(count);
        System.arraycopy(bytes, offset, buffer, length, count);
        length += count;
    }

    private void ensureCapacity(int count) {
        if (buffer.length < length + count) {
            byte[] larger = new byte[Math.max(buffer.length * 2, length + count)];
            System.arraycopy(buffer, 0, larger, 0, length);
            buffer = larger;
        }
    }
}
