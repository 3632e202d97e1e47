package io.quorate.api.http.http2;

import static java.util.Objects.requireNonNull;

import io.quorate.api.http.http2.frame.Http2ConnectionException;
import io.quorate.api.http.http2.frame.Http2ErrorCode;
import io.quorate.api.http.http2.frame.Http2Frames;
import io.quorate.api.http.memory.BufferCharge;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.http.memory.ServerMemory.Priority;
import io.quorate.api.http.memory.StallDetector;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * The outbound half of an HTTP/2 connection: the queues of its streams, a {@link FrameScheduler}
 * that applies flow control to them, and one write buffer.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>The stream window and the connection window are both debited under the lock when a DATA
 *       frame enters the write buffer, so concurrent responses never exceed them.
 *   <li>One thread at a time writes to the socket, without holding the lock. A thread that flushes
 *       while no write is in progress becomes the writer for a few rounds. Data that other threads
 *       add in the meantime goes out in the next round, which coalesces concurrent responses.
 *   <li>Streams with pending data are served round-robin, one frame each. A stream with an
 *       exhausted window does not block other streams.
 *   <li>No DATA is added once the write buffer holds {@link #MAX_BUFFER_BYTES}. The rest stays
 *       queued in its stream, and {@link #send} blocks while that queue exceeds its limit.
 *   <li>Control frames are never delayed. A peer that provokes more than {@link #MAX_CONTROL_BYTES}
 *       of them without reading is treated as a flood.
 *   <li>The queues and the write buffer are charged to the server's memory. An idle writer has no
 *       buffer.
 * </ul>
 *
 * <p>Thread-safe. Lock order: this lock, then the monitor of a call.
 */
public final class Http2Writer {
    /**
     * A stream is ready while fewer bytes than this are queued in it. grpc-java uses the same
     * threshold.
     */
    public static final int READY_THRESHOLD_BYTES = 32 << 10;

    /** The size of the chunks in which a large message is queued. */
    public static final int CHUNK_BYTES = 32 << 10;

    static final int MAX_BUFFER_BYTES = 64 << 10;
    static final int MAX_CONTROL_BYTES = 1 << 20;
    private static final int DEFAULT_HEADER_TABLE_BYTES = 4096;

    /** A dynamic table size update to zero (RFC 7541 §6.3). */
    private static final byte TABLE_SIZE_ZERO = 0x20;

    /**
     * The number of writes that a calling thread performs before it hands writing over to the
     * executor.
     */
    private static final int MAX_INLINE_WRITES = 4;

    private final ReentrantLock lock = new ReentrantLock();
    private final ByteSink sink;
    private final Executor executor;
    private final ServerMemory memory;
    private final BufferCharge charge;
    private final int maxStreamQueueBytes;
    private final Runnable onFailure;

    private final AtomicInteger activeTasks = new AtomicInteger();

    private final WriteBuffer buffer = new WriteBuffer(this::updateCharge);
    private final FrameScheduler scheduler;
    private int controlBytes;
    private boolean writing;
    private boolean closed;
    private boolean closeWhenDrained;
    private volatile boolean keepInputOpen;

    private int initialWindow = Http2Frames.DEFAULT_WINDOW_BYTES;

    /** Client streams that wait because of the server's SETTINGS_MAX_CONCURRENT_STREAMS. */
    private final ArrayDeque<OutboundStream> pendingStreams = new ArrayDeque<>(1);

    private long maxStreams = Long.MAX_VALUE;
    private int openStreamCount;
    private int nextStreamId = 1;
    private boolean newStreamsDisabled;

    private volatile boolean headerTableReduced;

    /**
     * Creates a writer.
     *
     * @param maxStreamQueueBytes the number of bytes queued in one stream above which senders block
     * @param overloadThresholdBytes the number of bytes queued in all streams above which {@link
     *     #isOverloaded()} returns true
     * @param onFailure called once, without the lock, if the sink throws
     * @param onOverloadCleared called under the lock when the overload ends; must return quickly
     */
    public Http2Writer(
            ByteSink sink,
            Executor executor,
            ServerMemory memory,
            int maxStreamQueueBytes,
            long overloadThresholdBytes,
            Runnable onFailure,
            Runnable onOverloadCleared) {
        this.sink = sink;
        this.executor = executor;
        this.memory = memory;
        this.charge = new BufferCharge(memory);
        this.maxStreamQueueBytes = maxStreamQueueBytes;
        this.onFailure = onFailure;
        this.scheduler =
                new FrameScheduler(
                        buffer,
                        this::withTableSizeUpdate,
                        maxStreamQueueBytes,
                        overloadThresholdBytes,
                        onOverloadCleared);
    }

    /** Creates a server stream with the peer's initial window. */
    public OutboundStream newServerStream(int id, OutboundStream.Listener listener) {
        lock.lock();
        try {
            return new OutboundStream(id, initialWindow, listener);
        } finally {
            lock.unlock();
        }
    }

    // ---- Client stream lifecycle

    /** Creates a client stream, which has no ID until {@link #openClientStream} opens it. */
    public OutboundStream newClientStream(OutboundStream.Listener listener) {
        return new OutboundStream(0, 0, listener);
    }

    /**
     * Opens a client stream. Its header block is buffered now, or as soon as the server's stream
     * limit allows. IDs are assigned here, under the lock, because they must increase on the wire
     * (RFC 9113 §5.1.1). The caller must flush.
     *
     * @return false if the connection opens no more streams, in which case nothing was sent
     */
    public boolean openClientStream(OutboundStream stream, byte[] headers) {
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
        while (!pendingStreams.isEmpty() && openStreamCount < maxStreams && !newStreamsDisabled) {
            OutboundStream stream = pendingStreams.poll();
            openStreamCount++;
            stream.id = nextStreamId;
            nextStreamId += 2;
            newStreamsDisabled = nextStreamId < 0;
            stream.sendWindow = initialWindow;
            stream.listener.onOpened(stream.id);
            scheduler.putHeaderBlock(stream.id, requireNonNull(stream.headers), false);
            stream.headers = null;
            scheduler.scheduleIfSendable(stream);
        }
        fillBuffer();
    }

    /** Sends END_STREAM after the messages queued so far. The caller must flush. */
    public void endAfterMessages(OutboundStream stream) {
        lock.lock();
        try {
            if (!stream.ended && !closed) {
                stream.endAfterMessages = true;
                scheduler.scheduleIfSendable(stream);
                fillBuffer();
            }
        } finally {
            lock.unlock();
        }
    }

    /**
     * Releases a closed client stream, so that a pending one can open. The caller must flush.
     *
     * @param reset whether to send RST_STREAM because one side of the stream is still open
     */
    public void releaseClientStream(OutboundStream stream, boolean reset, Http2ErrorCode code) {
        lock.lock();
        try {
            boolean endStreamSent = stream.ended;
            endAndDiscardOutput(stream);
            if (stream.id == 0 || stream.released) {
                return;
            }
            stream.released = true;
            openStreamCount--;
            if (!closed && (reset || !endStreamSent)) {
                buffer.put(Http2Frames.resetStream(stream.id, code));
            }
            openPendingStreams();
        } finally {
            lock.unlock();
        }
    }

    /** Applies the server's SETTINGS_MAX_CONCURRENT_STREAMS. */
    public void setMaxConcurrentStreams(long streams) {
        lock.lock();
        try {
            maxStreams = streams;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Makes {@link #openClientStream} fail from now on, after a GOAWAY. Pending streams are never
     * opened.
     */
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

    // ---- Sending

    /**
     * Queues a header block, a message and trailers, each of which may be null, and writes as much
     * as flow control allows. Blocks while the stream's queue exceeds its limit.
     *
     * @return false if the stream has ended and nothing was queued
     */
    public boolean send(
            OutboundStream stream,
            byte @Nullable [] headers,
            byte @Nullable [] message,
            byte @Nullable [] trailers) {
        boolean queued = offer(stream, headers, message, trailers);
        flush();
        return queued;
    }

    /** Queues the headers and the entire body of a response, followed by END_STREAM. */
    public boolean offerCompleteResponse(OutboundStream stream, byte[] headers, byte[] body) {
        lock.lock();
        try {
            stream.endAfterMessages = true;
            return offer(stream, headers, body, null);
        } finally {
            lock.unlock();
        }
    }

    /** Like {@link #send}, but the caller must flush. */
    public boolean offer(
            OutboundStream stream,
            byte @Nullable [] headers,
            byte @Nullable [] message,
            byte @Nullable [] trailers) {
        lock.lock();
        try {
            if (message != null && !awaitCapacity(stream, maxStreamQueueBytes)) {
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
                scheduler.addMessage(stream, message);
            }
            if (trailers != null) {
                stream.trailers = trailers;
                stream.responded = true;
            }
            scheduler.scheduleIfSendable(stream);
            fillBuffer();
            return true;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Returns whether the server has memory to queue a message. If memory is short, a peer that
     * keeps up with its output takes precedence over one that has a backlog.
     */
    public boolean hasMemoryFor(OutboundStream stream, int messageBytes) {
        if (memory.hasRoom(messageBytes, Priority.BULK)) return true;
        lock.lock();
        try {
            if (stream.pendingBytes + (long) messageBytes <= BufferCharge.FREE_BYTES) return true;
            boolean keepsUp =
                    scheduler.pendingBytes() == 0
                            && messageBytes
                                    <= Math.min(stream.sendWindow, scheduler.connectionWindow());
            return keepsUp && memory.hasRoom(messageBytes, Priority.NORMAL);
        } finally {
            lock.unlock();
        }
    }

    /** Blocks until {@link #hasMemoryFor} is true. Returns false if it gives up. */
    public boolean awaitMemoryFor(OutboundStream stream, int messageBytes) {
        return memory.await(() -> hasMemoryFor(stream, messageBytes), () -> hasEnded(stream));
    }

    /** Like {@link #awaitMemoryFor}, but the message may use the reserve. */
    public boolean awaitReserveFor(OutboundStream stream, int messageBytes) {
        return memory.await(
                () -> memory.hasRoom(messageBytes, Priority.ESSENTIAL), () -> hasEnded(stream));
    }

    /** Announces a message of the given size, which the caller then sends in chunks. */
    public void beginChunkedMessage(OutboundStream stream, long messageBytes) {
        lock.lock();
        try {
            stream.chunkedMessageEnd = stream.sentBytes + stream.pendingBytes + messageBytes;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Flushes, and blocks until less than one chunk is queued in the stream.
     *
     * @return false if the stream has ended
     */
    public boolean awaitChunkCapacity(OutboundStream stream) {
        flush();
        lock.lock();
        try {
            return awaitCapacity(stream, CHUNK_BYTES);
        } finally {
            lock.unlock();
        }
    }

    /** Returns how many more bytes flow control would let the stream send now; may be negative. */
    public long sendableBytes(OutboundStream stream) {
        lock.lock();
        try {
            return Math.min(
                    stream.sendWindow - stream.pendingBytes,
                    scheduler.connectionWindow() - scheduler.pendingBytes());
        } finally {
            lock.unlock();
        }
    }

    /** Returns whether the stream or the connection has ended, so that output is discarded. */
    public boolean hasEnded(OutboundStream stream) {
        lock.lock();
        try {
            return stream.ended || closed;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Returns whether the peer has stopped reading the stream for too long. Called once per {@link
     * StallDetector#CHECK_INTERVAL}.
     *
     * <p>A sender that is blocked may hold a pinned revision and memory of any pool. Otherwise the
     * stream holds only its queue, and may keep it while that memory is not contended.
     *
     * @param holdsReservation whether the stream holds a part of the requests pool
     */
    public boolean checkStalled(OutboundStream stream, boolean holdsReservation) {
        lock.lock();
        try {
            if (stream.pendingBytes == 0) {
                stream.stallDetector = null;
                return false;
            }
            if (stream.stallDetector == null) stream.stallDetector = new StallDetector();
            boolean evictable =
                    holdsReservation
                            || stream.blockedSenders > 0
                            || stream.isInChunkedMessage()
                            || scheduler.isOverloaded()
                            || memory.isLow();
            return stream.stallDetector.check(
                    evictable ? Math.min(stream.pendingBytes, CHUNK_BYTES) : 0,
                    stream.sentBytes,
                    scheduler.isOverloaded() || memory.isContended());
        } finally {
            lock.unlock();
        }
    }

    /**
     * Discards the stream's queued output and ends it with trailers. If a message has been partly
     * sent, resets the stream instead, because the truncated message would mask the status.
     *
     * @param trailersOnly the block to send if the response headers have not been sent; it includes
     *     them
     * @param trailers the block to send otherwise
     * @return true if the stream was reset, in which case {@link
     *     OutboundStream.Listener#onFinished} is not called
     */
    public boolean replaceWithTrailers(
            OutboundStream stream, byte[] trailersOnly, byte[] trailers) {
        lock.lock();
        try {
            if (stream.firstMessageOffset > 0 || stream.isInChunkedMessage()) {
                return abort(stream, Http2ErrorCode.CANCEL);
            }
            boolean headersSent = stream.responded && stream.headers == null;
            if (stream.ended || stream.trailers != null && stream.pendingBytes == 0) {
                return false;
            }
            // Trailers are not subject to flow control, so the stream no longer has to wait for the
            // connection window.
            scheduler.unscheduleIfBlocked(stream);
            scheduler.discardMessages(stream);
            stream.headers = null;
            stream.responded = true;
            stream.trailers = headersSent ? trailers : trailersOnly;
            stream.signalCapacity();
            scheduler.scheduleIfSendable(stream);
            fillBuffer();
            return false;
        } finally {
            lock.unlock();
        }
    }

    private boolean awaitCapacity(OutboundStream stream, int limitBytes) {
        while (stream.pendingBytes >= limitBytes && !stream.ended && !closed) {
            if (stream.capacityAvailable == null) {
                stream.capacityAvailable = lock.newCondition();
            }
            stream.blockedSenders++;
            stream.capacityAvailable.awaitUninterruptibly();
            stream.blockedSenders--;
        }
        return !stream.ended && !closed;
    }

    /**
     * Queues a control frame ahead of all DATA that is not yet in the write buffer. The caller must
     * flush.
     *
     * @throws Http2ConnectionException ENHANCE_YOUR_CALM if too many control frames are unsent
     */
    public void queueControlFrame(byte[] frame) throws Http2ConnectionException {
        lock.lock();
        try {
            if (closed) {
                return;
            }
            controlBytes += frame.length;
            if (controlBytes > MAX_CONTROL_BYTES
                    || controlBytes > BufferCharge.FREE_BYTES
                            && !memory.hasRoom(0, BufferCharge.priorityOf(controlBytes))) {
                throw new Http2ConnectionException(
                        Http2ErrorCode.ENHANCE_YOUR_CALM, "too many control frames");
            }
            buffer.put(frame);
        } finally {
            lock.unlock();
        }
    }

    /** Queues a control frame, such as GOAWAY, that is exempt from the flood limit. */
    public void queueUnlimitedControlFrame(byte[] frame) {
        lock.lock();
        try {
            if (!closed) {
                buffer.put(frame);
            }
        } finally {
            lock.unlock();
        }
    }

    /**
     * Discards the stream's queued output and sends RST_STREAM. Returns false if the stream had
     * already ended.
     */
    public boolean abort(OutboundStream stream, Http2ErrorCode code) {
        lock.lock();
        try {
            if (!endAndDiscardOutput(stream)) {
                return false;
            }
            if (!closed) {
                buffer.put(Http2Frames.resetStream(stream.id, code));
            }
            return true;
        } finally {
            lock.unlock();
        }
    }

    /** Discards the queued output of a stream that the peer has reset. */
    public void discard(OutboundStream stream) {
        lock.lock();
        try {
            endAndDiscardOutput(stream);
        } finally {
            lock.unlock();
        }
    }

    private boolean endAndDiscardOutput(OutboundStream stream) {
        if (stream.ended) {
            return false;
        }
        stream.ended = true;
        if (stream.id == 0) {
            pendingStreams.remove(stream);
        }
        // Otherwise a peer could fill the queues by opening and resetting streams while keeping the
        // window closed.
        scheduler.unschedule(stream);
        scheduler.discardMessages(stream);
        stream.headers = null;
        stream.trailers = null;
        stream.signalCapacity();
        updateCharge();
        return true;
    }

    /** Records that the client has sent END_STREAM, so that no RST_STREAM follows the trailers. */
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

    /**
     * Returns whether less than 32 KiB is queued in the stream. A result of false is followed by
     * one call to {@link OutboundStream.Listener#onWritable}.
     */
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

    /** Returns whether the output queued in all streams exceeds the connection's limit. */
    public boolean isOverloaded() {
        lock.lock();
        try {
            return scheduler.isOverloaded() && !closed;
        } finally {
            lock.unlock();
        }
    }

    public long pendingBytes() {
        lock.lock();
        try {
            return scheduler.pendingBytes();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Returns whether a HEADERS or DATA frame has been sent since the previous call. Used to
     * enforce gRPC's ping policy.
     */
    public boolean getAndClearStreamFramesSent() {
        lock.lock();
        try {
            return scheduler.getAndClearStreamFramesSent();
        } finally {
            lock.unlock();
        }
    }

    public void increaseConnectionWindow(int increment) throws Http2ConnectionException {
        lock.lock();
        try {
            scheduler.increaseConnectionWindow(increment);
            fillBuffer();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Applies a WINDOW_UPDATE to a stream.
     *
     * @return false if the window exceeds 2^31-1, which is a stream error
     */
    public boolean increaseStreamWindow(OutboundStream stream, int increment) {
        lock.lock();
        try {
            stream.sendWindow += increment;
            if (stream.sendWindow > Integer.MAX_VALUE) {
                return false;
            }
            scheduler.scheduleIfSendable(stream);
            fillBuffer();
            return true;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Applies the peer's SETTINGS_INITIAL_WINDOW_SIZE, which also adjusts the windows of open
     * streams.
     *
     * @param streams supplies the open streams; called under the lock, so that a stream opened
     *     concurrently is not missed
     */
    public void setInitialWindowSize(int size, Supplier<Collection<OutboundStream>> streams)
            throws Http2ConnectionException {
        lock.lock();
        try {
            long delta = (long) size - initialWindow;
            initialWindow = size;
            for (OutboundStream stream : streams.get()) {
                stream.sendWindow += delta;
                if (stream.sendWindow > Integer.MAX_VALUE) {
                    throw new Http2ConnectionException(
                            Http2ErrorCode.FLOW_CONTROL_ERROR, "stream window exceeds 2^31-1");
                }
                scheduler.scheduleIfSendable(stream);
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
        byte[] updatedBlock = new byte[1 + block.length];
        updatedBlock[0] = TABLE_SIZE_ZERO;
        System.arraycopy(block, 0, updatedBlock, 1, block.length);
        return updatedBlock;
    }

    public void setMaxFrameSize(int size) {
        lock.lock();
        try {
            scheduler.setMaxFrameSize(size);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Writes the buffer on the calling thread, unless another thread is already writing. May block
     * on the socket.
     */
    public void flush() {
        lock.lock();
        try {
            if (writing || closed || buffer.length() == 0) {
                return;
            }
            writing = true;
        } finally {
            lock.unlock();
        }
        drain(MAX_INLINE_WRITES);
    }

    /**
     * Like {@link #flush}, but if other calls have active tasks, flushes on an executor thread that
     * runs after them, so that their output shares the write. For a short response, the socket
     * write is the dominant cost.
     */
    public void flushCoalesced() {
        if (activeTasks.get() > 1) {
            flushAsync();
        } else {
            flush();
        }
    }

    /** Records that a call's task has been submitted and may produce output soon. */
    public void taskStarted() {
        activeTasks.incrementAndGet();
    }

    public void taskFinished() {
        activeTasks.decrementAndGet();
    }

    /**
     * Flushes on an executor thread. Used by the reader thread and timers, which must not block.
     */
    public void flushAsync() {
        lock.lock();
        try {
            if (writing || closed || buffer.length() == 0 && !closeWhenDrained) {
                return;
            }
            writing = true;
        } finally {
            lock.unlock();
        }
        executor.execute(() -> drain(Integer.MAX_VALUE));
    }

    /** Closes the sink as soon as all queued output has been written. */
    public void closeWhenDrained() {
        lock.lock();
        try {
            closeWhenDrained = true;
        } finally {
            lock.unlock();
        }
        flushAsync();
    }

    /** Like {@link #closeWhenDrained}, but with {@link ByteSink#closeOutput}. */
    public void closeOutputWhenDrained() {
        keepInputOpen = true;
        closeWhenDrained();
    }

    /** Shuts down immediately: discards queued output and unblocks waiting senders. */
    public void shutDown(Collection<OutboundStream> streams) {
        lock.lock();
        try {
            closed = true;
            for (OutboundStream stream : streams) {
                endAndDiscardOutput(stream);
            }
            scheduler.clear();
            buffer.clear();
            charge.close();
        } finally {
            lock.unlock();
        }
    }

    /** Any failure closes the connection. Otherwise, no thread would ever write again. */
    private void drain(int maxRounds) {
        try {
            writeRounds(maxRounds);
        } catch (IOException e) {
            // Not logged, because disconnects are routine. The connection's calls are cancelled.
            onWriteFailed();
        } catch (RuntimeException | Error e) {
            onWriteFailed();
            throw e;
        }
    }

    private void writeRounds(int maxRounds) throws IOException {
        for (int round = 0; ; round++) {
            byte[] filledBuffer;
            int count;
            lock.lock();
            try {
                fillBuffer();
                if (buffer.length() == 0 || closed) {
                    writing = false;
                    buffer.release();
                    if (!closeWhenDrained || scheduler.hasReadyStreams() && !closed) {
                        return;
                    }
                    break;
                }
                if (round == maxRounds) {
                    executor.execute(() -> drain(Integer.MAX_VALUE));
                    return;
                }
                count = buffer.length();
                filledBuffer = buffer.swap();
                controlBytes = 0;
            } finally {
                lock.unlock();
            }
            sink.write(filledBuffer, 0, count);
        }
        if (keepInputOpen) sink.closeOutput();
        else sink.close();
    }

    private void onWriteFailed() {
        lock.lock();
        try {
            writing = false;
            closed = true;
        } finally {
            lock.unlock();
        }
        onFailure.run();
    }

    private void updateCharge() {
        charge.forceResize(scheduler.pendingBytes() + buffer.capacityBytes());
    }

    private void fillBuffer() {
        scheduler.fillBuffer();
        updateCharge();
    }
}
