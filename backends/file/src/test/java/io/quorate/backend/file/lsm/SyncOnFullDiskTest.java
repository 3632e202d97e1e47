package io.quorate.backend.file.lsm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.backend.file.FileStorageProvider;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.storage.tck.SimulatedDisk;
import io.quorate.spi.storage.tck.TestStorageEnv;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;

/** Tests a sync that is requested while an earlier flush is failing on a full disk. */
@Timeout(60)
class SyncOnFullDiskTest {
    private final SimulatedDisk disk = new SimulatedDisk();
    private final TestStorageEnv env =
            TestStorageEnv.forDirectory(Path.of("/simulated/state")).withFileIo(disk);

    /** At index 1, the second sync has nothing new to freeze, and shares the first's memtable. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void laterSyncSucceedsIfSpaceWasFreed(long index) throws Exception {
        try (StateStore store = new FileStorageProvider().openState(env)) {
            Future<Future<Void>> second = failFlushesAndSyncDuringFirst(store, 1, index);

            assertNoSpace(sync(store, 1));
            second.get().get();

            assertEquals(index, store.durableApplied().index());
        }
    }

    @Test
    void laterSyncFailsIfTheDiskIsStillFull() throws Exception {
        try (StateStore store = new FileStorageProvider().openState(env)) {
            Future<Future<Void>> second =
                    failFlushesAndSyncDuringFirst(store, Integer.MAX_VALUE, 2);

            assertNoSpace(sync(store, 1));
            assertNoSpace(second.get());
        }
    }

    private Future<Future<Void>> failFlushesAndSyncDuringFirst(
            StateStore store, int failures, long index) {
        CompletableFuture<Future<Void>> requestedSync = new CompletableFuture<>();
        AtomicInteger countdown = new AtomicInteger(failures);
        disk.injectFaults((operation, path) -> {
            if (!operation.allocates() || countdown.getAndDecrement() <= 0) return;
            if (!requestedSync.isDone()) requestedSync.complete(sync(store, index));
            throw new FileIo.DiskFullException("no space (simulated)", null);
        });
        return requestedSync;
    }

    private static Future<Void> sync(StateStore store, long index) {
        return store.commit(new WriteBatch(), new LogPosition(index, 1), Durability.SYNC);
    }

    private static void assertNoSpace(Future<Void> sync) {
        ExecutionException e = assertThrows(ExecutionException.class, sync::get);
        assertInstanceOf(StorageException.NoSpaceException.class, e.getCause());
    }
}
