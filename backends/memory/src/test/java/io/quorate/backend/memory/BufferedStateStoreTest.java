package io.quorate.backend.memory;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.storage.tck.TestStorageEnv;
import io.quorate.spi.toolkit.BufferedStateStore;
import io.quorate.spi.toolkit.ForwardingStateStore;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** Tests the toolkit's buffer on a store that can stall and fail. The TCK runs on it with Xodus. */
class BufferedStateStoreTest {
    private static final Keyspace KEYS = new Keyspace(1, "key");
    private static final int CAPACITY_BYTES = 16 << 10;

    private volatile Runnable beforeCommit = () -> {};
    private final StateStore engine =
            new ForwardingStateStore(
                    new MemoryStorageProvider()
                            .openState(TestStorageEnv.forDirectory(Path.of("state")))) {
                @Override
                public CompletableFuture<Void> commit(
                        WriteBatch batch, LogPosition position, Durability durability) {
                    beforeCommit.run();
                    return super.commit(batch, position, durability);
                }
            };
    private final StateStore store = new BufferedStateStore(engine, CAPACITY_BYTES);

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void commitsDuringAStalledFlushAreVisibleAndCountedAndThenMerged() {
        var stalled = new CompletableFuture<Void>();
        var released = new CompletableFuture<Void>();
        var commits = new AtomicInteger();
        beforeCommit =
                () -> {
                    commits.incrementAndGet();
                    stalled.complete(null);
                    released.join();
                };
        put(0, CAPACITY_BYTES / 3);
        stalled.join();
        try {
            for (int key = 0; key < 20; key++) put(key, 6);
            assertEquals(20 * (4 + 6), store.sizeInUse());
            assertTrue(store.memoryBytes() - engine.memoryBytes() > CAPACITY_BYTES / 3);
            try (ReadView view = store.view()) {
                assertEquals(6, view.get(KEYS, bytes(0)).length);
            }
        } finally {
            released.complete(null);
        }
        store.defragment();
        assertEquals(2, commits.get());
        assertEquals(21, engine.applied().index());
    }

    @Test
    void fullDiskRejectsCommitsWithoutEffectAndLosesNoBufferedOne() {
        put(0, 1000);
        fillDisk();
        assertThrows(
                StorageException.NoSpaceException.class,
                () -> {
                    for (int key = 1; key <= CAPACITY_BYTES / 1000 + 1; key++) put(key, 1000);
                });
        int accepted = (int) store.applied().index();
        assertThrows(StorageException.NoSpaceException.class, () -> put(accepted, 1));

        beforeCommit = () -> {};
        put(-1, 1);
        try (ReadView view = engine.view()) {
            for (int key = 0; key < accepted; key++) {
                assertEquals(1000, view.get(KEYS, bytes(key)).length);
            }
            assertNull(view.get(KEYS, bytes(accepted)));
        }
    }

    @Test
    void snapshotInstallDiscardsABufferThatCannotBeFlushed() {
        fillDisk();
        put(1, 1);
        assertThrows(StorageException.NoSpaceException.class, store::defragment);
        try (SnapshotInstaller installer = store.beginInstall(new LogPosition(9, 1))) {
            installer.commit();
        }
        try (ReadView view = store.view()) {
            assertEquals(9, view.applied().index());
            assertNull(view.get(KEYS, bytes(1)));
        }
    }

    /**
     * Each commit replaces the only key with the next one, so a mix of two states has two or none.
     */
    @Test
    void viewShowsOneCommitWhileBuffersAreSwappedAndBypassed() {
        put(1, 0);
        var writer =
                CompletableFuture.runAsync(
                        () -> {
                            for (int index = 2; index <= 50_000; index++) {
                                WriteBatch batch = new WriteBatch();
                                batch.delete(KEYS, bytes(index - 1));
                                batch.put(KEYS, bytes(index), new byte[500]);
                                Durability durability =
                                        index % 29 == 0 ? Durability.SYNC : Durability.LAZY;
                                store.commit(batch, new LogPosition(index, 1), durability).join();
                            }
                        },
                        Thread.ofPlatform()::start);
        while (!writer.isDone()) {
            long committed = store.applied().index();
            try (ReadView view = store.view();
                    Cursor cursor = view.cursor(KEYS, null, null, false)) {
                assertTrue(view.applied().index() >= committed);
                assertTrue(cursor.next());
                assertArrayEquals(bytes((int) view.applied().index()), cursor.key());
                assertFalse(cursor.next());
            }
        }
        writer.join();
    }

    private void fillDisk() {
        beforeCommit =
                () -> {
                    throw StorageException.of(
                            "commit", new FileIo.DiskFullException("simulated", null));
                };
    }

    private void put(int key, int valueBytes) {
        WriteBatch batch = new WriteBatch();
        batch.put(KEYS, bytes(key), new byte[valueBytes]);
        store.commit(batch, new LogPosition(store.applied().index() + 1, 1), Durability.LAZY)
                .join();
    }

    private static byte[] bytes(int number) {
        return ByteBuffer.allocate(4).putInt(number).array();
    }
}
