package io.quorate.api.http.http2;

import io.quorate.api.http.http2.frame.Http2Frames;

import java.util.Arrays;

/**
 * The encoded frames that wait for the socket. It is double-buffered, so that frames can be added
 * while the previous ones are being written. Guarded by the lock of its {@link Http2Writer}.
 */
final class WriteBuffer {
    private static final byte[] EMPTY = {};

    /** The room that the buffer leaves for further frames, such as trailers, when it grows. */
    private static final int SLACK_BYTES = 256;

    private final Runnable onResize;
    private byte[] bytes = EMPTY;
    private byte[] spareBytes = EMPTY;
    private int length;

    /**
     * Creates a buffer that holds no memory yet.
     *
     * @param onResize called after {@link #capacityBytes} has changed
     */
    WriteBuffer(Runnable onResize) {
        this.onResize = onResize;
    }

    int length() {
        return length;
    }

    /** Returns the size of both arrays. */
    long capacityBytes() {
        return (long) bytes.length + spareBytes.length;
    }

    /** Adds an encoded frame. */
    void put(byte[] frame) {
        ensureCapacity(frame.length);
        append(frame, 0, frame.length);
    }

    /** Adds a DATA frame, and removes its {@code count} bytes from the stream's messages. */
    void putData(OutboundStream stream, int count, boolean endStream) {
        beginFrame(count, Http2Frames.DATA, endStream ? Http2Frames.FLAG_END_STREAM : 0, stream.id);
        for (int remaining = count; remaining > 0; ) {
            byte[] message = stream.messages.element();
            int chunkBytes = Math.min(remaining, message.length - stream.firstMessageOffset);
            append(message, stream.firstMessageOffset, chunkBytes);
            remaining -= chunkBytes;
            stream.firstMessageOffset += chunkBytes;
            if (stream.firstMessageOffset == message.length) {
                stream.messages.poll();
                stream.firstMessageOffset = 0;
            }
        }
    }

    /** Adds a HEADERS frame, and as many CONTINUATION frames as the block needs. */
    void putHeaderBlock(int streamId, byte[] block, boolean endStream, int maxFrameBytes) {
        int position = 0;
        int type = Http2Frames.HEADERS;
        int flags = endStream ? Http2Frames.FLAG_END_STREAM : 0;
        do {
            int count = Math.min(block.length - position, maxFrameBytes);
            boolean last = position + count == block.length;
            beginFrame(count, type, flags | (last ? Http2Frames.FLAG_END_HEADERS : 0), streamId);
            append(block, position, count);
            position += count;
            type = Http2Frames.CONTINUATION;
            flags = 0;
        } while (position < block.length);
    }

    /**
     * Empties the buffer, and returns an array that starts with its frames. The array is valid
     * until the next call.
     */
    byte[] swap() {
        byte[] filledBytes = bytes;
        bytes = spareBytes;
        spareBytes = filledBytes;
        length = 0;
        return filledBytes;
    }

    /** Discards the frames. */
    void clear() {
        length = 0;
    }

    /** Discards the frames and frees both arrays. */
    void release() {
        bytes = EMPTY;
        spareBytes = EMPTY;
        length = 0;
        onResize.run();
    }

    /** Writes a frame header, and makes room for the payload. */
    private void beginFrame(int payloadBytes, int type, int flags, int streamId) {
        ensureCapacity(Http2Frames.HEADER_BYTES + payloadBytes);
        Http2Frames.putHeader(bytes, length, payloadBytes, type, flags, streamId);
        length += Http2Frames.HEADER_BYTES;
    }

    private void append(byte[] source, int offset, int count) {
        System.arraycopy(source, offset, bytes, length, count);
        length += count;
    }

    /** Makes room for {@code count} more bytes. Does nothing if that is not positive. */
    void ensureCapacity(int count) {
        if (bytes.length < length + count) {
            bytes = Arrays.copyOf(bytes, Math.max(bytes.length * 2, length + count + SLACK_BYTES));
            onResize.run();
        }
    }
}
