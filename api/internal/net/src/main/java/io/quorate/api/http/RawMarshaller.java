package io.quorate.api.http;

import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/** Passes gRPC messages as serialized bytes, without parsing them. */
public enum RawMarshaller implements MethodDescriptor.Marshaller<byte[]> {
    INSTANCE;

    /** Returns the method with byte arrays as its request and response types. */
    public static MethodDescriptor<byte[], byte[]> forMethod(MethodDescriptor<?, ?> method) {
        return method.toBuilder(INSTANCE, INSTANCE).build();
    }

    @Override
    public InputStream stream(byte[] message) {
        return new KnownLengthStream(message);
    }

    @Override
    public byte[] parse(InputStream stream) {
        try {
            // With a known length, the message needs no temporary buffers.
            return stream instanceof KnownLength
                    ? stream.readNBytes(stream.available())
                    : stream.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Exposes its length, so that the message is copied only once, directly into the frame. */
    private static final class KnownLengthStream extends ByteArrayInputStream
            implements KnownLength {
        KnownLengthStream(byte[] bytes) {
            super(bytes);
        }
    }
}
