package io.quorate.engine.formats.datadir;

import com.google.protobuf.ByteString;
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
import java.util.ArrayDeque;
import java.util.Deque;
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

    private final Deque<Path> remainingFiles;
    private final RollingCrc crc = new RollingCrc();
    private Path file;
    private InputStream in;
    private long fileSize;
    private long offset;

    /**
     * Opens the first file.
     *
     * @param files at least one file, in sequence order
     */
    EtcdWalReader(List<Path> files) throws IOException {
        remainingFiles = new ArrayDeque<>(files);
        openNextFile();
    }

    private void openNextFile() throws IOException {
        file = remainingFiles.removeFirst();
        fileSize = Files.size(file);
        offset = 0;
        in = new BufferedInputStream(Files.newInputStream(file), 1 << 16);
    }

    /**
     * Returns the next record, or empty at the end of the log.
     *
     * @throws StorageException.CorruptionException if a record is corrupt
     */
    Optional<Record> next() throws IOException {
        byte[] header = in.readNBytes(HEADER_BYTES);
        while (header.length == 0 || isZero(header, 0, header.length)) {
            if (remainingFiles.isEmpty()) return Optional.empty();
            in.close();
            openNextFile();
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
        byte[] data = in.readNBytes((int) length + padding);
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
            return Optional.of(Record.parseFrom(ByteString.copyFrom(data, 0, length)));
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

    private Optional<Record> endOfLogOrThrow(String problem) {
        if (remainingFiles.isEmpty()) return Optional.empty();
        throw corrupt(problem);
    }

    /** Returns an exception for a problem at the current position. */
    StorageException.CorruptionException corrupt(String problem) {
        return new StorageException.CorruptionException(
                "%s %s at byte %d; use the data directory of another member, or a backup"
                        .formatted(file, problem, offset),
                null);
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
