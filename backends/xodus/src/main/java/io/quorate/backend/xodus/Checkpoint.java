package io.quorate.backend.xodus;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * How far the log of an environment is known to be on stable storage, and the checksum of its last
 * file up to there. Xodus itself would take whatever root it finds last, an older one when the
 * newest is damaged; with the mark an acknowledged transaction is there or the open fails.
 *
 * <p>A mark file has two slots, written in turn, of two copies each. A copy stands alone in a
 * sector. A torn write can hurt only the slot being written, so the one before it is still there; a
 * damaged copy leaves the other copy of its slot.
 *
 * @param sequence counts the marks of an environment from 1
 * @param fileBytes size of the environment's files, fixed for its life
 * @param pageBytes size of its pages, likewise
 * @param highAddress end of what is durable, in bytes since the environment began
 * @param tailCrc checksum of the page checksums of the file that holds {@code highAddress}
 * @param fullFiles number of complete files before that one. Garbage collection leaves gaps between
 *     their addresses, so only this count shows that one is missing. Stored behind the record with
 *     a checksum of its own; 0 in marks that were written without it
 */
record Checkpoint(
        long sequence,
        long fileBytes,
        int pageBytes,
        long highAddress,
        int tailCrc,
        int fullFiles) {
    static final int FILE_BYTES = 2048;
    private static final int SECTOR_BYTES = 512;
    private static final int RECORD_BYTES = 8 + 8 + 8 + 4 + 8 + 4;
    private static final int EXTENDED_RECORD_BYTES = RECORD_BYTES + 4 + 4;
    private static final long MAGIC = 0x7175_6f72_786f_6431L;

    Checkpoint next(long newHighAddress, int newTailCrc, int newFullFiles) {
        return new Checkpoint(
                sequence + 1, fileBytes, pageBytes, newHighAddress, newTailCrc, newFullFiles);
    }

    /** Where its slot begins. */
    long slotOffset() {
        return (sequence & 1) * 2 * SECTOR_BYTES;
    }

    /** Both copies of its slot. */
    ByteBuffer encodeSlot() {
        ByteBuffer slot = ByteBuffer.allocate(2 * SECTOR_BYTES);
        for (int copy = 0; copy < 2; copy++) {
            slot.position(copy * SECTOR_BYTES);
            slot.putLong(MAGIC).putLong(sequence).putLong(fileBytes).putInt(pageBytes);
            slot.putLong(highAddress).putInt(tailCrc);
            slot.putInt(crc(slot.array(), copy * SECTOR_BYTES, RECORD_BYTES));
            slot.putInt(fullFiles);
            slot.putInt(crc(slot.array(), copy * SECTOR_BYTES, EXTENDED_RECORD_BYTES));
        }
        return slot.rewind();
    }

    /**
     * The latest mark of a file.
     *
     * @throws StorageException.CorruptionException when there is none, or when the file is
     *     truncated and may have lost the latest
     */
    static Checkpoint read(FileIo.Channel channel, Path path) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(FILE_BYTES);
        while (bytes.hasRemaining() && channel.read(bytes, bytes.position()) > 0) continue;
        Checkpoint latest = null;
        for (int offset = 0; offset < FILE_BYTES; offset += SECTOR_BYTES) {
            Checkpoint checkpoint = decode(bytes.array(), offset);
            if (checkpoint != null && (latest == null || checkpoint.sequence > latest.sequence)) {
                latest = checkpoint;
            }
        }
        if (latest == null || !latest.isValid() || bytes.hasRemaining()) {
            throw new StorageException.CorruptionException(
                    path + " is damaged; restore the member from its peers or from a backup", null);
        }
        return latest;
    }

    private boolean isValid() {
        return highAddress >= 0 && XodusSettings.isValidGeometry(fileBytes, pageBytes);
    }

    private static Checkpoint decode(byte[] bytes, int offset) {
        ByteBuffer copy = ByteBuffer.wrap(bytes, offset, SECTOR_BYTES);
        if (copy.getLong() != MAGIC) return null;
        long sequence = copy.getLong();
        long fileBytes = copy.getLong();
        int pageBytes = copy.getInt();
        long highAddress = copy.getLong();
        int tailCrc = copy.getInt();
        if (copy.getInt() != crc(bytes, offset, RECORD_BYTES)) return null;
        int fullFiles = copy.getInt();
        if (copy.getInt() != crc(bytes, offset, EXTENDED_RECORD_BYTES)) fullFiles = 0;
        return new Checkpoint(sequence, fileBytes, pageBytes, highAddress, tailCrc, fullFiles);
    }

    private static int crc(byte[] bytes, int offset, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, offset, length);
        return (int) crc.getValue();
    }
}
