package io.quorate.backend.xodus;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * The durable end of a Xodus log, with the checksum of its last file up to that point; stored in a
 * {@code .mark} file. By default, Xodus opens the last valid root that it finds, and so silently
 * falls back to an older one if the newest is corrupt. With a checkpoint, either all acknowledged
 * transactions are present or the open fails.
 *
 * <p>The file has two slots that are written alternately. Each slot holds two copies in separate
 * sectors. A torn write can affect only the slot being written, which leaves the previous
 * checkpoint intact, and a corrupt copy leaves the other copy in its slot.
 *
 * <p>The second copy <em>confirms</em> a checkpoint: it is written only after the data that the
 * checkpoint covers is durable. The first copy may be written earlier, so a checkpoint that has
 * only its first copy is <em>tentative</em>, and its data may be torn.
 *
 * @param sequence the number of this checkpoint, starting at 1
 * @param fileBytes the size of the environment's log files, which never changes
 * @param pageBytes the page size, which never changes
 * @param highAddress the durable end of the log, in bytes from its beginning
 * @param tailCrc the checksum of the page checksums of the file that contains {@code highAddress}
 * @param fullFileCount the number of complete files before that one. Garbage collection leaves gaps
 *     between file addresses, so only this count reveals a missing file. It follows the record with
 *     its own checksum, and is 0 in checkpoints that were written without it
 */
record Checkpoint(
        long sequence,
        long fileBytes,
        int pageBytes,
        long highAddress,
        int tailCrc,
        int fullFileCount) {
    static final int FILE_BYTES = 2048;
    private static final int SECTOR_BYTES = 512;
    private static final int RECORD_BYTES = 8 + 8 + 8 + 4 + 8 + 4;
    private static final int EXTENDED_RECORD_BYTES = RECORD_BYTES + 4 + 4;
    private static final long MAGIC = 0x7175_6f72_786f_6431L;

    /**
     * The content of a checkpoint file.
     *
     * @param latest the valid checkpoint with the highest sequence number
     * @param confirmed whether the second copy of {@code latest} is valid
     * @param previous the checkpoint directly before {@code latest}, or null if it has no valid
     *     copy
     */
    record Slots(Checkpoint latest, boolean confirmed, @Nullable Checkpoint previous) {}

    Checkpoint next(long newHighAddress, int newTailCrc, int newFullFileCount) {
        return new Checkpoint(
                sequence + 1, fileBytes, pageBytes, newHighAddress, newTailCrc, newFullFileCount);
    }

    /** Returns the file offset of this checkpoint's slot. */
    long slotOffset() {
        return (sequence & 1) * 2 * SECTOR_BYTES;
    }

    /** Returns the content of the slot: two copies of this checkpoint. */
    ByteBuffer encodeSlot() {
        ByteBuffer slot = ByteBuffer.allocate(2 * SECTOR_BYTES);
        for (int copy = 0; copy < 2; copy++) {
            slot.position(copy * SECTOR_BYTES);
            slot.putLong(MAGIC).putLong(sequence).putLong(fileBytes).putInt(pageBytes);
            slot.putLong(highAddress).putInt(tailCrc);
            slot.putInt(crc(slot.array(), copy * SECTOR_BYTES, RECORD_BYTES));
            slot.putInt(fullFileCount);
            slot.putInt(crc(slot.array(), copy * SECTOR_BYTES, EXTENDED_RECORD_BYTES));
        }
        return slot.rewind();
    }

    /** Writes the first copy, which makes this checkpoint tentative. Does not sync. */
    void writeTentative(FileIo.Channel channel) throws IOException {
        channel.write(encodeSlot().slice(0, SECTOR_BYTES), slotOffset());
    }

    /** Writes the second copy. The data must be durable. Does not sync. */
    void writeConfirmation(FileIo.Channel channel) throws IOException {
        channel.write(encodeSlot().slice(SECTOR_BYTES, SECTOR_BYTES), slotOffset() + SECTOR_BYTES);
    }

    /** Erases this tentative checkpoint, so that the previous one is the latest. Does not sync. */
    void eraseTentative(FileIo.Channel channel) throws IOException {
        channel.write(ByteBuffer.allocate(SECTOR_BYTES), slotOffset());
    }

    /**
     * Reads the checkpoints of a file.
     *
     * @throws StorageException.CorruptionException if there is no valid checkpoint, or if the file
     *     is truncated and may have lost the latest one
     */
    static Slots read(FileIo.Channel channel, Path path) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(FILE_BYTES);
        while (bytes.hasRemaining() && channel.read(bytes, bytes.position()) > 0) continue;
        Checkpoint latest = null;
        for (int offset = 0; offset < FILE_BYTES; offset += SECTOR_BYTES) {
            Checkpoint checkpoint = decode(bytes.array(), offset);
            if (checkpoint != null && (latest == null || checkpoint.sequence > latest.sequence)) {
                latest = checkpoint;
            }
        }
        if (latest == null || !latest.hasValidFields() || bytes.hasRemaining()) {
            throw new StorageException.CorruptionException(
                    path + " is corrupt; restore the member from its peers or from a backup", null);
        }
        Checkpoint secondCopy = decode(bytes.array(), (int) latest.slotOffset() + SECTOR_BYTES);
        boolean confirmed = secondCopy != null && secondCopy.sequence == latest.sequence;
        return new Slots(latest, confirmed, find(bytes.array(), latest.sequence - 1));
    }

    private static @Nullable Checkpoint find(byte[] bytes, long sequence) {
        for (int offset = 0; offset < FILE_BYTES; offset += SECTOR_BYTES) {
            Checkpoint copy = decode(bytes, offset);
            if (copy != null && copy.sequence == sequence && copy.hasValidFields()) return copy;
        }
        return null;
    }

    private boolean hasValidFields() {
        return highAddress >= 0 && XodusSettings.isValidGeometry(fileBytes, pageBytes);
    }

    private static @Nullable Checkpoint decode(byte[] bytes, int offset) {
        ByteBuffer copy = ByteBuffer.wrap(bytes, offset, SECTOR_BYTES);
        if (copy.getLong() != MAGIC) return null;
        long sequence = copy.getLong();
        long fileBytes = copy.getLong();
        int pageBytes = copy.getInt();
        long highAddress = copy.getLong();
        int tailCrc = copy.getInt();
        if (copy.getInt() != crc(bytes, offset, RECORD_BYTES)) return null;
        int fullFileCount = copy.getInt();
        if (copy.getInt() != crc(bytes, offset, EXTENDED_RECORD_BYTES)) fullFileCount = 0;
        return new Checkpoint(sequence, fileBytes, pageBytes, highAddress, tailCrc, fullFileCount);
    }

    private static int crc(byte[] bytes, int offset, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, offset, length);
        return (int) crc.getValue();
    }
}
