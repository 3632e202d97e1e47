package io.quorate.backend.file.lsm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;

import io.quorate.spi.storage.tck.SimulatedDisk;
import io.quorate.spi.storage.tck.TestStorageEnv;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/** Tests that the memtable and the block cache follow the data, not the memory budget. */
class MemoryFootprintTest {
    private static final long MIB = 1 << 20;

    private final TestStorageEnv env =
            TestStorageEnv.forDirectory(Path.of("/simulated/state"))
                    .withFileIo(new SimulatedDisk());

    @Test
    void memtableGrowsWithTheDataWithinTheBudget() {
        LsmSettings ample = LsmSettings.of(env.settings(), 4096 * MIB);
        assertEquals(4 * MIB, ample.memtableBytes(0));
        assertEquals(20 * MIB, ample.memtableBytes(40 * MIB));
        assertEquals(64 * MIB, ample.memtableBytes(8192 * MIB));

        LsmSettings scarce = LsmSettings.of(env.settings(), 8 * MIB);
        assertEquals(MIB, scarce.memtableBytes(0));
        assertEquals(MIB, scarce.memtableBytes(8192 * MIB));
    }

    @Test
    void configuredMemtableSizeIsFixed() {
        LsmSettings settings =
                LsmSettings.of(env.with("memtable-bytes", "16MiB").settings(), 4096 * MIB);
        assertEquals(16 * MIB, settings.memtableBytes(0));
        assertEquals(16 * MIB, settings.memtableBytes(8192 * MIB));
    }

    @Test
    void cacheReleasesTheBlocksOfAClosedTableOnly() throws IOException {
        var files =
                new SsTableFiles(
                        env.io(), env.directory(), LsmSettings.of(env.settings(), 4096 * MIB), 1);
        SsTable kept = writeAndRead(files);
        long keptBytes = files.cachedBytes();
        assertTrue(keptBytes > 0);

        files.discard(writeAndRead(files));
        assertEquals(keptBytes, files.cachedBytes());
        files.discard(kept);
        assertEquals(0, files.cachedBytes());
    }

    /** A copy of the values would cause young collections. The larger values overflow. */
    @ParameterizedTest
    @ValueSource(ints = {400, 4_000})
    void mergeAllocatesNoCopyOfItsValues(int valueBytes) throws IOException {
        var files =
                new SsTableFiles(
                        env.io(), env.directory(), LsmSettings.of(env.settings(), 4096 * MIB), 1);
        SsTable table =
                files.write(writer -> {
                    for (int i = 0; i < 16_000_000 / valueBytes; i++) {
                        writer.add(
                                0, ByteBuffer.allocate(4).putInt(i).array(), new byte[valueBytes]);
                    }
                });
        var output = new SsTableWriter(2, 16 << 10, Long.MAX_VALUE, (_, _) -> {});
        var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();

        long before = threads.getCurrentThreadAllocatedBytes();
        SsTableCompaction.merge(
                List.of(SsTableCompaction.Layer.of(table)), true, output, () -> false);
        long allocated = threads.getCurrentThreadAllocatedBytes() - before;

        assertTrue(allocated < table.bytes() / 4, allocated + " for " + table.bytes());
    }

    private static SsTable writeAndRead(SsTableFiles files) throws IOException {
        byte[] key = {1};
        SsTable table = files.write(writer -> writer.add(0, key, new byte[100]));
        table.find(0, key);
        return table;
    }
}
