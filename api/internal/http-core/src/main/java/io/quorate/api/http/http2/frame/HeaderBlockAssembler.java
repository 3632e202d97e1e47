package io.quorate.api.http.http2.frame;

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

    private final int maxBytes;
    private byte[] block = new byte[0];
    private int length;
    private int fragmentCount;
    private int streamId;
    private boolean endStream;

    public HeaderBlockAssembler(int maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Returns true between a HEADERS frame without END_HEADERS and the frame that sets it. */
    public boolean isInProgress() {
        return streamId != 0;
    }

    public int streamId() {
        return streamId;
    }

    public boolean endStream() {
        return endStream;
    }

    public byte[] block() {
        return block;
    }

    public int length() {
        return length;
    }

    public void begin(int newStreamId, boolean isEndStream, byte[] source, int offset, int count)
            throws Http2ConnectionException {
        streamId = newStreamId;
        endStream = isEndStream;
        length = 0;
        fragmentCount = 0;
        add(source, offset, count);
    }

    public void add(byte[] source, int offset, int count) throws Http2ConnectionException {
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

    /** Releases the block after it has been decoded. */
    public void reset() {
        streamId = 0;
        block = new byte[0];
        length = 0;
    }
}
