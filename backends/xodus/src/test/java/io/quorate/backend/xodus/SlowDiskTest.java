package io.quorate.backend.xodus;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.storage.tck.SimulatedDisk;
import io.quorate.spi.storage.tck.SimulatedDisk.Operation;
import io.quorate.spi.storage.tck.TestStorageEnv;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/** Verifies what happens while a view is blocked in a disk read. */
class SlowDiskTest {
    private static final Keyspace KEYSPACE = new Keyspace(0, "key");
    private static final int KEY_COUNT = 2_000;
    private static final byte[] VALUE = new byte[300];

    private final SimulatedDisk disk = new SimulatedDisk();
    private final TestStorageEnv env =
            TestStorageEnv.forDirectory(Path.of("state"))
                    .withFileIo(disk)
                    .with("page-bytes", "1KiB")
                    .with("cache-bytes", "64KiB");
    private volatile Thread slowReader;

    @Test
    void blockedReadDoesNotBlockOtherViews() throws Exception {
        try (StateStore store = new XodusStorageProvider().openState(env)) {
            populateStore(store);
            DiskOperationBlocker readBlocker = blockSlowReader();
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

    /** A reported failure would turn a graceful shutdown into a failed one. */
    @Test
    void readThatCloseCutsShortIsNotAStorageFailure() throws Exception {
        StateStore store = new XodusStorageProvider().openState(env);
        populateStore(store);
        DiskOperationBlocker readBlocker = blockSlowReader();
        try (ReadView view = store.view()) {
            FutureTask<Void> read = new FutureTask<>(() -> readAllKeys(view), null);
            slowReader = Thread.ofPlatform().unstarted(read);
            slowReader.start();
            readBlocker.awaitBlocked();
            store.close();
            readBlocker.release();
            ExecutionException failure = assertThrows(ExecutionException.class, read::get);
            assertInstanceOf(StorageException.ClosedException.class, failure.getCause());
        }
        assertEquals(List.of(), env.reportedFailures());
    }

    private DiskOperationBlocker blockSlowReader() {
        return new DiskOperationBlocker(
                disk,
                operation -> operation == Operation.READ && Thread.currentThread() == slowReader);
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
