package io.quorate.plugin.s3;

import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;

import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;

/** Bounds listings and error responses, which the SDK parses into a tree of any size. */
final class XmlResponseLimit implements ExecutionInterceptor {
    static final int MAX_PAGE_KEYS = 1000;

    // Each key of a page has up to 1 KiB and about 25 tags.
    static final int MAX_BYTES = 2 << 20;
    static final int MAX_TAGS = 50_000;

    @Override
    public Optional<InputStream> modifyHttpResponseContent(
            Context.ModifyHttpResponse context, ExecutionAttributes attributes) {
        boolean isObject =
                context.request() instanceof GetObjectRequest
                        && context.httpResponse().isSuccessful();
        return isObject ? context.responseBody() : context.responseBody().map(LimitedStream::new);
    }

    private static final class LimitedStream extends InputStream {
        private final InputStream body;
        private long bytes;
        private long tags;

        LimitedStream(InputStream body) {
            this.body = body;
        }

        @Override
        public int read() throws IOException {
            int value = body.read();
            if (value >= 0) count((byte) value);
            return value;
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
            int count = body.read(buffer, offset, length);
            for (int i = 0; i < count; i++) count(buffer[offset + i]);
            return count;
        }

        private void count(byte value) throws IOException {
            if (value == '<') tags++;
            if (++bytes > MAX_BYTES || tags > MAX_TAGS) {
                throw new IOException("the response is too large");
            }
        }

        @Override
        public void close() throws IOException {
            body.close();
        }
    }
}
