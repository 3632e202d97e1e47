package io.quorate.plugin.conscrypt;

import org.conscrypt.AllocatedBuffer;
import org.conscrypt.BufferAllocator;

import java.nio.ByteBuffer;
import java.util.concurrent.BlockingDeque;
import java.util.concurrent.LinkedBlockingDeque;

/**
 * Lends the direct buffers through which Conscrypt passes records to BoringSSL. Without it, each
 * connection allocates one, which only the second collection after its end frees. Thread-safe.
 */
final class RecordBufferPool extends BufferAllocator {
    /** More than the largest TLS record (RFC 5246, section 6.2.3). */
    private static final int BUFFER_BYTES = 19 << 10;

    private final BlockingDeque<ByteBuffer> idle = new LinkedBlockingDeque<>(128);

    @Override
    public AllocatedBuffer allocateDirectBuffer(int capacity) {
        ByteBuffer pooled = idle.pollFirst();
        ByteBuffer buffer = pooled == null ? ByteBuffer.allocateDirect(BUFFER_BYTES) : pooled;
        return new AllocatedBuffer() {
            @Override
            public ByteBuffer nioBuffer() {
                return buffer;
            }

            @Override
            public AllocatedBuffer release() {
                idle.offerFirst(buffer.clear());
                return this;
            }
        };
    }
}
