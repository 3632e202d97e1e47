package io.quorate.backend.file.lsm;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.backend.file.FaultyBackends;
import io.quorate.backend.file.FileStorageProvider;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.storage.tck.TestStorageEnv;
import io.quorate.spi.toolkit.NioFileIo;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;

/** Verifies that defragmentation blocks neither commits nor reads. */
@Timeout(120)
class DefragmentationTest {
    private static final Keyspace KEYS = new Keyspace(0, "key");

    private final CountDownLatch compactionStarted = new CountDownLatch(1);
    private final CountDownLatch resumeCompaction = new CountDownLatch(1);
    private long appliedIndex;

    @TempDir Path directory;

    @Test
    void commitsSyncsAndReadsProceedDuringDefragmentation() {
        StateStore store =
                new FileStorageProvider()
                        .openState(
                                TestStorageEnv.forDirectory(directory)
                                        .withFileIo(blockingCompactionIo())
                                        .with("cache-bytes", "0B"));
        for (int i = 0; i < 3; i++) put(store, i, Durability.SYNC);
        CompletableFuture<Void> defragmentation = CompletableFuture.runAsync(store::defragment);
        await(compactionStarted);
        try (ReadView earlierView = store.view()) {
            put(store, 3, Durability.LAZY);
            put(store, 4, Durability.SYNC);
            assertArrayEquals(value(0), earlierView.get(KEYS, key(0)));
            assertNull(earlierView.get(KEYS, key(4)));
        }
        assertContainsKeys(store, 5);
        assertFalse(defragmentation.isDone());
        resumeCompaction.countDown();
        defragmentation.join();
        assertContainsKeys(store, 5);
        store.close();
    }

    @Test
    void tableCountStaysBoundedDuringLongCompaction() throws IOException {
        TestStorageEnv env =
                TestStorageEnv.forDirectory(directory)
                        .withFileIo(blockingCompactionIo())
                        .with("tables-max", "3");
        try (StateStore store = new FileStorageProvider().openState(env)) {
            for (int i = 0; i < 4; i++) put(store, i, Durability.SYNC);
            await(compactionStarted);
            try {
                for (int i = 4; i < 60; i++) put(store, i, Durability.SYNC);
                try (Stream<Path> files = Files.list(directory)) {
                    long tableCount = files.filter(file -> SsTable.parseId(file) != 0).count();
                    assertTrue(tableCount < 20, tableCount + " SSTables");
                }
            } finally {
                resumeCompaction.countDown();
            }
            store.defragment();
            assertContainsKeys(store, 60);
        }
    }

    private FileIo blockingCompactionIo() {
        return FaultyBackends.decorateChannels(
                new NioFileIo(),
                file ->
                        FaultyBackends.intercept(
                                FileIo.Channel.class,
                                file,
                                "write",
                                (write, writeArgs) -> {
                                    if (Thread.currentThread()
                                            .getName()
                                            .equals("quorate-lsm-compaction")) {
                                        compactionStarted.countDown();
                                        resumeCompaction.await();
                                    }
                                    file.write((ByteBuffer) writeArgs[0], (long) writeArgs[1]);
                                    return null;
                                }));
    }

    private static void await(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new AssertionError("interrupted by the test timeout", e);
        }
    }

    private void put(StateStore store, int i, Durability durability) {
        WriteBatch batch = new WriteBatch();
        batch.put(KEYS, key(i), value(i));
        store.commit(batch, new LogPosition(++appliedIndex, 1), durability).join();
    }

    private static void assertContainsKeys(StateStore store, int count) {
        try (ReadView view = store.view()) {
            for (int i = 0; i < count; i++) assertArrayEquals(value(i), view.get(KEYS, key(i)));
            assertNull(view.get(KEYS, key(count)));
        }
    }

    private static byte[] key(int i) {
        return new byte[] {(byte) i};
    }

    private static byte[] value(int i) {
        byte[] value = new byte[20_000];
        value[0] = (byte) (i + 1);
        return value;
    }
}
