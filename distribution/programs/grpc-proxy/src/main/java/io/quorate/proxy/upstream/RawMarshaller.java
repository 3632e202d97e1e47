package io.quorate.proxy.upstream;

import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/** Messages as the bytes they are on the wire: what is only passed on need not be understood. */
public enum RawMarshaller implements MethodDescriptor.Marshaller<byte[]> {
    INSTANCE;

    /** The same method for callers and handlers that deal in bytes. */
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
            return stream.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Says its length, so that it is copied once, straight into the frame. */
    private static final class KnownLengthStream extends ByteArrayInputStream
            implements KnownLength {
        KnownLengthStream(byte[] bytes) {
            super(bytes);
        }
    }
}
