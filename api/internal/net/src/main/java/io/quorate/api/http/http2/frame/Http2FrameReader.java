package io.quorate.api.http.http2.frame;

import java.util.Arrays;

/**
 * Splits a byte stream into HTTP/2 frames. Input may be split at any byte. Complete frames are
 * passed to the handler without copying; only a frame that spans two reads is buffered, so the
 * reader holds at most 9 + 16,384 bytes. Confined to the reader thread.
 */
public final class Http2FrameReader {
    /** Receives frames. The payload array is valid only during the callback. */
    public interface Handler {
        /**
         * Handles one frame, whose payload is {@code [offset, offset + length)}.
         *
         * @return false to stop reading and ignore the remaining input
         */
        boolean onFrame(int type, int flags, int streamId, byte[] payload, int offset, int length)
                throws Http2ConnectionException;
    }

    private final Handler handler;
    private final byte[] preface;
    private int prefaceBytesRead;
    private byte[] partialFrame = new byte[Http2Frames.HEADER_BYTES];
    private int partialBytes;
    private boolean stopped;

    /**
     * Creates a reader.
     *
     * @param preface the bytes that must precede the first frame; may be empty
     */
    public Http2FrameReader(byte[] preface, Handler handler) {
        this.preface = preface;
        this.handler = handler;
    }

    /**
     * Processes the next bytes.
     *
     * @throws Http2ConnectionException PROTOCOL_ERROR for an invalid preface, FRAME_SIZE_ERROR for
     *     a payload of more than 16,384 bytes, or any error from the handler
     */
    public void receive(byte[] bytes, int offset, int length) throws Http2ConnectionException {
        int end = offset + length;
        int position = skipPreface(bytes, offset, end);
        if (partialBytes > 0) {
            position = completePartialFrame(bytes, position, end);
        }
        while (!stopped && end - position >= Http2Frames.HEADER_BYTES) {
            int frameBytes = frameBytes(bytes, position);
            if (end - position < frameBytes) {
                break;
            }
            deliver(bytes, position, frameBytes);
            position += frameBytes;
        }
        if (!stopped && position < end) {
            bufferPartial(bytes, position, end - position);
        }
    }

    /** Returns the size of the buffer for an incomplete frame, or 0 if there is none. */
    public int retainedBytes() {
        return partialBytes == 0 ? 0 : partialFrame.length;
    }

    /** Discards an incomplete frame, and ignores further input. */
    public void stop() {
        stopped = true;
        partialFrame = new byte[Http2Frames.HEADER_BYTES];
        partialBytes = 0;
    }

    private int skipPreface(byte[] bytes, int position, int end) throws Http2ConnectionException {
        while (prefaceBytesRead < preface.length && position < end) {
            if (bytes[position++] != preface[prefaceBytesRead++]) {
                throw new Http2ConnectionException(
                        Http2ErrorCode.PROTOCOL_ERROR, "not an HTTP/2 connection preface");
            }
        }
        return position;
    }

    private int completePartialFrame(byte[] bytes, int position, int end)
            throws Http2ConnectionException {
        int cursor = position;
        if (partialBytes < Http2Frames.HEADER_BYTES) {
            int count = Math.min(Http2Frames.HEADER_BYTES - partialBytes, end - cursor);
            bufferPartial(bytes, cursor, count);
            cursor += count;
            if (partialBytes < Http2Frames.HEADER_BYTES) {
                return cursor;
            }
        }
        int frameBytes = frameBytes(partialFrame, 0);
        int count = Math.min(frameBytes - partialBytes, end - cursor);
        bufferPartial(bytes, cursor, count);
        if (partialBytes == frameBytes) {
            byte[] frame = partialFrame;
            partialFrame = new byte[Http2Frames.HEADER_BYTES];
            partialBytes = 0;
            deliver(frame, 0, frameBytes);
        }
        return cursor + count;
    }

    private void bufferPartial(byte[] bytes, int position, int length)
            throws Http2ConnectionException {
        if (partialFrame.length < partialBytes + length) {
            // Grows once, from the header size to the frame size, to avoid repeated copying.
            int frameBytes =
                    partialBytes == 0 ? frameBytes(bytes, position) : frameBytes(partialFrame, 0);
            partialFrame = Arrays.copyOf(partialFrame, frameBytes);
        }
        System.arraycopy(bytes, position, partialFrame, partialBytes, length);
        partialBytes += length;
    }

    private static int frameBytes(byte[] bytes, int position) throws Http2ConnectionException {
        int length = Http2Frames.getPayloadLength(bytes, position);
        if (length > Http2Frames.DEFAULT_MAX_FRAME_BYTES) {
            throw new Http2ConnectionException(
                    Http2ErrorCode.FRAME_SIZE_ERROR,
                    "frame of "
                            + length
                            + " bytes exceeds the limit of "
                            + Http2Frames.DEFAULT_MAX_FRAME_BYTES);
        }
        return Http2Frames.HEADER_BYTES + length;
    }

    private void deliver(byte[] bytes, int position, int frameBytes)
            throws Http2ConnectionException {
        stopped =
                !handler.onFrame(
                        bytes[position + 3] & 255,
                        bytes[position + 4] & 255,
                        Http2Frames.getInt(bytes, position + 5) & 0x7fffffff,
                        bytes,
                        position + Http2Frames.HEADER_BYTES,
                        frameBytes - Http2Frames.HEADER_BYTES);
    }
}
