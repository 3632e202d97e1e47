package io.quorate.api.http.http2;

import static io.quorate.api.http.http2.Http2Writer.MAX_BUFFER_BYTES;
import static io.quorate.api.http.http2.Http2Writer.READY_THRESHOLD_BYTES;

import static java.util.Objects.requireNonNull;

import io.quorate.api.http.http2.frame.Http2ConnectionException;
import io.quorate.api.http.http2.frame.Http2ErrorCode;
import io.quorate.api.http.http2.frame.Http2Frames;

import java.util.ArrayDeque;
import java.util.function.UnaryOperator;

/**
 * Moves the queued output of a connection's streams into its write buffer, round-robin and within
 * the flow-control windows (RFC 9113 §5.2). Guarded by the lock of its {@link Http2Writer}.
 */
final class FrameScheduler {
    private final WriteBuffer buffer;
    private final UnaryOperator<byte[]> withTableSizeUpdate;
    private final int maxStreamQueueBytes;
    private final long overloadThresholdBytes;
    private final Runnable onOverloadCleared;

    private final ArrayDeque<OutboundStream> readyStreams = new ArrayDeque<>(1);

    /**
     * Streams that wait only for the connection window. They are served first, in order, when it
     * opens.
     */
    private final ArrayDeque<OutboundStream> blockedOnConnectionWindow = new ArrayDeque<>(1);

    private long connectionWindow = Http2Frames.DEFAULT_WINDOW_BYTES;
    private int maxFrameBytes = Http2Frames.DEFAULT_MAX_FRAME_BYTES;
    private long pendingBytes;
    private boolean overloaded;
    private boolean streamFramesSent;

    /**
     * Creates a scheduler. The last three parameters are those of the {@link Http2Writer}.
     *
     * @param withTableSizeUpdate applied to each header block as it enters the buffer
     */
    FrameScheduler(
            WriteBuffer buffer,
            UnaryOperator<byte[]> withTableSizeUpdate,
            int maxStreamQueueBytes,
            long overloadThresholdBytes,
            Runnable onOverloadCleared) {
        this.buffer = buffer;
        this.withTableSizeUpdate = withTableSizeUpdate;
        this.maxStreamQueueBytes = maxStreamQueueBytes;
        this.overloadThresholdBytes = overloadThresholdBytes;
        this.onOverloadCleared = onOverloadCleared;
    }

    long connectionWindow() {
        return connectionWindow;
    }

    /** Returns the number of message bytes that are queued in all streams. */
    long pendingBytes() {
        return pendingBytes;
    }

    /**
     * Returns whether {@link #pendingBytes} has exceeded the overload threshold, and has not fallen
     * to half of it since.
     */
    boolean isOverloaded() {
        return overloaded;
    }

    boolean hasReadyStreams() {
        return !readyStreams.isEmpty();
    }

    /** Returns whether a HEADERS or DATA frame has been buffered since the previous call. */
    boolean getAndClearStreamFramesSent() {
        boolean sent = streamFramesSent;
        streamFramesSent = false;
        return sent;
    }

    void increaseConnectionWindow(int increment) throws Http2ConnectionException {
        connectionWindow += increment;
        if (connectionWindow > Integer.MAX_VALUE) {
            throw new Http2ConnectionException(
                    Http2ErrorCode.FLOW_CONTROL_ERROR, "connection window exceeds 2^31-1");
        }
    }

    void setMaxFrameSize(int size) {
        // Larger frames would only make scheduling between streams less fair.
        maxFrameBytes = Math.min(size, Http2Frames.DEFAULT_MAX_FRAME_BYTES);
    }

    /** Appends a message to a stream's queue. */
    void addMessage(OutboundStream stream, byte[] message) {
        stream.messages.add(message);
        stream.pendingBytes += message.length;
        pendingBytes += message.length;
        overloaded |= pendingBytes > overloadThresholdBytes;
    }

    /** Discards the messages in a stream's queue. */
    void discardMessages(OutboundStream stream) {
        subtractPendingBytes(stream.pendingBytes);
        stream.pendingBytes = 0;
        stream.messages.clear();
    }

    /** Removes a stream from the scheduling queues. */
    void unschedule(OutboundStream stream) {
        if (stream.scheduled) {
            readyStreams.remove(stream);
            blockedOnConnectionWindow.remove(stream);
            stream.scheduled = false;
        }
    }

