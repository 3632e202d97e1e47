package io.quorate.backend.file.lsm;

import io.quorate.spi.storage.DirectoryLock;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The {@code MANIFEST} file, which lists the SSTables that make up the state store and records
 * their log position. It is replaced by an atomic rename, which is the commit point of a flush, a
 * compaction or a snapshot install.
 *
 * <p>The layout is big-endian: magic (u64), applied index and term (u64 each), next table ID (u64),
 * live bytes of each of the 256 keyspaces (u64 each), table count (u32), ID and length of each
 * table (u64 each), and the CRC32C of all preceding bytes (u32).
 *
 * @param applied the log position that the SSTables reflect
 * @param nextTableId greater than every table ID used so far
 * @param liveBytes the size of the live entries, indexed by keyspace ID; 0 beyond its end
 * @param tables the SSTables, newest first
 */
record Manifest(LogPosition applied, long nextTableId, long[] liveBytes, List<TableRef> tables) {
    private static final String FILE_NAME = "MANIFEST";
    private static final long MAGIC = 0x51754F724D614E31L;
    static final int KEYSPACE_COUNT = 256;
    private static final int FIXED_BYTES = 8 * 4 + 8 * KEYSPACE_COUNT + 4 + 4;
    private static final int MAX_BYTES = 1 << 20;

    /**
     * A reference to an SSTable.
     *
     * @param bytes the length of its file
     */
    record TableRef(long id, long bytes) {}

    static Manifest empty() {
        return new Manifest(LogPosition.NONE, 1, new long[KEYSPACE_COUNT], List.of());
    }

    static Path path(Path directory) {
        return directory.resolve(FILE_NAME);
    }

    /**
     * Atomically replaces the manifest and syncs it. The listed SSTables must already be durable.
     */
    void write(FileIo io, Path directory) throws IOException {
        Path tempFile = directory.resolve(FILE_NAME + DirectoryLock.TEMP_SUFFIX);
        if (io.exists(tempFile)) io.delete(tempFile);
        try (FileIo.Channel channel = io.open(tempFile, FileIo.Mode.CREATE_NEW)) {
            channel.write(encode(), 0);
            channel.sync(true);
        }
        io.rename(tempFile, path(directory));
        io.syncDirectory(directory);
    }

    static Manifest read(FileIo io, Path directory) throws IOException {
        Path path = path(directory);
        try (FileIo.Channel channel = io.open(path, FileIo.Mode.READ)) {
            long size = channel.size();
            if (size < FIXED_BYTES || size > MAX_BYTES) throw corruptionError(path);
            ByteBuffer bytes = ByteBuffer.allocate((int) size);
            while (bytes.hasRemaining()) {
                if (channel.read(bytes, bytes.position()) < 0) throw corruptionError(path);
            }
            return decode(bytes.flip(), path);
        }
    }

    private ByteBuffer encode() {
        ByteBuffer bytes = ByteBuffer.allocate(FIXED_BYTES + 16 * tables.size());
        bytes.putLong(MAGIC).putLong(applied.index()).putLong(applied.term()).putLong(nextTableId);
        for (long keyspaceBytes : Arrays.copyOf(liveBytes, KEYSPACE_COUNT)) {
            bytes.putLong(keyspaceBytes);
        }
        bytes.putInt(tables.size());
        for (TableRef table : tables) bytes.putLong(table.id).putLong(table.bytes);
        bytes.putInt(crc(bytes.array(), bytes.position()));
        return bytes.flip();
    }

    private static Manifest decode(ByteBuffer bytes, Path path) {
        int crcOffset = bytes.limit() - 4;
        boolean valid =
                bytes.getInt(crcOffset) == crc(bytes.array(), crcOffset)
                        && bytes.getLong() == MAGIC;
        if (!valid) throw corruptionError(path);
        LogPosition applied = new LogPosition(bytes.getLong(), bytes.getLong());
        long nextTableId = bytes.getLong();
        long[] liveBytes = new long[KEYSPACE_COUNT];
        for (int i = 0; i < KEYSPACE_COUNT; i++) liveBytes[i] = bytes.getLong();
        int tableCount = bytes.getInt();
        if (16L * tableCount != crcOffset - bytes.position()) throw corruptionError(path);
        List<TableRef> tables = new ArrayList<>();
        for (int i = 0; i < tableCount; i++) {
            tables.add(new TableRef(bytes.getLong(), bytes.getLong()));
        }
        return new Manifest(applied, nextTableId, liveBytes, tables);
    }

    private static int crc(byte[] bytes, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }

    private static StorageException.CorruptionException corruptionError(Path path) {
        return new StorageException.CorruptionException(
                path + " is corrupt; restore this member from its peers or from a backup", null);
    }
}
