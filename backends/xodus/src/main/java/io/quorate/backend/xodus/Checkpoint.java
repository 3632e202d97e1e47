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
 * {@code .mark} file, or in the <em>trailer</em> of that last file. By default, Xodus opens the
 * last valid root that it finds, and so silently falls back to an older one if the newest is
 * corrupt. With a checkpoint, either all acknowledged transactions are present or the open fails.
 *
 * <p>Each of these {@link Area areas} has two slots that are written alternately. Each slot holds
 * two copies in separate sectors. A torn write can affect only the slot being written, which leaves
 * the previous checkpoint intact, and a corrupt copy leaves the other copy in its slot.
 *
 * <p>The second copy <em>confirms</em> a checkpoint: it is written only after the data that the
 * checkpoint covers is durable. The first copy may be written earlier, so a checkpoint that has
 * only its first copy is <em>tentative</em>, and its data may be torn.
 *
 * @param sequence the number of this checkpoint in its area, starting at 1
 * @param fileBytes the size of the environment's log files, which never changes
 * @param pageBytes the page size, which never changes
 * @param highAddress the durable end of the log, in bytes from its beginning
 * @param tailCrc the checksum of the page checksums of the file that contains {@code highAddress}
 * @param fullFileCount the number of complete files before that one. Garbage collection leaves gaps
 *     between file addresses, so only this count reveals a missing file. It follows the record with
 *     its own checksum, and is 0 in checkpoints that were written without it
 * @param hasTrailer whether later checkpoints may be in the trailer of the last file. Stored as the
 *     sign of the page size, so that builds that do not read trailers reject the checkpoint
 */
record Checkpoint(
        long sequence,
        long fileBytes,
        int pageBytes,
        long highAddress,
        int tailCrc,
        int fullFileCount,
        boolean hasTrailer) {
    static final int FILE_BYTES = 2048;
    private static final int SECTOR_BYTES = 512;
    private static final int RECORD_BYTES = 8 + 8 + 8 + 4 + 8 + 4;
    private static final int EXTENDED_RECORD_BYTES = RECORD_BYTES + 4 + 4;
    private static final long MAGIC = 0x7175_6f72_786f_6431L;

    /**
     * The content of an area.
     *
     * @param latest the valid checkpoint with the highest sequence number
     * @param confirmed whether the second copy of {@code latest} is valid
     * @param previous the checkpoint directly before {@code latest}, or null if it has no valid
     *     copy
     */
    record Slots(Checkpoint latest, boolean confirmed, @Nullable Checkpoint previous) {}

    /** The {@link #FILE_BYTES} of a file that hold checkpoints. No method syncs the file. */
    record Area(FileIo.Channel channel, Path path, long offset) {
        /** Replaces all content with one confirmed checkpoint. */
        void initialize(Checkpoint checkpoint) throws IOException {
            ByteBuffer bytes = ByteBuffer.allocate(FILE_BYTES);
            channel.write(
                    bytes.put((int) checkpoint.slotOffset(), checkpoint.encodeSlot().array()),
                    offset);
        }

        /** Writes both copies. The data must be durable. */
        void writeConfirmed(Checkpoint checkpoint) throws IOException {
            channel.write(checkpoint.encodeSlot(), offset + checkpoint.slotOffset());
        }

        /** Replaces the predecessor of a durable checkpoint with two more copies of the latter. */
        void overwritePrevious(Checkpoint checkpoint) throws IOException {
            channel.write(
                    checkpoint.encodeSlot(), offset + FILE_BYTES / 2 - checkpoint.slotOffset());
        }

        /** Writes the first copy, which makes the checkpoint tentative. */
        void writeTentative(Checkpoint checkpoint) throws IOException {
            channel.write(
                    checkpoint.encodeSlot().limit(SECTOR_BYTES), offset + checkpoint.slotOffset());
        }

        /**
         * Writes the second copy. The data must be durable. Does nothing if the disk is full, which
         * can fail an overwrite on a copy-on-write file system: the checkpoint is durable without
         * it.
         */
        void tryConfirm(Checkpoint checkpoint) throws IOException {
            try {
                channel.write(
                        checkpoint.encodeSlot().limit(SECTOR_BYTES),
                        offset + checkpoint.slotOffset() + SECTOR_BYTES);
            } catch (FileIo.DiskFullException e) {
                // The next checkpoint or the next recovery confirms it.
            }
        }

        /** Erases a tentative checkpoint, so that the previous one is the latest. */
        void eraseTentative(Checkpoint checkpoint) throws IOException {
            channel.write(ByteBuffer.allocate(SECTOR_BYTES), offset + checkpoint.slotOffset());
        }

        /**
         * Reads the checkpoints.
         *
         * @throws StorageException.CorruptionException if there is no valid checkpoint, or if the
         *     file is truncated and may have lost the latest one
         */
        Slots read() throws IOException {
            ByteBuffer bytes = ByteBuffer.allocate(FILE_BYTES);
            while (bytes.hasRemaining() && channel.read(bytes, offset + bytes.position()) > 0) {
                continue;
            }
            return decodeSlots(bytes, path);
        }
    }

    /** Returns the offset of this checkpoint's slot in its area. */
    long slotOffset() {
        return (sequence & 1) * 2 * SECTOR_BYTES;
    }

    /** Returns the content of the slot: two copies of this checkpoint. */
    ByteBuffer encodeSlot() {
        ByteBuffer slot = ByteBuffer.allocate(2 * SECTOR_BYTES);
        for (int copy = 0; copy < 2; copy++) {
            slot.position(copy * SECTOR_BYTES);
            slot.putLong(MAGIC)
                    .putLong(sequence)
                    .putLong(fileBytes)
                    .putInt(hasTrailer ? -pageBytes : pageBytes);
            slot.putLong(highAddress).putInt(tailCrc);
            slot.putInt(crc(slot.array(), copy * SECTOR_BYTES, RECORD_BYTES));
            slot.putInt(fullFileCount);
            slot.putInt(crc(slot.array(), copy * SECTOR_BYTES, EXTENDED_RECORD_BYTES));
        }
        return slot.rewind();
    }

    private static Slots decodeSlots(ByteBuffer bytes, Path path) {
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
        return new Checkpoint(
                sequence,
                fileBytes,
                Math.abs(pageBytes),
                highAddress,
                tailCrc,
                fullFileCount,
                pageBytes < 0);
    }

    private static int crc(byte[] bytes, int offset, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, offset, length);
        return (int) crc.getValue();
    }
}
