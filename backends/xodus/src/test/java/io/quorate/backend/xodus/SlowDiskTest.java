package io.quorate.backend.xodus;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.storage.tck.SimulatedDisk;
import io.quorate.spi.storage.tck.SimulatedDisk.Operation;
import io.quorate.spi.storage.tck.TestStorageEnv;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Verifies that views do not block each other on disk reads. */
class SlowDiskTest {
    private static final Keyspace KEYSPACE = new Keyspace(0, "key");
    private static final int KEY_COUNT = 2_000;
    private static final byte[] VALUE = new byte[300];

    private final SimulatedDisk disk = new SimulatedDisk();
    private volatile Thread slowReader;

    @Test
    void blockedReadDoesNotBlockOtherViews() throws Exception {
        TestStorageEnv env =
                TestStorageEnv.forDirectory(Path.of("state"))
                        .withFileIo(disk)
                        .with("page-bytes", "1KiB")
                        .with("cache-bytes", "64KiB");
        try (StateStore store = new XodusStorageProvider().openState(env)) {
            populateStore(store);
            DiskOperationBlocker readBlocker =
                    new DiskOperationBlocker(
                            disk,
                            operation ->
                                    operation == Operation.READ
                                            && Thread.currentThread() == slowReader);
            try (ReadView firstView = store.view();
                    ReadView secondView = store.view()) {
                slowReader = Thread.ofPlatform().unstarted(() -> readAllKeys(firstView));
                slowReader.start();
                try {
                    readBlocker.awaitBlocked();
                    CompletableFuture<byte[]> concurrentRead =
                            CompletableFuture.supplyAsync(
                                    () -> secondView.get(KEYSPACE, key(KEY_COUNT - 1)));
                    assertArrayEquals(VALUE, concurrentRead.get(60, TimeUnit.SECONDS));
                } finally {
                    readBlocker.release();
                    slowReader.join();
                }
            }
        }
    }

    private static void populateStore(StateStore store) {
        WriteBatch batch = new WriteBatch();
        for (int i = 0; i < KEY_COUNT; i++) batch.put(KEYSPACE, key(i), VALUE);
        store.commit(batch, new LogPosition(1, 1), Durability.SYNC).join();
    }

    /** Reads more data than the cache holds. */
    private static void readAllKeys(ReadView view) {
        for (int i = 0; i < KEY_COUNT; i++) view.get(KEYSPACE, key(i));
    }

    private static byte[] key(int i) {
        return ByteBuffer.allocate(4).putInt(i).array();
    }
}
