package io.quorate.api.tls.pem;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The subset of the ASN.1 Distinguished Encoding Rules (X.690) that keys and certificates need. */
public final class Der {
    private Der() {}

    public static byte[] sequence(byte[]... parts) {
        return tagged(0x30, parts);
    }

    public static byte[] octetString(byte[] value) {
        return tagged(4, value);
    }

    /** Encodes a BIT STRING of whole bytes. */
    public static byte[] bitString(byte[] value) {
        return tagged(3, new byte[] {0}, value);
    }

    /** Encodes a tag, a length, and the concatenated parts as the content. */
    public static byte[] tagged(int tag, byte[]... parts) {
        int length = 0;
        for (byte[] part : parts) length += part.length;
        ByteArrayOutputStream out = new ByteArrayOutputStream(length + 6);
        out.write(tag);
        if (length < 128) {
            out.write(length);
        } else {
            int lengthBytes = Integer.BYTES - Integer.numberOfLeadingZeros(length) / 8;
            out.write(0x80 | lengthBytes);
            for (int i = lengthBytes - 1; i >= 0; i--) out.write(length >> 8 * i);
        }
        for (byte[] part : parts) out.writeBytes(part);
        return out.toByteArray();
    }

    /** A decoded value: its tag and its content bytes. */
    public record Field(int tag, byte[] content) {}

    /**
     * Returns the content of the first element of a sequence that has the given tag, or empty if
     * there is none.
     *
     * @throws IOException if the input is truncated
     */
    static Optional<byte[]> findFieldContent(byte[] sequence, int tag) throws IOException {
        return fields(fields(sequence).getFirst().content).stream()
                .filter(field -> field.tag == tag)
                .map(Field::content)
                .findFirst();
    }

    /**
     * Decodes consecutive values.
     *
     * @throws IOException if the input is truncated
     */
    public static List<Field> fields(byte[] values) throws IOException {
        List<Field> fields = new ArrayList<>();
        ByteBuffer in = ByteBuffer.wrap(values);
        while (in.hasRemaining()) fields.add(next(in));
        return fields;
    }

    /**
     * Consumes one value from a buffer that is not empty.
     *
     * @throws IOException if the value is truncated
     */
    static Field next(ByteBuffer in) throws IOException {
        try {
            return new Field(in.get(in.position()) & 255, content(in));
        } catch (BufferUnderflowException e) {
            throw new IOException("truncated DER value", e);
        }
    }

    /** Consumes the next value and returns its content. */
    private static byte[] content(ByteBuffer in) {
        in.get();
        int length = in.get() & 255;
        if (length > 127) {
            int lengthBytes = length & 127;
            length = 0;
            for (int i = 0; i < lengthBytes; i++) length = length << 8 | in.get() & 255;
        }
        if (length < 0 || length > in.remaining()) throw new BufferUnderflowException();
        byte[] content = new byte[length];
        in.get(content);
        return content;
    }
}
