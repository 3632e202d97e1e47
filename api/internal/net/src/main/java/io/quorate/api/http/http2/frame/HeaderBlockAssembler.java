package io.quorate.api.http.http2.frame;

import static io.quorate.api.http.http2.frame.Http2FrameValidator.protocolError;

import java.util.Arrays;

/**
 * Assembles HEADERS and CONTINUATION frames into one header block (RFC 9113 §6.10). Both the size
 * and the number of fragments are bounded, which defends against oversized blocks and CONTINUATION
 * floods. Confined to the reader thread.
 */
public final class HeaderBlockAssembler {
    /**
     * A header list of the maximum size needs only a few 16 KiB frames, and legitimate senders do
     * not use tiny ones.
     */
    private static final int MAX_FRAGMENTS = 64;

    /** Receives complete header blocks. */
    public interface Listener {
        /** Handles a header block. The bytes are valid only during the call. */
        void onHeaderBlock(int streamId, boolean endStream, byte[] bytes, int offset, int length)
                throws Http2ConnectionException;
    }

    private final int maxBytes;
    private final Listener listener;
    private byte[] block = new byte[0];
    private int length;
    private int fragmentCount;

    /** The stream of the incomplete header block; 0 if there is none. */
    private int streamId;

    private boolean endStream;

    public HeaderBlockAssembler(int maxBytes, Listener listener) {
        this.maxBytes = maxBytes;
        this.listener = listener;
    }

    /**
     * Must be called first for every frame.
     *
     * @throws Http2ConnectionException if the frame interrupts an incomplete header block
     */
    public void checkFrameOrder(int type, int frameStreamId) throws Http2ConnectionException {
        if (streamId != 0 && (type != Http2Frames.CONTINUATION || frameStreamId != streamId)) {
            throw protocolError("header block interrupted by another frame");
        }
    }

    /** Handles the fragment of a HEADERS frame, without padding and priority fields. */
    public void onHeaders(int flags, int frameStreamId, byte[] source, int offset, int count)
            throws Http2ConnectionException {
        endStream = (flags & Http2Frames.FLAG_END_STREAM) != 0;
        if ((flags & Http2Frames.FLAG_END_HEADERS) != 0) {
            listener.onHeaderBlock(frameStreamId, endStream, source, offset, count);
            return;
        }
        streamId = frameStreamId;
        length = 0;
        fragmentCount = 0;
        add(source, offset, count);
    }

    /** Handles the payload of a CONTINUATION frame. */
    public void onContinuation(int flags, byte[] source, int offset, int count)
            throws Http2ConnectionException {
        if (streamId == 0) throw protocolError("CONTINUATION without HEADERS");
        add(source, offset, count);
        if ((flags & Http2Frames.FLAG_END_HEADERS) == 0) return;
        int blockStreamId = streamId;
        byte[] completeBlock = block;
        clear();
        listener.onHeaderBlock(blockStreamId, endStream, completeBlock, 0, length);
    }

    /** Returns the size of the buffer for an incomplete header block. */
    public int retainedBytes() {
        return block.length;
    }

    /** Discards an incomplete header block. */
    public void clear() {
        streamId = 0;
        block = new byte[0];
    }

    private void add(byte[] source, int offset, int count) throws Http2ConnectionException {
        if (++fragmentCount > MAX_FRAGMENTS || length + count > maxBytes) {
            throw new Http2ConnectionException(
                    Http2ErrorCode.ENHANCE_YOUR_CALM, "header block too large");
        }
        if (block.length < length + count) {
            block = Arrays.copyOf(block, Math.max(block.length * 2, length + count));
        }
        System.arraycopy(source, offset, block, length, count);
        length += count;
    }
}
