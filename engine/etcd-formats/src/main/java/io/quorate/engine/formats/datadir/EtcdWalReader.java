package io.quorate.engine.formats.datadir;

import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.api.proto.datadir.Record;
import io.quorate.spi.storage.StorageException;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Reads the records of an etcd write-ahead log across all its files.
 *
 * <p>Each record is preceded by a little-endian 64-bit frame header. Its low 56 bits are the record
 * length. If its top bit is set, the low three bits of the top byte are the number of padding bytes
 * after the record. A zero header marks preallocated space.
 *
 * <p>The checksum continues from one file to the next. A crash may tear the last record of the last
 * file; that record was never acknowledged, so the log ends before it. Any other checksum mismatch
 * is corruption.
 */
final class EtcdWalReader implements AutoCloseable {
    private static final int HEADER_BYTES = 8;
    private static final long LENGTH_MASK = (1L << 56) - 1;

    /** The unit that a disk writes atomically. */
    private static final int SECTOR_BYTES = 512;

    private final List<Path> files;
    private final String advice;
    private final RollingCrc crc = new RollingCrc();
    private int fileNumber;
    private InputStream in;
    private long fileSize;
    private long offset;

    /**
     * Opens a reader.
     *
     * @param files at least one file, in sequence order
     * @param firstFileNumber the position in {@code files} at which to start
     * @param advice the next step, for error messages
     */
    EtcdWalReader(List<Path> files, int firstFileNumber, String advice) throws IOException {
        this.files = files;
        this.advice = advice;
        openFile(firstFileNumber);
    }

    private void openFile(int number) throws IOException {
        Path file = files.get(number);
        fileNumber = number;
        fileSize = Files.size(file);
        offset = 0;
        in = new BufferedInputStream(Files.newInputStream(file), 1 << 16);
    }

    /** Returns the position in the list of files of the file that is being read. */
    int fileNumber() {
        return fileNumber;
    }

    /** Returns a number that increases with each record, and is the same in every pass. */
    long address() {
        return (long) fileNumber << 40 | offset;
    }

    /**
     * Returns the next record, or empty at the end of the log.
     *
     * @throws StorageException.CorruptionException if a record is corrupt
     */
    Optional<Record> next() throws IOException {
        byte[] header = in.readNBytes(HEADER_BYTES);
        while (header.length == 0 || isZero(header, 0, header.length)) {
            if (isLastFile()) return Optional.empty();
            in.close();
            openFile(fileNumber + 1);
            header = in.readNBytes(HEADER_BYTES);
        }
        if (header.length < HEADER_BYTES) {
            return endOfLogOrThrow("ends in the middle of a frame header");
        }
        long frameHeader = ByteBuffer.wrap(header).order(ByteOrder.LITTLE_ENDIAN).getLong();
        int padding = frameHeader < 0 ? (int) (frameHeader >>> 56) & 7 : 0;
        long length = frameHeader & LENGTH_MASK;
        if (length + padding > fileSize - offset - HEADER_BYTES) {
            return endOfLogOrThrow("ends in the middle of a record");
        }
        byte[] data = new byte[Math.toIntExact(length + padding)];
        in.readNBytes(data, 0, data.length);
        Optional<Record> record = parse(data, (int) length).filter(this::verifyChecksum);
        if (record.isEmpty()) {
            if (hasZeroSector(data)) return endOfLogOrThrow("has a partially written record");
            throw corrupt("has a record that does not match its checksum");
        }
        offset += HEADER_BYTES + data.length;
        return record;
    }

    private static Optional<Record> parse(byte[] data, int length) {
        try {
            return Optional.of(Record.parseFrom(ByteBuffer.wrap(data, 0, length)));
        } catch (InvalidProtocolBufferException e) {
            return Optional.empty();
        }
    }

    private boolean verifyChecksum(Record record) {
        if (record.getKind() != Record.Kind.CRC) {
            crc.update(record.getData().toByteArray());
            return crc.sum() == record.getCrc();
        }
        // The first remaining file continues the checksum of a purged file.
        boolean matches = crc.sum() == 0 || crc.sum() == record.getCrc();
        crc.continueFrom(record.getCrc());
        return matches;
    }

    /** Returns whether any sector of the record is all zeros, which indicates a torn write. */
    private boolean hasZeroSector(byte[] data) {
        int from = 0;
        while (from < data.length) {
            int offsetInSector = (int) ((offset + HEADER_BYTES + from) % SECTOR_BYTES);
            int to = Math.min(data.length, from + SECTOR_BYTES - offsetInSector);
            if (isZero(data, from, to)) return true;
            from = to;
        }
        return false;
    }

    private static boolean isZero(byte[] data, int from, int to) {
        for (int i = from; i < to; i++) {
            if (data[i] != 0) return false;
        }
        return true;
    }

    private boolean isLastFile() {
        return fileNumber == files.size() - 1;
    }

    private Optional<Record> endOfLogOrThrow(String problem) {
        if (isLastFile()) return Optional.empty();
        throw corrupt(problem);
    }

    /** Returns an exception for a problem at the current position. */
    StorageException.CorruptionException corrupt(String problem) {
        return new StorageException.CorruptionException(
                "%s %s at byte %d; %s".formatted(files.get(fileNumber), problem, offset, advice),
                null);
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
