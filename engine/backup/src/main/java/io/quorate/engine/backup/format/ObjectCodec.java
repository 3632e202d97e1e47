package io.quorate.engine.backup.format;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.storage.BackupDecorator;
import io.quorate.spi.storage.StorageException;

import net.jpountz.lz4.LZ4Compressor;
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * Compresses and checksums the content of an object, and lets a decorator encrypt it.
 *
 * <pre>
 * int    magic, "QBAK"
 * byte   format version
 * body   int length of the content, and the content as one LZ4 block; passed through the
 *        decorator if there is one
 * int    CRC-32C of the object's full name and all preceding bytes
 * </pre>
 *
 * The checksum covers the name, so an object is invalid in any other history or position.
 */
final class ObjectCodec {
    /** Leaves room for the expansion of incompressible content, which is 0.4%. */
    static final int MAX_CONTENT_BYTES = BackupStore.MAX_OBJECT_BYTES - (256 << 10);

    static final byte BASE_VERSION = 1;

    /** A segment with a {@link TokenRedaction}, whose digest a reader of version 1 gets wrong. */
    static final byte REDACTED_VERSION = 2;

    private static final int MAGIC = 0x5142414B;
    private static final int HEADER_BYTES = Integer.BYTES + Byte.BYTES;
    private static final int MAX_COMPRESSION_RATIO = 255;

    /** The implementation without native code or unchecked memory access. */
    private static final LZ4Factory LZ4 = LZ4Factory.safeInstance();

    private ObjectCodec() {}

    /** Encodes the first {@code length} bytes of {@code content}. */
    static byte[] encode(
            String name, byte[] content, int length, Optional<BackupDecorator> decorator) {
        return encode(name, BASE_VERSION, content, length, decorator);
    }

    /** Encodes content that only the readers of a format version understand. */
    static byte[] encode(
            String name,
            byte version,
            byte[] content,
            int length,
            Optional<BackupDecorator> decorator) {
        LZ4Compressor compressor = LZ4.fastCompressor();
        byte[] body = new byte[Integer.BYTES + compressor.maxCompressedLength(length)];
        ByteBuffer.wrap(body).putInt(length);
        int bodyBytes =
                Integer.BYTES + compressor.compress(content, 0, length, body, Integer.BYTES);
        if (decorator.isPresent()) {
            body = decorator.get().encode(name, Arrays.copyOf(body, bodyBytes));
            bodyBytes = body.length;
        }
        ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + bodyBytes + Integer.BYTES);
        out.putInt(MAGIC).put(version).put(body, 0, bodyBytes);
        return out.putInt(checksum(name, out.array())).array();
    }

    /**
     * Returns the content of an object.
     *
     * @throws StorageException.IncompatibleFormatException if the object is intact, but has a later
     *     format or needs another key
     */
    static byte[] decode(String name, byte[] object, Optional<BackupDecorator> decorator)
            throws CorruptObjectException {
        ByteBuffer in = ByteBuffer.wrap(object);
        int end = object.length - Integer.BYTES;
        if (end < HEADER_BYTES || in.getInt() != MAGIC) {
            throw CorruptObjectException.invalid(name, "it has no valid header");
        }
        if (in.getInt(end) != checksum(name, object)) {
            throw CorruptObjectException.invalid(name, "its checksum does not match");
        }
        byte version = in.get();
        if (version != BASE_VERSION && version != REDACTED_VERSION) {
            throw new StorageException.IncompatibleFormatException(
                    "backup object %s has format version %d, but this release reads versions up to %d; use a later release"
                            .formatted(name, Byte.toUnsignedInt(version), REDACTED_VERSION));
        }
        byte[] body = Arrays.copyOfRange(object, HEADER_BYTES, end);
        try {
            return decompress(
                    name, decorator.isEmpty() ? body : decorator.get().decode(name, body));
        } catch (StorageException.CorruptionException e) {
            throw CorruptObjectException.invalid(name, "it fails authentication");
        }
    }

    private static byte[] decompress(String name, byte[] body) throws CorruptObjectException {
        int blockBytes = body.length - Integer.BYTES;
        int length = blockBytes > 0 ? ByteBuffer.wrap(body).getInt() : -1;
        if (length < 0
                || length
                        > Math.min(MAX_CONTENT_BYTES, (long) blockBytes * MAX_COMPRESSION_RATIO)) {
            throw CorruptObjectException.invalid(name, "it has an invalid length");
        }
        byte[] content = new byte[length];
        try {
            int actual =
                    LZ4.safeDecompressor().decompress(body, Integer.BYTES, blockBytes, content, 0);
            if (actual == length) return content;
            throw CorruptObjectException.invalid(name, "its content is truncated");
        } catch (LZ4Exception e) {
            throw CorruptObjectException.invalid(name, "it cannot be decompressed");
        }
    }

    /** Returns the checksum of a name and an object, whose own checksum field is skipped. */
    static int checksum(String name, byte[] object) {
        var crc = new CRC32C();
        crc.update(name.getBytes(US_ASCII));
        crc.update(object, 0, object.length - Integer.BYTES);
        return (int) crc.getValue();
    }
}
