package io.quorate.backend.file.lsm;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.fuzz.FuzzInputs;
import io.quorate.fuzz.FuzzTarget;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.tck.SimulatedDisk;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.zip.CRC32C;

/**
 * Fuzz targets for the manifest and the SSTable reader. Checksums are recomputed after mutation.
 */
class StateFilesFuzzTest {
    private static final Path DIRECTORY = Path.of("/state");
    private static final long TABLE_ID = 1;
    private static final byte[] TABLE = assertDoesNotThrow(StateFilesFuzzTest::validTable);
    private static final byte[] MANIFEST = assertDoesNotThrow(StateFilesFuzzTest::validManifest);

    private final UnaryOperator<byte[]> tableCorruptor = FuzzInputs.corruptorOf(TABLE);
    private final UnaryOperator<byte[]> manifestCorruptor = FuzzInputs.corruptorOf(MANIFEST);
    private final List<Integer> checksumEnds = checksumEnds();

    @FuzzTarget(allowedExceptions = StorageException.CorruptionException.class, maxLength = 24)
    void manifest(byte[] input) throws IOException {
        byte[] bytes = manifestCorruptor.apply(input);
        var crc = new CRC32C();
        crc.update(bytes, 0, bytes.length - 4);
        DataBlock.putInt32(bytes, bytes.length - 4, (int) crc.getValue());
        Manifest.read(diskWith(Manifest.path(DIRECTORY), bytes), DIRECTORY);
    }

    static List<byte[]> manifestSeeds() {
        return List.of(new byte[0]);
    }

    @FuzzTarget(allowedExceptions = StorageException.CorruptionException.class, maxLength = 48)
    void table(byte[] input) throws IOException {
        byte[] bytes = tableCorruptor.apply(input);
        int from = 0;
        for (int end : checksumEnds) {
            byte[] region = Arrays.copyOfRange(bytes, from, end);
            DataBlock.putInt32(
                    bytes, end - 4, DataBlock.crc(region, region.length - 4, TABLE_ID, from));
            from = end;
        }
        FileIo disk = diskWith(DIRECTORY.resolve(SsTable.fileName(TABLE_ID)), bytes);
        SsTable table =
                SsTable.open(disk, DIRECTORY, TABLE_ID, bytes.length, new BlockCache(1 << 16));
        for (int keyspace = 1; keyspace <= 3; keyspace++) {
            SsTable.Entry entry = table.find(keyspace, new byte[] {3});
            if (entry != null) entry.value();
            EntryIterator iterator = table.iterator(keyspace, null, null, keyspace == 2, true);
            while (iterator.next()) {
                if (!iterator.isTombstone()) {
                    iterator.readValuePrefixAndSuffix(new byte[8], new byte[8]);
                }
                iterator.value();
            }
        }
        table.verify();
    }

    static List<byte[]> tableSeeds() {
        return List.of(new byte[0]);
    }

    private static FileIo diskWith(Path path, byte[] bytes) throws IOException {
        var disk = new SimulatedDisk();
        try (FileIo.Channel channel = disk.open(path, FileIo.Mode.CREATE_NEW)) {
            channel.write(ByteBuffer.wrap(bytes), 0);
        }
        return disk;
    }

    /** Finds where each checksummed region of the valid table ends. */
    private static List<Integer> checksumEnds() {
        List<Integer> ends = new ArrayList<>();
        for (int from = 0, end = 4; end <= TABLE.length; end++) {
            if (!DataBlock.hasValidChecksum(Arrays.copyOfRange(TABLE, from, end), TABLE_ID, from)) {
                continue;
            }
            ends.add(end);
            from = end;
            end += 3;
        }
        assertEquals(TABLE.length, ends.getLast());
        return ends;
    }

    /**
     * Returns an SSTable with several blocks, a large value, a tombstone and a cleared keyspace.
     */
    private static byte[] validTable() throws IOException {
        var out = new ByteArrayOutputStream();
        var writer =
                new SsTableWriter(
                        TABLE_ID,
                        64,
                        Long.MAX_VALUE,
                        (bytes, offset) -> out.write(bytes.array(), 0, bytes.limit()));
        for (byte key = 1; key < 6; key++) {
            writer.add(1, new byte[] {key}, new byte[key == 3 ? DataBlock.LARGE_VALUE_BYTES : 20]);
        }
        writer.add(2, new byte[] {3}, MemTable.TOMBSTONE);
        writer.markCleared(3);
        writer.finish();
        return out.toByteArray();
    }

    private static byte[] validManifest() throws IOException {
        var disk = new SimulatedDisk();
        var tables = List.of(new Manifest.TableRef(2, 100), new Manifest.TableRef(1, 200));
        new Manifest(new LogPosition(5, 2), 3, new long[Manifest.KEYSPACE_COUNT], tables)
                .write(disk, DIRECTORY);
        try (FileIo.Channel channel = disk.open(Manifest.path(DIRECTORY), FileIo.Mode.READ)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) channel.size());
            channel.read(bytes, 0);
            return bytes.array();
        }
    }
}
