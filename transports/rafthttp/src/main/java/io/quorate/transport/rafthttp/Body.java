package io.quorate.transport.rafthttp;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;

/**
 * The body behind a head, of a stated length or in chunks (RFC 9112 §6, §7.1). It ends only where
 * the sender says so; a connection that ends earlier is an error. One thread reads it.
 */
final class Body extends InputStream {
    private static final int TEXT_BYTES_MAX = 4 << 10;

    private final InputStream in;
    private final byte[] one = new byte[1];
    private boolean moreChunks;
    private long left;
    private long bytesRead;

    Body(Head head, InputStream in) throws IOException {
        this.in = in;
        String coding = head.field("Transfer-Encoding");
        String length = head.field("Content-Length");
        moreChunks = !coding.isEmpty();
        if (moreChunks && !(coding.equalsIgnoreCase("chunked") && length.isEmpty())) {
            throw new ProtocolException("a body must have either a length or plain chunks");
        }
        left = length.isEmpty() ? 0 : size(length, 10);
    }

    long bytesRead() {
        return bytesRead;
    }

    /** Reads a body that is a sentence at most. */
    String text() throws IOException {
        return new String(readNBytes(TEXT_BYTES_MAX), UTF_8).strip();
    }

    @Override
    public int read() throws IOException {
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (length == 0) return 0;
        if (left == 0 && moreChunks) nextChunk();
        if (left == 0) return -1;
        int read = in.read(target, offset, (int) Math.min(length, left));
        if (read < 0) throw new EOFException("the connection ended inside a body");
        left -= read;
        bytesRead += read;
        return read;
    }

    private void nextChunk() throws IOException {
        if (bytesRead > 0 && !Head.readLine(in).isEmpty()) {
            throw new ProtocolException("a chunk is longer than it says");
        }
        left = size(Head.readLine(in).split(";", 2)[0], 16);
        if (left == 0) {
            Head.readFields(in);
            moreChunks = false;
        }
    }

    private static long size(String digits, int radix) throws ProtocolException {
        try {
            long size = Long.parseLong(digits, radix);
            if (size >= 0) return size;
        } catch (NumberFormatException e) {
            // It is refused like a negative one.
        }
        throw new ProtocolException("\"" + digits + "\" is no number of bytes");
    }
}
