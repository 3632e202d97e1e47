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
 * The records of a write-ahead log of etcd's, over all of its files.
 *
 * <p>Before each record stands a little-endian long: the length of the record in its lowest 56
 * bits; the highest bit says that the three lowest of the highest byte count bytes of padding
 * behind the record. A length of zero is space that was reserved and not yet written.
 *
 * <p>A file continues the checksum of the one before. The last record of the last file may be torn
 * by a crash; it was never acknowledged, and the log ends before it. Everything else that does not
 * fit its checksum is damage.
 */
final class EtcdWalReader implements AutoCloseable {
    private static final int HEADER_BYTES = 8;
    private static final long LENGTH_MASK = (1L << 56) - 1;

    /** What a disk writes whole. */
    private static final int SECTOR_BYTES = 512;

    private final Deque<Path> remainingFiles;
    private final RollingCrc crc = new RollingCrc();
    private Path file;
    private InputStream in;
    private long size;
    private long offset;

    /**
     * Opens the first file.
     *
     * @param files one at least, in their order
     */
    EtcdWalReader(List<Path> files) throws IOException {
        remainingFiles = new ArrayDeque<>(files);
        openNextFile();
    }

    private void openNextFile() throws IOException {
        file = remainingFiles.removeFirst();
        size = Files.size(file);
        offset = 0;
        in = new BufferedInputStream(Files.newInputStream(file), 1 << 16);
    }

    /**
     * The next record; empty at the end.
     *
     * @throws StorageException.CorruptionException where what was once written is damaged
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
            return endIfLastFile("ends within the length of a record");
        }
        long frame = ByteBuffer.wrap(header).order(ByteOrder.LITTLE_ENDIAN).getLong();
        int padding = frame < 0 ? (int) (frame >>> 56) & 7 : 0;
        long length = frame & LENGTH_MASK;
        if (length + padding > size - offset - HEADER_BYTES) {
            return endIfLastFile("ends within a record");
        }
        byte[] data = in.readNBytes((int) length + padding);
        Optional<Record> record = parse(data, (int) length).filter(this::verifyChecksum);
        if (record.isEmpty()) {
            if (hasZeroSector(data)) return endIfLastFile("has a record that was written in part");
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
        // The first file that is still there continues one that is gone.
        boolean matches = crc.sum() == 0 || crc.sum() == record.getCrc();
        crc.continueFrom(record.getCrc());
        return matches;
    }

    /** Whether a sector of the record never reached the disk. */
    private boolean hasZeroSector(byte[] data) {
        int from = 0;
        while (from < data.length) {
            int used = (int) ((offset + HEADER_BYTES + from) % SECTOR_BYTES);
            int to = Math.min(data.length, from + SECTOR_BYTES - used);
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

    private Optional<Record> endIfLastFile(String problem) {
        if (remainingFiles.isEmpty()) return Optional.empty();
        throw corrupt(problem);
    }

    /** For what a whole record says and cannot be. */
    StorageException.CorruptionException corrupt(String problem) {
        return new StorageException.CorruptionException(
                "%s %s at byte %d; take the data directory of another member, or a backup"
                        .formatted(file, problem, offset),
                null);
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
