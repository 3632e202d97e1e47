package io.quorate.api.http.grpc;

import io.grpc.Codec;
import io.grpc.Compressor;
import io.grpc.Decompressor;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import io.quorate.api.common.PlatformThreadPool;
import io.quorate.api.http.http2.frame.Http2Frames;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;

/**
 * Converts messages to and from gRPC's Length-Prefixed-Message format: a compression flag, a
 * four-byte length and the payload.
 */
public final class GrpcMessageCodec {
    public static final int PREFIX_BYTES = 5;

    private static final int SMALL_MESSAGE_BYTES = 32 << 10;

    private static final PlatformThreadPool DECOMPRESSORS =
            new PlatformThreadPool("grpc-decompress", PlatformThreadPool.halfOfCpus());

    private GrpcMessageCodec() {}

    /**
     * Parses a message, decompressing it if necessary. The marshaller may throw {@code
     * StatusRuntimeException}.
     *
     * @param maxBytes the maximum decompressed size in bytes
     * @throws StatusException RESOURCE_EXHAUSTED if the decompressed message is too large; INTERNAL
     *     if decompression fails
     */
    public static <T> T parse(
            MethodDescriptor.Marshaller<T> marshaller,
            MessageDeframer.Message message,
            Decompressor decompressor,
            int maxBytes)
            throws StatusException {
        byte[] bytes =
                message.compressed()
                        ? decompress(message.bytes(), decompressor, maxBytes)
                        : message.bytes();
        return parse(marshaller, bytes);
    }

    /** Parses an uncompressed message. The marshaller may throw {@code StatusRuntimeException}. */
    public static <T> T parse(MethodDescriptor.Marshaller<T> marshaller, byte[] bytes) {
        return marshaller.parse(new KnownLengthInputStream(bytes));
    }

    /**
     * Returns the size of a compressed message after decompression, without retaining the result.
     * Measures a large one on a platform thread: a small request can expand a thousandfold, so a
     * burst of them would occupy the carriers for seconds.
     *
     * @throws StatusException as {@link #parse} does
     */
    public static int decompressedLength(byte[] bytes, Decompressor decompressor, int maxBytes)
            throws StatusException {
        long length = countDecompressed(bytes, decompressor, SMALL_MESSAGE_BYTES);
        if (length > SMALL_MESSAGE_BYTES) {
            // Starts over, so that a waiting thread holds no inflater.
            length = DECOMPRESSORS.call(() -> countDecompressed(bytes, decompressor, maxBytes));
        }
        if (length > maxBytes) throw tooLarge(maxBytes);
        return (int) length;
    }

    /** Counts the decompressed bytes, and stops as soon as they exceed {@code limit}. */
    private static long countDecompressed(byte[] bytes, Decompressor decompressor, int limit)
            throws StatusException {
        try (InputStream in = decompressor.decompress(new ByteArrayInputStream(bytes))) {
            byte[] scratch = new byte[4096];
            long length = 0;
            for (int count = in.read(scratch); count >= 0; count = in.read(scratch)) {
                length += count;
                if (length > limit) break;
            }
            return length;
        } catch (IOException e) {
            throw decompressionFailed(e);
        }
    }

    /**
     * Decompresses a message.
     *
     * @throws StatusException as {@link #parse} does
     */
    public static byte[] decompress(byte[] bytes, Decompressor decompressor, int maxBytes)
            throws StatusException {
        try (InputStream in = decompressor.decompress(new ByteArrayInputStream(bytes))) {
            byte[] uncompressed = in.readNBytes(maxBytes);
            if (in.read() >= 0) throw tooLarge(maxBytes);
            return uncompressed;
        } catch (IOException e) {
            throw decompressionFailed(e);
        }
    }

    private static StatusException tooLarge(int maxBytes) {
        return Status.RESOURCE_EXHAUSTED
                .withDescription(
                        "grpc: received message after decompression larger than max " + maxBytes)
                .asException();
    }

    private static StatusException decompressionFailed(IOException e) {
        return Status.INTERNAL
                .withDescription("grpc: failed to decompress the received message: " + e)
                .withCause(e)
                .asException();
    }

    /** Serializes a message and its prefix into one array. */
    public static <T> byte[] frame(MethodDescriptor.Marshaller<T> marshaller, T message) {
        return frame(marshaller, message, Codec.Identity.NONE);
    }

    /** Serializes and compresses a message, and adds its prefix. */
    public static <T> byte[] frame(
            MethodDescriptor.Marshaller<T> marshaller, T message, Compressor compressor) {
        try (InputStream in = marshaller.stream(message)) {
            return frame(in, compressor);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Reads a serialized message to its end, and adds its prefix.
     *
     * @param compressor {@code Codec.Identity.NONE} for no compression
     */
    public static byte[] frame(InputStream in, Compressor compressor) throws IOException {
        if (compressor != Codec.Identity.NONE) {
            ByteArrayOutputStream compressedBytes = new ByteArrayOutputStream(1024);
            try (OutputStream out = compressor.compress(compressedBytes)) {
                in.transferTo(out);
            }
            return withPrefix(compressedBytes.toByteArray(), compressedBytes.size(), true);
        }
        if (in instanceof KnownLength) {
            int length = in.available();
            byte[] framed = new byte[PREFIX_BYTES + length];
            Http2Frames.putInt(framed, 1, length);
            readFully(in, framed, PREFIX_BYTES, length);
            return framed;
        }
        byte[] uncompressed = in.readAllBytes();
        return withPrefix(uncompressed, uncompressed.length, false);
    }

    private static byte[] withPrefix(byte[] bytes, int length, boolean compressed) {
        byte[] framed = new byte[PREFIX_BYTES + length];
        framed[0] = (byte) (compressed ? 1 : 0);
        Http2Frames.putInt(framed, 1, length);
        System.arraycopy(bytes, 0, framed, PREFIX_BYTES, length);
        return framed;
    }

    private static void readFully(InputStream in, byte[] target, int offset, int length)
            throws IOException {
        if (in instanceof Drainable drainable) {
            ArrayOutputStream sink = new ArrayOutputStream(target, offset);
            drainable.drainTo(sink);
            if (sink.position != offset + length) {
                throw new IOException(
                        "serialized message differs from its declared length of "
                                + length
                                + " bytes");
            }
        } else if (in.readNBytes(target, offset, length) != length) {
            throw new IOException(
                    "serialized message is shorter than its declared length of "
                            + length
                            + " bytes");
        }
    }

    /** Exposes its length, which lets the protobuf marshaller parse from a single array. */
    private static final class KnownLengthInputStream extends ByteArrayInputStream
            implements KnownLength {
        KnownLengthInputStream(byte[] bytes) {
            super(bytes);
        }

        /** Hands over the array instead of copying it; a message is parsed only once. */
        @Override
        public synchronized byte[] readAllBytes() {
            if (pos > 0) return super.readAllBytes();
            pos = count;
            return buf;
        }
    }

    private static final class ArrayOutputStream extends OutputStream {
        private final byte[] target;
        private int position;

        ArrayOutputStream(byte[] target, int position) {
            this.target = target;
            this.position = position;
        }

        @Override
        public void write(int b) {
            target[position++] = (byte) b;
        }

        @Override
        public void write(byte[] bytes, int offset, int length) {
            System.arraycopy(bytes, offset, target, position, length);
            position += length;
        }
    }
}
