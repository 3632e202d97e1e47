package io.quorate.backend.file.wal;

import io.quorate.spi.storage.FileIo;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * A lower bound on how far the newest segment has been synced. Without it, recovery could not
 * distinguish synced records that were later overwritten with zeros from a torn write. Not
 * thread-safe.
 *
 * <p>The file {@code SYNCED} holds a segment id, an offset and their CRC32C. It is written after
 * each fsync of the log and is never synced itself. A power failure may therefore leave an older
 * value or none, which is safe: the bound is never ahead of the durable data.
 */
final class WalWatermark implements AutoCloseable {
    private static final String FILE_NAME = "SYNCED";
    private static final int CHECKSUM_OFFSET = 2 * Long.BYTES;
    private static final int RECORD_BYTES = CHECKSUM_OFFSET + Integer.BYTES;

    private final FileIo io;
    private final Path path;
    private final ByteBuffer record = ByteBuffer.allocate(RECORD_BYTES);
    private FileIo.@Nullable Channel file; // null before the first write

    WalWatermark(FileIo io, Path directory) {
        this.io = io;
        this.path = directory.resolve(FILE_NAME);
    }

    /** Returns the offset up to which the segment is known to have been synced, or 0. */
    static long read(FileIo io, Path directory, long segmentId) throws IOException {
        Path path = directory.resolve(FILE_NAME);
        if (!io.exists(path)) return 0;
        ByteBuffer record = ByteBuffer.allocate(RECORD_BYTES);
        try (FileIo.Channel file = io.open(path, FileIo.Mode.READ)) {
            while (record.hasRemaining()) {
                if (file.read(record, record.position()) <= 0) return 0;
            }
        }
        boolean valid = record.getInt(CHECKSUM_OFFSET) == checksum(record);
        return valid && record.getLong(0) == segmentId ? record.getLong(Long.BYTES) : 0;
    }

    /**
     * Records that the segment is durable up to {@code end}. If the disk is full, the old bound
     * remains.
     */
    void advance(long segmentId, long end) throws IOException {
        record.clear().putLong(segmentId).putLong(end).putInt(checksum(record)).flip();
        try {
            if (file == null) {
                boolean exists = io.exists(path);
                file = io.open(path, exists ? FileIo.Mode.READ_WRITE : FileIo.Mode.CREATE_NEW);
            }
            file.write(record, 0);
        } catch (FileIo.DiskFullException e) {
            // Ignored: the log records are already durable, so their append must not fail because
            // of the watermark.
        }
    }

    private static int checksum(ByteBuffer record) {
        CRC32C crc = new CRC32C();
        crc.update(record.array(), 0, CHECKSUM_OFFSET);
        return (int) crc.getValue();
    }

    @Override
    public void close() throws IOException {
        if (file != null) file.close();
    }
}
