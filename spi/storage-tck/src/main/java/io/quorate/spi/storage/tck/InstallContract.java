package io.quorate.spi.storage.tck;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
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
 * A state far larger than the heap comes in, in a process of its own, and the process is killed on
 * the way: the next open finds the old state or the new one, whole, and no leftovers.
 *
 * <p>{@code -Dstorage.scale=K} makes the state K times as large as 96 MiB.
 */
public abstract class InstallContract {
    static final int VALUE_BYTES = 8 << 10;
    static final int HEAP_MIB = 48;
    static final long OLD_INDEX = 3;
    static final long NEW_INDEX = 1000;

    @TempDir Path directory;

    /** The provider under test: public, with a public constructor, as the child names its class. */
    protected abstract StorageProvider provider();

    /** Settings that fit a heap of {@value #HEAP_MIB} MiB. */
    protected Map<String, String> smallHeapSettings() {
        return Map.of();
    }

    @BeforeEach
    final void assumeStateIsOnDisk() {
        assumeTrue(provider().parts().contains(StorageProvider.Part.STATE), "holds no state");
        assumeFalse(provider().capabilities().stateInHeap(), "holds its state in the heap");
    }

    private static long recordCount() {
        return (96L << 20) / VALUE_BYTES * Seeds.scaled(1);
    }

    private StateStore open() {
        return provider()
                .openState(TestStorageEnv.forDirectory(directory).with(smallHeapSettings()));
    }

    private void writeOldState() {
        StateStore store = open();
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
        assertEquals(0, child.waitForExit(), "the child failed: see its errors");
        assertTrue(verifyAndCheckInstalled());
    }

    @Test
    @Tag("T4")
    void killedInstallLeavesOldOrNewState() throws Exception {
        writeOldState();
        long before = diskBytes();
        Random random = new Random();
        for (int i = 0; i < 6; i++) {
            WriterProcess child = startInstall();
            // The child prints a line for each hundredth part, one when it commits, and one after.
            child.killAfterLines(i < 3 ? 1 + random.nextInt(100) : 101);
            if (verifyAndCheckInstalled()) return;
            assertTrue(diskBytes() < before + (1 << 20), "leftovers: " + diskBytes());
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

    /** Checks every key of whichever state is there. */
    private boolean verifyAndCheckInstalled() {
        StateStore store = open();
        try (ReadView view = store.view();
                Cursor cursor = view.cursor(StateStoreContract.KEYS, null, null, false)) {
            boolean installed = view.applied().index() >= NEW_INDEX;
            long count = installed ? recordCount() : OLD_INDEX;
            for (long i = 1; i <= count; i++) {
                assertTrue(cursor.next(), "key " + i + " is missing");
                assertArrayEquals(WriterProcess.key(i), cursor.key());
                assertArrayEquals(installed ? value(i) : WriterProcess.data(i), cursor.value());
            }
            assertTrue(!cursor.next(), "keys too many");
            try (Cursor concurrentWrites =
                    view.cursor(StateStoreContract.META, null, null, false)) {
                assertTrue(
                        !installed || !concurrentWrites.next(),
                        "a commit to the old state is in the new one");
            }
            return installed;
        } finally {
            store.close();
        }
    }
}
