package io.quorate.spi.storage.tck;

import static io.quorate.spi.storage.tck.StateStoreContract.KEYS;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.storage.WriteBatch;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Tests that a backend with default settings stays within {@link StorageEnv#memoryBudgetBytes()},
 * and that it reclaims disk space without a defragmentation. The memory tests run in a child
 * process whose heap is smaller than the data, and check the usage that the backend reports.
 *
 * <p>The data has 48 MiB; {@code -Dstorage.scale=K} multiplies that by K in the reclamation test.
 */
public abstract class ResourceContract {
    private static final int HEAP_MIB = 32;
    private static final long BUDGET_BYTES = 8 << 20;
    private static final int VALUE_BYTES = 4 << 10;
    private static final int BATCH_RECORDS = 64;
    private static final int BATCH_BYTES = BATCH_RECORDS * VALUE_BYTES;
    private static final int RECORD_COUNT = (48 << 20) / VALUE_BYTES;
    private static final long TIMEOUT_SECONDS = 120;

    @TempDir Path directory;

    /**
     * Returns the provider under test. Its class and no-argument constructor must be public,
     * because the child process instantiates it by name.
     */
    protected abstract StorageProvider provider();

    @Test
    void logStaysWithinMemoryBudget() throws Exception {
        assertChildSucceeds(Part.LOG);
    }

    @Test
    void stateStoreStaysWithinMemoryBudget() throws Exception {
        assertChildSucceeds(Part.STATE);
    }

    @Test
    void idleStateStoreReclaimsSpaceOfDeletedRecords() throws IOException {
        assumeOnDisk(Part.STATE);
        int recordCount = RECORD_COUNT * Seeds.scaled(1);
        StorageEnv env = TestStorageEnv.forDirectory(directory).withMemoryBudget(BUDGET_BYTES);
        try (StateStore store = provider().openState(env)) {
            fill(store, recordCount);
            WriteBatch batch = new WriteBatch();
            for (int i = 0; i < recordCount; i++) {
                if (i % 16 != 0) batch.delete(KEYS, WriterProcess.key(i));
            }
            commit(store, batch, Durability.LAZY);
            store.view().close();
            long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
            while (diskBytes() > (long) recordCount * VALUE_BYTES / 2) {
                assertTrue(System.nanoTime() < deadline, "bytes on disk: " + diskBytes());
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
            }
            assertEquals(recordCount / 16, countRecords(store));
        }
    }

    private void assumeOnDisk(Part part) {
        assumeTrue(provider().parts().contains(part), "the provider lacks this part");
        StorageProvider.Capabilities capabilities = provider().capabilities();
        assumeTrue(
                part == Part.LOG ? capabilities.durable() : !capabilities.stateInHeap(),
                "the provider keeps its data on the heap");
    }

    private void assertChildSucceeds(Part part) throws Exception {
        assumeOnDisk(part);
        WriterProcess child =
                WriterProcess.start(provider(), "budget:" + part, directory, Map.of(), HEAP_MIB);
        child.awaitSuccess();
    }

    private long diskBytes() throws IOException {
        long sum = 0;
        // Unlike Files.walk, this tolerates files that are deleted concurrently.
        List<Path> pending = new ArrayList<>(List.of(directory));
        while (!pending.isEmpty()) {
            Path path = pending.removeLast();
            if (!Files.isDirectory(path)) {
                sum += path.toFile().length();
                continue;
            }
            try (Stream<Path> children = Files.list(path)) {
                children.forEach(pending::add);
            }
        }
        return sum;
    }

    /** Writes the data, reopens the log or state store, and reads the data back. */
    static void runInChild(StorageProvider provider, Part part, TestStorageEnv childEnv) {
        StorageEnv env = childEnv.withMemoryBudget(BUDGET_BYTES);
        if (part == Part.LOG) exerciseLog(provider, env);
        else exerciseStateStore(provider, env);
    }

    private static void exerciseLog(StorageProvider provider, StorageEnv env) {
        try (RaftLog log = provider.openLog(env)) {
            log.initialize(new LogIdentity(1, 1));
            for (int first = 1; first <= RECORD_COUNT; first += BATCH_RECORDS) {
                List<LogEntry> entries = new ArrayList<>();
                for (int i = first; i < first + BATCH_RECORDS; i++) {
                    entries.add(new LogEntry(i, 1, 0, value(i)));
                }
                log.append(entries, new HardState(1, 1, first - 1)).join();
                assertWithinBudget(log.memoryBytes());
            }
        }
        try (RaftLog log = provider.openLog(env)) {
            for (long next = 1; next <= RECORD_COUNT; ) {
                next += log.read(next, RECORD_COUNT + 1, BATCH_BYTES).size();
                assertWithinBudget(log.memoryBytes());
            }
        }
    }

    private static void exerciseStateStore(StorageProvider provider, StorageEnv env) {
        try (StateStore store = provider.openState(env)) {
            fill(store, RECORD_COUNT);
        }
        try (StateStore store = provider.openState(env)) {
            assertEquals(RECORD_COUNT, countRecords(store));
            store.defragment();
            assertWithinBudget(store.memoryBytes());
        }
    }

    private static void fill(StateStore store, int recordCount) {
        for (int first = 0; first < recordCount; first += BATCH_RECORDS) {
            WriteBatch batch = new WriteBatch();
            for (int i = first; i < first + BATCH_RECORDS; i++) {
                batch.put(KEYS, WriterProcess.key(i), value(i));
            }
            commit(store, batch, Durability.LAZY);
            assertWithinBudget(store.memoryBytes());
        }
        commit(store, new WriteBatch(), Durability.SYNC);
    }

    private static void commit(StateStore store, WriteBatch batch, Durability durability) {
        store.commit(batch, new LogPosition(store.applied().index() + 1, 1), durability).join();
    }

    private static int countRecords(StateStore store) {
        int count = 0;
        try (ReadView view = store.view();
                Cursor cursor = view.cursor(KEYS, WriterProcess.key(0), null, false)) {
            for (; cursor.next(); count++) assertEquals(VALUE_BYTES, cursor.value().length);
        }
        assertWithinBudget(store.memoryBytes());
        return count;
    }

    private static void assertWithinBudget(long memoryBytes) {
        assertTrue(memoryBytes <= BUDGET_BYTES + BATCH_BYTES, "memory in use: " + memoryBytes);
    }

    private static byte[] value(long number) {
        byte[] value = new byte[VALUE_BYTES];
        new Random(number).nextBytes(value);
        return value;
    }
}
