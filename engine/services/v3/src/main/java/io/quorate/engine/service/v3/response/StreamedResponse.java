package io.quorate.engine.service.v3.response;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;

import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.quorate.api.common.FairYield;
import io.quorate.engine.service.v3.convert.GrpcStatuses;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

import org.jspecify.annotations.Nullable;

import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A response that is encoded while the transport reads it, so that it needs little memory
 * regardless of its size. It takes the place of the generated message, and has the same bytes.
 *
 * <p>One thread at a time may read it, and any thread may close it. Reading may block on storage or
 * memory, and throws {@link io.grpc.StatusRuntimeException} if it fails.
 */
public final class StreamedResponse extends InputStream implements KnownLength {
    private final long revision;
    private final int size;
    private final Iterator<Encoding.Part> parts;
    private final RangeBuffers buffers;
    private final Runnable onClose;
    private final AtomicBoolean closed = new AtomicBoolean();
    private final FairYield fairYield = new FairYield();

    private int remaining;
    private Encoding.Part part = new Encoding.Literal(ByteString.EMPTY);
    private int partOffset;

    /** Reads the current part, if it is a range. */
    private volatile RangeBuffers.@Nullable Cursor cursor;

    StreamedResponse(long revision, Encoding encoding, RangeBuffers buffers, Runnable onClose) {
        this.revision = revision;
        this.size = Math.toIntExact(encoding.size());
        this.parts = encoding.parts().iterator();
        this.buffers = buffers;
        this.onClose = onClose;
        remaining = size;
    }

    /** Returns a service whose methods may respond with this class or with their own messages. */
    public static ServerServiceDefinition allowIn(ServerServiceDefinition service) {
        var builder = ServerServiceDefinition.builder(service.getServiceDescriptor().getName());
        service.getMethods().forEach(method -> builder.addMethod(allowIn(method)));
        return builder.build();
    }

    private static <ReqT, RespT> ServerMethodDefinition<ReqT, RespT> allowIn(
            ServerMethodDefinition<ReqT, RespT> definition) {
        MethodDescriptor<ReqT, RespT> method = definition.getMethodDescriptor();
        return ServerMethodDefinition.create(
                method.toBuilder()
                        .setResponseMarshaller(new Marshaller<>(method.getResponseMarshaller()))
                        .build(),
                definition.getServerCallHandler());
    }

    /** Returns the encoded size of a streamed response or a protobuf message. */
    public static int sizeOf(Object response) {
        return response instanceof StreamedResponse streamed
                ? streamed.size
                : ((MessageLite) response).getSerializedSize();
    }

    /** Returns the revision in the response header. */
    public long revision() {
        return revision;
    }

    @Override
    public int available() {
        return remaining;
    }

    @Override
    public int read() {
        byte[] next = new byte[1];
        return read(next, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(next[0]);
    }

    @Override
    public int read(byte[] target, int offset, int length) {
        Objects.checkFromIndexSize(offset, length, target.length);
        if (remaining == 0) return length == 0 ? 0 : -1;
        int count = Math.min(length, remaining);
        try {
            for (int copied = 0; copied < count; ) {
                copied += readPart(target, offset + copied, count - copied);
            }
        } catch (RuntimeException failure) {
            throw GrpcStatuses.status(unlessRevisionLost(failure)).asRuntimeException();
        }
        remaining -= count;
        if (remaining > 0) fairYield.onResponseProgress(count);
        return count;
    }

    /**
     * Replaces COMPACTED with TIMEOUT. The request was valid, and TIMEOUT is the error that tells a
     * client both that a read may be retried and that a write may have been applied.
     */
    static RuntimeException unlessRevisionLost(RuntimeException failure) {
        return failure instanceof EtcdException e && e.error() == EtcdError.COMPACTED
                ? EtcdError.TIMEOUT.exception()
                : failure;
    }

    private int readPart(byte[] target, int offset, int maxLength) {
        if (partOffset == part.size()) {
            part = parts.next();
            partOffset = 0;
        }
        int length = (int) Math.min(maxLength, part.size() - partOffset);
        ByteBuffer buffer = ByteBuffer.wrap(target, offset, length);
        switch (part) {
            case Encoding.Literal(ByteString bytes) ->
                    bytes.substring(partOffset, partOffset + length).copyTo(buffer);
            case Encoding.Range range -> readRange(range, buffer);
        }
        partOffset += length;
        if (partOffset == part.size() || closed.get()) closeCursor();
        return length;
    }

    private void readRange(Encoding.Range range, ByteBuffer buffer) {
        RangeBuffers.Cursor current = cursor;
        if (current == null) {
            current = buffers.open(range.scan());
            cursor = current;
        }
        current.read(range.fieldNumber(), buffer);
        if (buffer.hasRemaining()) {
            throw new IllegalStateException("a range is shorter than its size in the key index");
        }
    }

    private void closeCursor() {
        RangeBuffers.Cursor current = cursor;
        cursor = null;
        if (current != null) current.close();
    }

    /** Releases the revision and the memory. Idempotent. */
    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) onClose.run();
        closeCursor();
    }

    private record Marshaller<T>(MethodDescriptor.Marshaller<T> generated)
            implements MethodDescriptor.Marshaller<T> {
        @Override
        public InputStream stream(T response) {
            return response instanceof StreamedResponse streamed
                    ? streamed
                    : generated.stream(response);
        }

        @Override
        public T parse(InputStream stream) {
            return generated.parse(stream);
        }
    }
}
