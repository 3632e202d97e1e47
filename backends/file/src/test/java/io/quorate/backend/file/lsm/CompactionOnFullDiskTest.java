package io.quorate.backend.file.lsm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.backend.file.FileStorageProvider;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.storage.tck.SimulatedDisk;
import io.quorate.spi.storage.tck.TestStorageEnv;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/** A merge that found the disk full comes later, by itself. */
class CompactionOnFullDiskTest {
    private static final Keyspace KEYS = new Keyspace(0, "key");
    private static final int VALUE_BYTES = 100_000;
    private static final int MAX_TABLES = 3;

    private final SimulatedDisk disk = new SimulatedDisk();
    private final TestStorageEnv env =
            TestStorageEnv.forDirectory(Path.of("/simulated/state"))
                    .withFileIo(disk)
                    .with("tables-max", Integer.toString(MAX_TABLES));
    private final long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    private long index;

    @Test
    void deferredCompactionRunsAfterSpaceIsFreed() {
        StateStore store = new FileStorageProvider().openState(env);
        // A table of its own for each commit, and never room for two of them more.
        while (tableCount() < 2 * MAX_TABLES) commitWithSpaceForOneTable(store);
        disk.setCapacity(Long.MAX_VALUE);
        // The merge follows in the background.
        long remaining = tableCount();
        while (remaining > MAX_TABLES + 1 && System.nanoTime() < deadline) {
            sync(store);
            remaining = tableCount();
        }
        assertTrue(remaining <= MAX_TABLES + 1, remaining + " tables were left");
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
        assertEquals(index, store.applied().index());
        store.close();
        assertEquals(List.of(), env.reportedFailures());
    }

    private void commitWithSpaceForOneTable(StateStore store) {
        disk.setCapacity(disk.totalBytes() + VALUE_BYTES * 3 / 2);
        WriteBatch batch = new WriteBatch();
        batch.put(KEYS, new byte[] {(byte) index}, new byte[VALUE_BYTES]);
        store.commit(batch, new LogPosition(++index, 1), Durability.LAZY);
        sync(store);
    }

    /** A merge may have the room for a moment; then the flush is tried again. */
    private void sync(StateStore store) {
        while (true) {
            try {
                store.commit(new WriteBatch(), new LogPosition(index, 1), Durability.SYNC).join();
                return;
            } catch (StorageException.NoSpaceException | CompletionException e) {
                if (System.nanoTime() > deadline) throw e;
            }
        }
    }

    private long tableCount() {
        return disk.files().keySet().stream().filter(path -> SsTable.parseId(path) != 0).count();
    }
}
