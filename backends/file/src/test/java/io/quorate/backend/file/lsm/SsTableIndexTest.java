package io.quorate.backend.file.lsm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.tck.SimulatedDisk;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Objects;

final class SsTableIndexTest {
    private static final int INDEX_STEP_BYTES = 1000;
    private static final int KEY_COUNT = 10_000;

    /** With a fixed block size, the index would take more than 150 steps. */
    @Test
    void indexGrowsLogarithmically() throws IOException {
        var settings = new LsmSettings(1 << 20, 1 << 20, 256, 0, 3, INDEX_STEP_BYTES);
        var files = new SsTableFiles(new SimulatedDisk(), Path.of("/simulated/state"), settings, 1);
        SsTable table =
                Objects.requireNonNull(
                        files.write(writer -> {
                            for (int i = 0; i < KEY_COUNT; i++) {
                                writer.add(1, key(i), new byte[100]);
                            }
                        }));
        assertTrue(
                table.indexMemoryBytes() < 10 * INDEX_STEP_BYTES,
                table.indexMemoryBytes() + " bytes");
        table.verify();
        for (int i = 0; i < KEY_COUNT; i += 97) {
            assertEquals(100, Objects.requireNonNull(table.find(1, key(i))).valueLength());
        }
    }

    private static byte[] key(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }
}
