package io.quorate.backend.xodus;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.storage.tck.TestStorageEnv;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

import java.io.File;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/** Tests the bounds on the size of the data files, which are the unit of garbage collection. */
class FileSizeTest {
    private static final Keyspace KEYS = new Keyspace(0, "key");
    private static final LogPosition POSITION = new LogPosition(1, 1);
    private static final byte[] VALUE = new byte[50_000];
    private static final int KEY_COUNT = 100;

    @TempDir private Path directory;

    @Test
    void storeIsRewrittenIfItsFilesExceedLowerBudget() {
        try (StateStore store = open(64 << 20)) {
            WriteBatch batch = new WriteBatch();
            for (byte i = 0; i < KEY_COUNT; i++) batch.put(KEYS, new byte[] {i}, VALUE);
            store.commit(batch, POSITION, StateStore.Durability.SYNC).join();
        }
        open(16 << 20).close();
        assertTrue(largestFileBytes() > 4 << 20, "a file of 16 MiB fits in this budget");

        open(7 << 20).close();

        assertTrue(largestFileBytes() < 3 << 20);
        try (StateStore store = open(7 << 20);
                ReadView view = store.view()) {
            assertEquals(POSITION, view.applied());
            for (byte i = 0; i < KEY_COUNT; i++) {
                assertArrayEquals(VALUE, view.get(KEYS, new byte[] {i}));
            }
        }
    }

    @Test
    void filesBelowTwoMebibytesAreRejectedBeforeAnythingIsWritten() {
        var provider = new XodusStorageProvider();
        var env = TestStorageEnv.forDirectory(directory).with("file-bytes", "1984KiB");
        for (Executable open :
                List.<Executable>of(() -> provider.openLog(env), () -> provider.openState(env))) {
            String message = assertThrows(IllegalArgumentException.class, open).getMessage();
            assertTrue(message.contains("from 2MiB to 1GiB"), message);
        }
        assertEquals(List.of(), List.of(directory.toFile().list()));

        provider.openLog(env.with("file-bytes", "2MiB")).close();
    }

    private StateStore open(long budgetBytes) {
        return new XodusStorageProvider()
                .openState(TestStorageEnv.forDirectory(directory).withMemoryBudget(budgetBytes));
    }

    private long largestFileBytes() {
        return Arrays.stream(directory.toFile().listFiles())
                .mapToLong(File::length)
                .max()
                .orElse(0);
    }
}