    /** Like {@link #unschedule}, but only if the stream waits for the connection window. */
    void unscheduleIfBlocked(OutboundStream stream) {
        if (stream.scheduled && blockedOnConnectionWindow.remove(stream)) {
            stream.scheduled = false;
        }
    }

    /** Empties the scheduling queues. */
    void clear() {
        readyStreams.clear();
        blockedOnConnectionWindow.clear();
    }

    /** Queues a stream for {@link #fillBuffer}, if it has a frame that it may send. */
    void scheduleIfSendable(OutboundStream stream) {
        if (!stream.scheduled && !stream.ended && stream.isSendable()) {
            stream.scheduled = true;
            readyStreams.add(stream);
        }
    }

    /**
     * Moves frames from the stream queues into the write buffer, round-robin, one DATA frame per
     * stream.
     */
    void fillBuffer() {
        while (buffer.length() < MAX_BUFFER_BYTES) {
            OutboundStream stream =
                    connectionWindow > 0 && !blockedOnConnectionWindow.isEmpty()
                            ? blockedOnConnectionWindow.poll()
                            : readyStreams.poll();
            if (stream == null) break;
            if (stream.ended) {
                stream.scheduled = false;
                continue;
            }
            if (stream.headers != null) {
                putHeaderBlock(stream.id, stream.headers, false);
                stream.headers = null;
            }
            if (stream.pendingBytes > 0 && stream.sendWindow > 0 && connectionWindow > 0) {
                putData(stream);
            }
            if (stream.pendingBytes == 0 && stream.trailers != null) {
                putTrailers(stream);
            }
            if (stream.pendingBytes == 0 && stream.endAfterMessages && !stream.ended) {
                buffer.putData(stream, 0, true);
                onEndStreamSent(stream);
            }
            if (stream.ended || !stream.isSendable()) {
                stream.scheduled = false;
            } else if (connectionWindow > 0) {
                readyStreams.add(stream);
            } else {
                blockedOnConnectionWindow.add(stream);
            }
        }
    }

    private void putData(OutboundStream stream) {
        long sendable =
                Math.min(stream.pendingBytes, Math.min(stream.sendWindow, connectionWindow));
        int count = (int) Math.min(sendable, Math.min(maxFrameBytes, stream.nextFrameBytes()));
        // Grow the buffer once for the frames that follow, instead of copying it for each.
        buffer.ensureCapacity((int) Math.min(sendable, MAX_BUFFER_BYTES - buffer.length()));
        stream.sendWindow -= count;
        connectionWindow -= count;
        boolean endStream = stream.endAfterMessages && count == stream.pendingBytes;
        buffer.putData(stream, count, endStream);
        streamFramesSent = true;
        stream.pendingBytes -= count;
        stream.sentBytes += count;
        subtractPendingBytes(count);
        if (stream.pendingBytes < maxStreamQueueBytes) {
            stream.signalCapacity();
        }
        if (stream.notifyWhenWritable && stream.pendingBytes < READY_THRESHOLD_BYTES) {
            stream.notifyWhenWritable = false;
            stream.listener.onWritable();
        }
        if (endStream) {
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

    private void subtractPendingBytes(int bytes) {
        pendingBytes -= bytes;
        if (overloaded && pendingBytes <= overloadThresholdBytes / 2) {
            overloaded = false;
            onOverloadCleared.run();
        }
    }

    private void putTrailers(OutboundStream stream) {
        putHeaderBlock(stream.id, requireNonNull(stream.trailers), true);
        stream.trailers = null;
        if (!stream.remoteClosed) {
            putResetNoError(stream);
        }
        stream.ended = true;
        stream.listener.onFinished();
    }

    /** Asks the client to stop sending, because the response is complete (RFC 9113 §8.1). */
    private void putResetNoError(OutboundStream stream) {
        buffer.put(Http2Frames.resetStream(stream.id, Http2ErrorCode.NO_ERROR));
    }

    /** Adds a header block to the write buffer. Header blocks are exempt from flow control. */
    void putHeaderBlock(int streamId, byte[] headerBlock, boolean endStream) {
        streamFramesSent = true;
        buffer.putHeaderBlock(
                streamId, withTableSizeUpdate.apply(headerBlock), endStream, maxFrameBytes);
    }
}
