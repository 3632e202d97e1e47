package io.quorate.backend.xodus;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.storage.tck.SimulatedDisk;
import io.quorate.spi.storage.tck.TestStorageEnv;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;

/** Tests that the page cache retains a store that is much smaller than it, at any page size. */
class PageCacheTest {
    private static final Keyspace KEYS = new Keyspace(1, "key");
    private static final int KEY_COUNT = 10_000;

    @ParameterizedTest
    @ValueSource(strings = {"1KiB", "4KiB", "16KiB", "64KiB"})
    void repeatedSeeksAreServedFromTheCache(String pageBytes) {
        SimulatedDisk disk = new SimulatedDisk();
        var env =
                TestStorageEnv.forDirectory(Path.of("state"))
                        .withFileIo(disk)
                        .with("page-bytes", pageBytes);
        WriteBatch batch = new WriteBatch();
        for (int i = 0; i < KEY_COUNT; i++) {
            batch.put(KEYS, ByteBuffer.allocate(4).putInt(i).array(), new byte[100]);
        }
        try (StateStore store = new XodusStorageProvider().openState(env)) {
            store.commit(batch, new LogPosition(1, 1), StateStore.Durability.SYNC).join();
            // The cache warms up slowly: a page stays only if reused before its set's next miss.
            for (int pass = 0; pass < 10; pass++) seekRandomKeys(store);
            Thread reader = Thread.currentThread();
            AtomicInteger reads = new AtomicInteger();
            disk.injectFaults((operation, _) -> {
                if (Thread.currentThread() == reader) reads.incrementAndGet();
            });

            seekRandomKeys(store);

            assertTrue(reads.get() < KEY_COUNT / 10, reads + " disk operations");
        }
    }

    /** Seeks as a compaction does. A scan would not do: the cache keeps only reused pages. */
    private static void seekRandomKeys(StateStore store) {
        Random random = new Random(1);
        try (ReadView view = store.view()) {
            for (int i = 0; i < KEY_COUNT; i++) {
                byte[] key = ByteBuffer.allocate(4).putInt(random.nextInt(KEY_COUNT)).array();
                try (Cursor cursor = view.cursor(KEYS, key, null, /* descending= */ false)) {
                    assertTrue(cursor.next());
                }
            }
        }
    }
}
