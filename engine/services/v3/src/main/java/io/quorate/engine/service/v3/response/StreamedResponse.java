package io.quorate.engine.service.v3.response;

import com.google.protobuf.MessageLite;

import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.StreamObserver;
import io.quorate.api.common.FairYield;
import io.quorate.engine.service.v3.convert.GrpcStatuses;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.function.LongSupplier;

/**
 * A response that is encoded while the transport reads it, so that it needs little memory
 * regardless of its size. It takes the place of the generated message, and has the same bytes.
 *
 * <p>Not thread-safe. The transport must read it before {@code sendMessage} returns, and the sender
 * then closes it. Reading may block on storage or memory, and throws {@link
 * io.grpc.StatusRuntimeException} if it fails.
 */
public sealed class StreamedResponse extends InputStream implements KnownLength {
    /** The size limit of a message, which leaves room for the prefix of gRPC. */
    public static final int MAX_BYTES = Integer.MAX_VALUE - 16;

    /** Transports read a larger message in chunks, whether or not it is in memory. */
    private static final int MAX_DRAINED_BYTES = 64 << 10;

    private final long revision;
    private final int size;
    private final List<Encoding.Part> parts;
    private final FairYield fairYield = new FairYield();
    private Runnable onClose;
    private int remaining;
    private int partIndex;
    private int partOffset;
    private ResponseCounts counts = ResponseCounts.NONE;
    private LongSupplier nanoClock = () -> 0;
    private long readNanos;
    private @Nullable RuntimeException readFailure;

    /** Receives the cost of a response when it is closed. */
    public interface ReadListener {
        /**
         * Reports the time spent on loading and encoding, without the waits for the client.
         *
         * @param failure why the response could not be read, or null
         */
        void onClosed(long nanos, @Nullable RuntimeException failure);
    }

    private StreamedResponse(long revision, Encoding encoding, Runnable onClose) {
        this.revision = revision;
        this.size = Math.toIntExact(encoding.size());
        this.parts = encoding.parts();
        this.onClose = onClose;
        remaining = size;
    }

    /**
     * Returns the response for an encoding of at most {@link #MAX_BYTES}.
     *
     * @param revision the revision in its header
     * @param onClose releases what the parts are read from
     */
    public static StreamedResponse of(long revision, Encoding encoding, Runnable onClose) {
        return encoding.isResident() && encoding.size() <= MAX_DRAINED_BYTES
                ? new Resident(revision, encoding, onClose)
                : new StreamedResponse(revision, encoding, onClose);
    }

    /** Returns the response for a generated message, whose header has the given revision. */
    public static StreamedResponse of(long revision, MessageLite message) {
        return of(revision, new Encoding().add(message), () -> {});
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

    /** Sends this response in place of the method's message, and closes it. */
    @SuppressWarnings("unchecked") // only the marshaller depends on the type of a response
    public void sendTo(StreamObserver<?> observer) {
        try {
            ((StreamObserver<Object>) observer).onNext(this);
        } finally {
            close();
        }
    }

    /** Returns the revision in the response header. */
    public long revision() {
        return revision;
    }

    /** Returns the counts for the log. */
    public ResponseCounts counts() {
        return counts;
    }

    void setCounts(ResponseCounts counts) {
        this.counts = counts;
    }

    /** Times the reads from now on, with a clock in nanoseconds. The listener is called once. */
    public void timeReads(LongSupplier clock, ReadListener listener) {
        nanoClock = clock;
        Runnable release = onClose;
        onClose =
                () -> {
                    release.run();
                    listener.onClosed(readNanos, readFailure);
                };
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
        long start = nanoClock.getAsLong();
        try {
            for (int copied = 0; copied < count; ) {
                copied += readPart(target, offset + copied, count - copied);
            }
            remaining -= count;
            if (remaining > 0) fairYield.onResponseProgress(count);
            return count;
        } catch (RuntimeException failure) {
            readFailure = unlessRevisionLost(failure);
            throw GrpcStatuses.status(readFailure).asRuntimeException();
        } finally {
            readNanos += nanoClock.getAsLong() - start;
        }
    }

    /** Returns whether the response can be read again. Only its start can be marked. */
    @Override
    public boolean markSupported() {
        return parts.stream().allMatch(Encoding.Part::canRewind);
    }

    /** Returns from the end of the response to its start. */
    @Override
    public void reset() throws IOException {
        if (remaining > 0 || !markSupported()) throw new IOException("cannot repeat the response");
        parts.forEach(Encoding.Part::rewind);
        remaining = size;
        partIndex = 0;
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
        Encoding.Part part = parts.get(partIndex);
        int length = (int) Math.min(maxLength, part.size() - partOffset);
        ByteBuffer page = ByteBuffer.wrap(target, offset, length);
        part.read(partOffset, page);
        if (page.hasRemaining()) {
            throw new IllegalStateException("a part of a response is shorter than it was measured");
        }
        partOffset += length;
        if (partOffset == part.size()) {
            part.close();
            partIndex++;
            partOffset = 0;
        }
        return length;
    }

    /** Releases the revision and the memory. Idempotent. */
    @Override
    public void close() {
        if (partIndex < parts.size()) parts.get(partIndex).close();
        onClose.run();
        onClose = () -> {};
    }

    /** {@link Drainable} tells the transport not to wait for memory, which would free none. */
    private static final class Resident extends StreamedResponse implements Drainable {
        Resident(long revision, Encoding encoding, Runnable onClose) {
            super(revision, encoding, onClose);
        }

        @Override
        public int drainTo(OutputStream target) throws IOException {
            byte[] bytes = new byte[available()];
            int count = read(bytes, 0, bytes.length);
            target.write(bytes);
            return count;
        }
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
