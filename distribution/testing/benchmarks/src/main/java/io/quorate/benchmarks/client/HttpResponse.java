package io.quorate.benchmarks.client;

import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.impl.DefaultContentLengthStrategy;
import org.apache.hc.core5.http.impl.io.ChunkedInputStream;
import org.apache.hc.core5.http.impl.io.ContentLengthInputStream;
import org.apache.hc.core5.http.impl.io.DefaultHttpResponseParser;
import org.apache.hc.core5.http.impl.io.SessionInputBufferImpl;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;

/** A complete HTTP/1.1 response. */
public record HttpResponse(int status, byte[] body) {
    private static final int BUFFER_BYTES = 512;

    /**
     * Parses the response at the start of {@code bytes}; returns empty if it is still incomplete.
     */
    public static Optional<HttpResponse> parse(byte[] bytes, int length) throws IOException {
        var buffer = new SessionInputBufferImpl(BUFFER_BYTES);
        var in = new PartialInputStream(bytes, length);
        try {
            ClassicHttpResponse head = new DefaultHttpResponseParser().parse(buffer, in);
            long bodyBytes = DefaultContentLengthStrategy.INSTANCE.determineLength(head);
            if (bodyBytes > buffer.length() + in.available()) return Optional.empty();
            InputStream body =
                    bodyBytes < 0
                            ? new ChunkedInputStream(buffer, in)
                            : new ContentLengthInputStream(buffer, in, bodyBytes);
            return Optional.of(new HttpResponse(head.getCode(), body.readAllBytes()));
        } catch (EOFException incomplete) {
            return Optional.empty();
        } catch (HttpException e) {
            throw new IOException("malformed HTTP response: " + e.getMessage(), e);
        }
    }

    /**
     * Throws {@link EOFException} at the end of the input, because HttpCore would otherwise treat
     * an incomplete line as complete.
     */
    private static final class PartialInputStream extends FilterInputStream {
        PartialInputStream(byte[] bytes, int length) {
            super(new ByteArrayInputStream(bytes, 0, length));
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            if (available() == 0) throw new EOFException();
            return super.read(target, offset, length);
        }
    }
}
