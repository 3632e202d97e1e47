package io.quorate.api.gateway;

import io.grpc.Drainable;
import io.quorate.api.json.GatewayJson;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.function.Consumer;

/**
 * A response message as its marshaller produces it. A large one may be read lazily from a pinned
 * revision, so it is transcoded in chunks. Methods throw {@link io.grpc.StatusRuntimeException} if
 * that revision is lost. Not thread-safe.
 */
final class SerializedResponse implements AutoCloseable {

    /** The memory that {@link #streamJson} needs: its buffer, one chunk and the input buffers. */
    static final int STREAM_BUFFER_BYTES = 3 * GatewayJson.CHUNK_BYTES;

    private final InputStream source;
    private InputStream protobuf;
    private final GatewayJson codec;

    SerializedResponse(InputStream protobuf, GatewayJson codec) {
        this.source = protobuf;
        this.protobuf = protobuf;
        this.codec = codec;
    }

    /** Returns whether the message must be streamed. Call it before the message is read. */
    boolean isLarge() {
        try {
            return protobuf.available() > GatewayJson.CHUNK_BYTES;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the JSON between a prefix and a suffix. */
    byte[] toJson(byte[] prefix, byte[] suffix) {
        try {
            return codec.write(drain(), prefix, suffix);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private byte[] drain() throws IOException {
        var bytes = new ByteArrayOutputStream(protobuf.available());
        if (protobuf instanceof Drainable drainable) {
            drainable.drainTo(bytes);
        } else {
            protobuf.transferTo(bytes);
        }
        return bytes.toByteArray();
    }

    /**
     * Returns the total length of the output of {@link #streamJson}, by transcoding the message
     * without consuming it. A message that is read lazily must support {@link InputStream#reset}.
     *
     * @param onProgress runs after each chunk, and may throw to give up
     */
    long measureJson(byte[] prefix, byte[] suffix, Runnable onProgress) {
        try {
            // The stream of a generated message also serializes all of it on the first read.
            if (!protobuf.markSupported()) protobuf = new ByteArrayInputStream(drain());
            protobuf.mark(Integer.MAX_VALUE);
            long[] length = {0};
            byte[] last =
                    codec.write(
                            protobuf,
                            prefix,
                            suffix,
                            chunk -> {
                                length[0] += chunk.length;
                                onProgress.run();
                            });
            protobuf.reset();
            return length[0] + last.length;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Like {@link #toJson}, but passes all output except the returned last chunk to a consumer. */
    byte[] streamJson(byte[] prefix, byte[] suffix, Consumer<byte[]> chunks) {
        try {
            return codec.write(protobuf, prefix, suffix, chunks);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        try {
            source.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
