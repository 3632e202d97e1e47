package io.quorate.engine.service.host.grpc;

import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/** A message whose length is known, which saves gRPC and Helidon a copy. */
final class SerializedMessage extends ByteArrayInputStream implements KnownLength {
    /** Passes messages through without parsing them. */
    static final MethodDescriptor.Marshaller<byte[]> MARSHALLER =
            new MethodDescriptor.Marshaller<>() {
                @Override
                public InputStream stream(byte[] message) {
                    return new SerializedMessage(message);
                }

                @Override
                public byte[] parse(InputStream stream) {
                    try {
                        return stream.readNBytes(stream.available());
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                }
            };

    SerializedMessage(byte[] bytes) {
        super(bytes);
    }
}
