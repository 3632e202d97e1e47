package io.quorate.engine.service.host.connection;

import io.helidon.common.buffers.BufferData;
import io.helidon.webserver.CloseConnectionException;
import io.quorate.api.http.hpack.HeaderBlockBuilder;
import io.quorate.api.http.hpack.HpackDecoder;
import io.quorate.api.http.hpack.ReceivedHeaders;
import io.quorate.api.http.http2.frame.Http2ConnectionException;
import io.quorate.api.http.http2.frame.Http2Frames;

/**
 * Encodes the header blocks of one connection again, without the HPACK dynamic table. Helidon uses
 * a table of 4 KiB even if the client allows less, and nginx allows none (ADR 4, D24). Not
 * thread-safe.
 */
final class ResponseHeaderRewriter {
    private static final int HELIDON_TABLE_BYTES = 4096;
    private static final int MAX_FRAGMENT_BYTES = Http2Frames.DEFAULT_MAX_FRAME_BYTES;
    private static final int MAX_LIST_BYTES = 64 << 10;

    /** A dynamic table size update to 0, which every client accepts (RFC 7541, section 4.2). */
    private static final byte[] TABLE_SIZE_ZERO = {0x20};

    private final HpackDecoder decoder = new HpackDecoder(HELIDON_TABLE_BYTES, MAX_LIST_BYTES);
    private boolean isFirstBlock = true;

    /**
     * Returns the bytes to write for one of Helidon's frames.
     *
     * @throws CloseConnectionException if a header block is too large. Helidon corrupts one that it
     *     splits (ADR 4, D20)
     */
    BufferData rewrite(BufferData frame) {
        if (frame.available() < Http2Frames.HEADER_BYTES || frame.get(3) != Http2Frames.HEADERS) {
            return frame;
        }
        byte[] bytes = frame.readBytes();
        if ((bytes[4] & Http2Frames.FLAG_END_HEADERS) == 0) throw tooLarge();
        ReceivedHeaders headers;
        try {
            headers =
                    decoder.decode(
                            bytes,
                            Http2Frames.HEADER_BYTES,
                            bytes.length - Http2Frames.HEADER_BYTES);
        } catch (Http2ConnectionException e) {
            throw new CloseConnectionException("invalid response headers", e);
        }
        if (headers.isTooLarge()) throw tooLarge();
        return toFrames(
                encode(headers),
                Http2Frames.getInt(bytes, 5),
                bytes[4] & Http2Frames.FLAG_END_STREAM);
    }

    private static CloseConnectionException tooLarge() {
        return new CloseConnectionException("response headers too large");
    }

    private byte[] encode(ReceivedHeaders headers) {
        var block = new HeaderBlockBuilder();
        if (isFirstBlock) block.add(TABLE_SIZE_ZERO);
        isFirstBlock = false;
        if (!headers.status().isEmpty()) block.addStatus(Integer.parseInt(headers.status()));
        for (int i = 0; i < headers.size(); i++) block.add(headers.name(i), headers.value(i));
        return block.build();
    }

    /** Without Huffman coding, a block can outgrow its frame. */
    private static BufferData toFrames(byte[] block, int streamId, int endStreamFlag) {
        int count = Math.max(1, Math.ceilDiv(block.length, MAX_FRAGMENT_BYTES));
        byte[] frames = new byte[count * Http2Frames.HEADER_BYTES + block.length];
        for (int i = 0; i < count; i++) {
            int start = i * MAX_FRAGMENT_BYTES;
            int length = Math.min(MAX_FRAGMENT_BYTES, block.length - start);
            int offset = start + i * Http2Frames.HEADER_BYTES;
            int type = i == 0 ? Http2Frames.HEADERS : Http2Frames.CONTINUATION;
            int flags =
                    (i == 0 ? endStreamFlag : 0)
                            | (i == count - 1 ? Http2Frames.FLAG_END_HEADERS : 0);
            Http2Frames.putHeader(frames, offset, length, type, flags, streamId);
            System.arraycopy(block, start, frames, offset + Http2Frames.HEADER_BYTES, length);
        }
        return BufferData.create(frames);
    }
}
