package com.example.rocks;

import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * Verifies the record checksums of a database's manifest, because RocksDB 10.2.1 can hang while it
 * opens a corrupt one. The layout is that of RocksDB's "Write Ahead Log File Format".
 */
final class ManifestVerifier {
    private static final int BLOCK_BYTES = 32 << 10;

    /** The checksum (4 bytes), the payload's length (2) and the type (1). */
    private static final int HEADER_BYTES = 7;

    private static final int CHECKSUM_MASK_DELTA = 0xa282ead8;

    private ManifestVerifier() {}

    /**
     * Verifies the current manifest. A missing file and an incomplete last record are left to
     * RocksDB.
     *
     * @throws StorageException.CorruptionException if a checksum does not match
     */
    static void verify(Path database) {
        try {
            Path current = database.resolve("CURRENT");
            if (!Files.exists(current)) return;
            String name = Files.readString(current, StandardCharsets.ISO_8859_1).strip();
            if (!name.matches("MANIFEST-[0-9]+") || !Files.exists(database.resolve(name))) return;
            try (InputStream in = Files.newInputStream(database.resolve(name))) {
                for (byte[] block; (block = in.readNBytes(BLOCK_BYTES)).length > 0; ) {
                    if (!hasValidRecords(block)) {
                        throw new StorageException.CorruptionException(
                                database.resolve(name)
                                        + " has a wrong checksum; restore the member",
                                null);
                    }
                }
            }
        } catch (IOException e) {
            throw StorageException.of("cannot read the manifest of " + database, e);
        }
    }

    private static boolean hasValidRecords(byte[] block) {
        ByteBuffer records = ByteBuffer.wrap(block).order(ByteOrder.LITTLE_ENDIAN);
        while (records.remaining() >= HEADER_BYTES) {
            int storedChecksum = records.getInt();
            int length = Short.toUnsignedInt(records.getShort());
            byte type = records.get();
            boolean isUnwritten = type == 0 && length == 0;
            if (isUnwritten || length > records.remaining()) return true;
            var checksum = new CRC32C();
            checksum.update(type);
            checksum.update(block, records.position(), length);
            int masked = Integer.rotateRight((int) checksum.getValue(), 15) + CHECKSUM_MASK_DELTA;
            if (masked != storedChecksum) return false;
            records.position(records.position() + length);
        }
        return true;
    }
}
