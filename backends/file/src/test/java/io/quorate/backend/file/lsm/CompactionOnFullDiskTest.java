package io.quorate.backend.file.lsm;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.backend.file.FileStorageProvider;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.storage.tck.SimulatedDisk;
import io.quorate.spi.storage.tck.TestStorageEnv;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletionException;

/** Verifies that an SSTable compaction that lacks disk space is retried automatically. */
class CompactionOnFullDiskTest {
    private static final Keyspace KEYS = new Keyspace(0, "key");
    private static final int VALUE_BYTES = 100_000;
    private static final int MAX_TABLES = 3;

    private final SimulatedDisk disk = new SimulatedDisk();
    private final TestStorageEnv env =
            TestStorageEnv.forDirectory(Path.of("/simulated/state"))
                    .withFileIo(disk)
                    .with("tables-max", Integer.toString(MAX_TABLES));
    private long appliedIndex;

    @Test
    void deferredCompactionRunsAfterSpaceIsFreed() {
        StateStore store = new FileStorageProvider().openState(env);
        // Each commit flushes one SSTable, and there is never enough space to compact two.
        while (tableCount() < 2 * MAX_TABLES) commitWithSpaceForOneTable(store);
        disk.setCapacity(Long.MAX_VALUE);
        // The compaction runs in the background.
        Wait.until(
                () -> trySync(store) && tableCount() <= MAX_TABLES + 1,
                () -> ": " + tableCount() + " SSTables remain");
        store.close();
        assertEquals(List.of(), env.reportedFailures());
    }

    @Test
    void opensWithoutSpaceForCompaction() {
        StateStore store = new FileStorageProvider().openState(env);
        while (tableCount() < 2 * MAX_TABLES) commitWithSpaceForOneTable(store);
        store.close();
        disk.setCapacity(disk.totalBytes());
        store = new FileStorageProvider().openState(env);
        assertEquals(appliedIndex, store.applied().index());
        store.close();
        assertEquals(List.of(), env.reportedFailures());
    }

    private void commitWithSpaceForOneTable(StateStore store) {
        disk.setCapacity(disk.totalBytes() + VALUE_BYTES * 3 / 2);
        WriteBatch batch = new WriteBatch();
        batch.put(KEYS, new byte[] {(byte) appliedIndex}, new byte[VALUE_BYTES]);
        store.commit(batch, new LogPosition(++appliedIndex, 1), Durability.LAZY);
        Wait.until(() -> trySync(store));
    }

    /** Returns false if a compaction temporarily occupies the free space. */
    private boolean trySync(StateStore store) {
        try {
            store.commit(new WriteBatch(), new LogPosition(appliedIndex, 1), Durability.SYNC)
                    .join();
            return true;
        } catch (StorageException.NoSpaceException | CompletionException e) {
            return false;
        }
    }

    private long tableCount() {
        return disk.files().keySet().stream().filter(path -> SsTable.parseId(path) != 0).count();
    }
}
