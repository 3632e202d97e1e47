package io.quorate.transport.rafthttp;

import static java.nio.charset.StandardCharsets.UTF_8;

import quorate.shaded.org.apache.hc.core5.http.MalformedChunkCodingException;
import quorate.shaded.org.apache.hc.core5.http.MessageConstraintException;
import quorate.shaded.org.apache.hc.core5.http.config.Http1Config;
import quorate.shaded.org.apache.hc.core5.http.impl.io.ChunkedInputStream;
import quorate.shaded.org.apache.hc.core5.http.impl.io.ContentLengthInputStream;

import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;

/**
 * Reads an HTTP/1.1 body with a content length or chunked encoding (RFC 9112 §6, §7.1). A
 * connection that closes before the declared end is an error. Not thread-safe.
 */
final class HttpBodyInputStream extends InputStream {
    private static final int MAX_TEXT_BYTES = 4 << 10;
    private static final Http1Config TRAILER_LIMITS =
            Http1Config.custom()
                    .setMaxHeaderCount(HttpMessageHead.MAX_FIELDS + 1)
                    .setMaxLineLength(HttpMessageHead.MAX_LINE_BYTES)
                    .build();

    private final InputStream content;
    private final byte[] singleByte = new byte[1];
    private long bytesRead;

    HttpBodyInputStream(HttpMessageHead head, InputStream in) throws IOException {
        String transferEncoding = head.header("Transfer-Encoding");
        String length = head.header("Content-Length");
        InputStream source = new EofRejectingInputStream(in);
        if (transferEncoding.isEmpty()) {
            content =
                    new ContentLengthInputStream(
                            HttpMessageHead.newUnbufferedInput(),
                            source,
                            parseContentLength(length));
        } else if (transferEncoding.equalsIgnoreCase("chunked") && length.isEmpty()) {
            content =
                    new ChunkedInputStream(
                            HttpMessageHead.newUnbufferedInput(), source, TRAILER_LIMITS);
        } else {
            throw new ProtocolException(
                    "a body must have either Content-Length or plain chunked encoding");
        }
    }

    long bytesRead() {
        return bytesRead;
    }

    /** Reads a short text body, such as an error message. */
    String readText() throws IOException {
        return new String(readNBytes(MAX_TEXT_BYTES), UTF_8).strip();
    }

    @Override
    public int read() throws IOException {
        return read(singleByte, 0, 1) < 0 ? -1 : singleByte[0] & 0xff;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (length == 0) return 0;
        try {
            int count = content.read(target, offset, length);
            if (count > 0) bytesRead += count;
            return count;
        } catch (MalformedChunkCodingException | MessageConstraintException e) {
            throw new ProtocolException(e.getMessage());
        }
    }

    private static long parseContentLength(String digits) throws ProtocolException {
        try {
            long size = digits.isEmpty() ? 0 : Long.parseLong(digits);
            if (size >= 0) return size;
        } catch (NumberFormatException e) {
            // Rejected below, like a negative size.
        }
        throw new ProtocolException("invalid size \"" + digits + "\"");
    }

    /**
     * Throws {@link EOFException} if the connection ends, so that every truncation is reported the
     * same way. HttpCore would accept a truncated last chunk.
     */
    private static final class EofRejectingInputStream extends FilterInputStream {
        EofRejectingInputStream(InputStream in) {
            super(in);
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            int count = in.read(target, offset, length);
            if (count < 0) throw new EOFException("the connection ended inside a body");
            return count;
        }
    }
}
