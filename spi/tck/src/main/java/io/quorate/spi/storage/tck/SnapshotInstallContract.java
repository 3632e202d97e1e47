package io.quorate.spi.storage.tck;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.WriteBatch;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Snapshot installation tests. A child process installs a snapshot that is much larger than its
 * heap, and is killed partway through. The next open must find either the complete old state or the
 * complete new state, and no leftover files.
 *
 * <p>The snapshot has 96 MiB; {@code -Dstorage.scale=K} multiplies that by K.
 */
public abstract class SnapshotInstallContract {
    static final int VALUE_BYTES = 8 << 10;
    static final int HEAP_MIB = 48;
    static final long OLD_INDEX = 3;
    static final long NEW_INDEX = 1000;

    @TempDir Path directory;

    /**
     * Returns the provider under test. Its class and no-argument constructor must be public,
     * because the child process instantiates it by name.
     */
    protected abstract StorageProvider provider();

    /** Returns settings that fit a heap of {@value #HEAP_MIB} MiB. */
    protected Map<String, String> smallHeapSettings() {
        return Map.of();
    }

    @BeforeEach
    final void assumeStateIsOnDisk() {
        assumeTrue(
                provider().parts().contains(StorageProvider.Part.STATE),
                "the provider has no state store");
        assumeFalse(
                provider().capabilities().stateInHeap(),
                "the provider keeps its state on the heap");
    }

    private static long recordCount() {
        return (96L << 20) / VALUE_BYTES * Seeds.scaled(1);
    }

    private StateStore openState() {
        return provider()
                .openState(TestStorageEnv.forDirectory(directory).with(smallHeapSettings()));
    }

    private void writeOldState() {
        StateStore store = openState();
        for (long i = 1; i <= OLD_INDEX; i++) {
            WriteBatch batch = new WriteBatch();
            batch.put(StateStoreContract.KEYS, WriterProcess.key(i), WriterProcess.data(i));
            store.commit(batch, new LogPosition(i, 1), Durability.SYNC).join();
        }
        store.close();
    }

    static byte[] value(long number) {
        byte[] value = new byte[VALUE_BYTES];
        new Random(number).nextBytes(value);
        return value;
    }

    @Test
    void installsSnapshotLargerThanHeap() throws Exception {
        writeOldState();
        WriterProcess child = startInstall();
        child.awaitSuccess();
        assertTrue(verifyAndCheckInstalled());
    }

    @Test
    @Tag("T4")
    void killedInstallLeavesOldOrNewState() throws Exception {
        writeOldState();
        long initialBytes = diskBytes();
        Random random = new Random();
        for (int i = 0; i < Seeds.repetitions(6); i++) {
            WriterProcess child = startInstall();
            // The child prints one line per percent of progress, one before the commit and one
            // after it.
            child.killAfterLines(i < 3 ? 1 + random.nextInt(100) : 101);
            if (verifyAndCheckInstalled()) return;
            assertTrue(diskBytes() < initialBytes + (1 << 20), "leftovers: " + diskBytes());
        }
    }

    private WriterProcess startInstall() throws IOException {
        return WriterProcess.start(
                provider(), "install:" + recordCount(), directory, smallHeapSettings(), HEAP_MIB);
    }

    private long diskBytes() throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(Files::isRegularFile)
                    .mapToLong(file -> file.toFile().length())
                    .sum();
        }
    }

    /** Verifies every key of the old or the new state, and returns true if it is the new one. */
    private boolean verifyAndCheckInstalled() {
        StateStore store = openState();
        try (ReadView view = store.view();
                Cursor cursor = view.cursor(StateStoreContract.KEYS, null, null, false)) {
            boolean installed = view.applied().index() >= NEW_INDEX;
            long count = installed ? recordCount() : OLD_INDEX;
            for (long i = 1; i <= count; i++) {
                assertTrue(cursor.next(), "key " + i + " is missing");
                assertArrayEquals(WriterProcess.key(i), cursor.key());
                assertArrayEquals(installed ? value(i) : WriterProcess.data(i), cursor.value());
            }
            assertTrue(!cursor.next(), "unexpected keys");
            try (Cursor concurrentWrites =
                    view.cursor(StateStoreContract.META, null, null, false)) {
                assertTrue(
                        !installed || !concurrentWrites.next(),
                        "a commit to the old state leaked into the new state");
            }
            return installed;
        } finally {
            store.close();
        }
    }
}
