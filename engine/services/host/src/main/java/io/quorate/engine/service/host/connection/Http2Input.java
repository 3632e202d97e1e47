package io.quorate.engine.service.host.connection;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.buffers.DataReader;
import io.helidon.webserver.CloseConnectionException;
import io.quorate.api.http.hpack.HpackDecoder;
import io.quorate.api.http.hpack.ReceivedHeaders;
import io.quorate.api.http.http2.frame.HeaderBlockAssembler;
import io.quorate.api.http.http2.frame.Http2ConnectionException;
import io.quorate.api.http.http2.frame.Http2Frames;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Passes a client's frames to Helidon one at a time, and ends the connection if they exceed the
 * advertised frame size, header list size or connection window (RFC 9113, sections 4.2, 6.5.2 and
 * 6.9). Confined to the reader thread, except for {@link #observeOutbound}.
 */
final class Http2Input implements Supplier<byte[]> {
    private static final int HEADER_TABLE_BYTES = 4096;
    private static final int PRIORITY_BYTES = 5;
    private static final int WINDOW_UPDATE_FRAME_BYTES = Http2Frames.HEADER_BYTES + 4;

    private final GuardedConnection connection;
    private final DataReader input;
    private final HpackDecoder decoder =
            new HpackDecoder(HEADER_TABLE_BYTES, GuardedSelector.MAX_HEADER_BYTES);
    private final HeaderBlockAssembler headerBlock =
            new HeaderBlockAssembler(GuardedSelector.MAX_HEADER_BYTES, this::onHeaderBlock);
    private final AtomicLong receiveWindow = new AtomicLong(Http2Frames.DEFAULT_WINDOW_BYTES);

    /**
     * Lasts while Helidon processes a frame, which blocks if a stream does not consume its data.
     * Null before the preface.
     */
    private GuardedConnection.@Nullable Wait processing;

    private Consumer<BufferData> output = frame -> {};
    private int lastHeadersStreamId;
    private int lastHeadersBytes;
    private boolean lastHeadersEndedStream;

    Http2Input(GuardedConnection connection, DataReader input) {
        this.connection = connection;
        this.input = input;
    }

    /**
     * Sets the writer that returns the credit of discarded frames. It must call {@link
     * #observeOutbound}.
     */
    void writeTo(Consumer<BufferData> writer) {
        output = writer;
    }

    @Override
    public byte[] get() {
        byte[] next;
        if (processing == null) {
            next = fill(new byte[Http2Frames.preface().length], 0);
        } else {
            processing.close();
            do {
                next = readFrame();
            } while (!accept(next));
        }
        processing = connection.beginWait();
        return next;
    }

    private byte[] readFrame() {
        if (connection.isClosed()) throw new CloseConnectionException("the connection was aborted");
        byte[] header = fill(new byte[Http2Frames.HEADER_BYTES], 0);
        int length = Http2Frames.getInt(header, 0) >>> 8;
        if (length > Http2Frames.DEFAULT_MAX_FRAME_BYTES) {
            throw new CloseConnectionException("frame too large");
        }
        return fill(Arrays.copyOf(header, header.length + length), header.length);
    }

    private byte[] fill(byte[] target, int start) {
        for (int offset = start; offset < target.length; ) {
            input.ensureAvailable();
            byte[] bytes = input.readBytes(Math.min(input.available(), target.length - offset));
            System.arraycopy(bytes, 0, target, offset, bytes.length);
            offset += bytes.length;
        }
        return target;
    }

    /** Checks a frame, and returns whether Helidon should see it. */
    private boolean accept(byte[] frame) {
        int type = frame[3] & 255;
        int flags = frame[4] & 255;
        int streamId = Http2Frames.getInt(frame, 5) & Http2Frames.MAX_STREAM_ID;
        int length = frame.length - Http2Frames.HEADER_BYTES;
        try {
            headerBlock.checkFrameOrder(type, streamId);
            switch (type) {
                case Http2Frames.DATA -> {
                    if (receiveWindow.addAndGet(-length) < 0) {
                        throw new CloseConnectionException("window exceeded");
                    }
                    GuardedStream stream = connection.stream(streamId);
                    if (stream == null || stream.isReset()) {
                        // Netty can send data after its own reset, for which Helidon ends the
                        // connection.
                        if (length > 0) {
                            output.accept(BufferData.create(Http2Frames.windowUpdate(0, length)));
                        }
                        return false;
                    }
                    if ((flags & Http2Frames.FLAG_END_STREAM) != 0) stream.onRequestEnd();
                }
                case Http2Frames.HEADERS -> onHeaders(frame, flags, streamId);
                case Http2Frames.CONTINUATION ->
                        headerBlock.onContinuation(flags, frame, Http2Frames.HEADER_BYTES, length);
                case Http2Frames.RST_STREAM -> {
                    // Helidon ends the connection if a reset crosses the end of the response.
                    GuardedStream stream = connection.stream(streamId);
                    return stream != null && stream.onReset();
                }
                case Http2Frames.GOAWAY -> {
                    // The client closes the socket once it has its responses (ADR 4, D23).
                    return false;
                }
                default -> {
                    // Helidon retains nothing for other frames.
                }
            }
            return true;
        } catch (Http2ConnectionException e) {
            throw new CloseConnectionException("invalid header block", e);
        }
    }

    private void onHeaders(byte[] frame, int flags, int streamId) throws Http2ConnectionException {
        int start = Http2Frames.HEADER_BYTES;
        int end = frame.length;
        if ((flags & Http2Frames.FLAG_PADDED) != 0) end -= start < end ? frame[start++] & 255 : 1;
        if ((flags & Http2Frames.FLAG_PRIORITY) != 0) start += PRIORITY_BYTES;
        if (start > end) throw new CloseConnectionException("invalid HEADERS frame");
        headerBlock.onHeaders(flags, streamId, frame, start, end - start);
    }

    private void onHeaderBlock(
            int streamId, boolean endStream, byte[] bytes, int offset, int length)
            throws Http2ConnectionException {
        ReceivedHeaders headers = decoder.decode(bytes, offset, length);
        if (headers.isTooLarge()) throw new CloseConnectionException("header list too large");
        // Helidon would loop for ever (ADR 4, D25).
        if (headers.hasTableOverflow()) {
            throw new CloseConnectionException("header field too large");
        }
        lastHeadersStreamId = streamId;
        lastHeadersBytes = headers.listBytes();
        lastHeadersEndedStream = endStream;
        if (endStream) endRequest(streamId);
    }

    private void endRequest(int streamId) {
        GuardedStream stream = connection.stream(streamId);
        if (stream != null) stream.onRequestEnd();
    }

    /** Runs the task of the stream whose header block Helidon has just processed. */
    void startStream(Runnable task) {
        if (connection.stream(lastHeadersStreamId) != null) {
            throw new CloseConnectionException("stream ID reused");
        }
        connection.startStream(lastHeadersStreamId, lastHeadersEndedStream, lastHeadersBytes, task);
    }

    /**
     * Records the credit that an outbound frame grants, and returns the frame to write.
     * Thread-safe.
     */
    BufferData observeOutbound(BufferData frame) {
        if (frame.available() != WINDOW_UPDATE_FRAME_BYTES) return frame;
        byte[] bytes = frame.readBytes();
        if (bytes[3] == Http2Frames.WINDOW_UPDATE && Http2Frames.getInt(bytes, 5) == 0) {
            receiveWindow.addAndGet(Http2Frames.getInt(bytes, Http2Frames.HEADER_BYTES));
        }
        return BufferData.create(bytes);
    }
}
