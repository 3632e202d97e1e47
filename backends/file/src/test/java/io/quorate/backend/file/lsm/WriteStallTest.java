package io.quorate.backend.file.lsm;

import static org.junit.jupiter.api.Assertions.assertThrows;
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
import org.junit.jupiter.api.Timeout;

import java.nio.file.Path;

/** Tests the backpressure on commits while flushes are behind. */
@Timeout(60)
class WriteStallTest {
    @Test
    void commitThatFailsOnAFullDiskPreservesTheInterruptStatus() {
        SimulatedDisk disk = new SimulatedDisk();
        TestStorageEnv env =
                TestStorageEnv.forDirectory(Path.of("/simulated/state"))
                        .withFileIo(disk)
                        .with("memtable-bytes", "64KiB");
        try (StateStore store = new FileStorageProvider().openState(env)) {
            disk.setCapacity(disk.totalBytes());

            Thread.currentThread().interrupt();
            assertThrows(
                    StorageException.NoSpaceException.class,
                    () -> {
                        for (int index = 1; index < 100; index++) {
                            WriteBatch batch = new WriteBatch();
                            batch.put(
                                    new Keyspace(0, "key"),
                                    new byte[] {(byte) index},
                                    new byte[100_000]);
                            store.commit(batch, new LogPosition(index, 1), Durability.LAZY);
                        }
                    });
            boolean interrupted = Thread.interrupted();

            disk.setCapacity(Long.MAX_VALUE);
            assertTrue(interrupted);
        }
    }
}
