package io.quorate.spi.storage.tck;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.fail;

import io.quorate.spi.storage.FormatMarker;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.toolkit.NioFileIo;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;

/** Checks a store across a change of its plugin's format. */
final class FormatChanges {
    private static final Workload WORKLOAD = Workload.SMALL_BATCHES;
    private static final int WRITES = 5;

    private FormatChanges() {}

    /** Marks a store as a later release would, and asserts that the provider leaves it alone. */
    static void assertRefusesNewerFormat(StorageProvider provider, Part part, Path directory)
            throws IOException {
        verifyAndWrite(provider, part, directory, 0, WRITES);
        FormatMarker marker = FormatMarker.find(new NioFileIo(), directory).orElseThrow();
        // A release may also read formats that are newer than the one it writes by default.
        new FormatMarker(marker.plugin(), part, Integer.MAX_VALUE)
                .raise(new NioFileIo(), directory);
        Map<String, byte[]> before = DirectoryImages.capture(directory);
        assertThrows(
                StorageException.IncompatibleFormatException.class,
                () -> verifyAndWrite(provider, part, directory, WRITES, WRITES));
        Map<String, byte[]> after = DirectoryImages.capture(directory);
        assertEquals(before.keySet(), after.keySet(), "the refusal has changed the files");
        before.forEach((name, bytes) -> assertArrayEquals(bytes, after.get(name), name));
    }

    /** Writes with both releases in turn, and then goes back to the earlier one. */
    static void assertUpgrades(
            StorageProvider earlier, StorageProvider current, Part part, Path directory) {
        verifyAndWrite(earlier, part, directory, 0, WRITES);
        verifyAndWrite(current, part, directory, WRITES, 2 * WRITES);
        try {
            verifyAndWrite(earlier, part, directory, 2 * WRITES, 2 * WRITES);
        } catch (StorageException.IncompatibleFormatException e) {
            // The current release has raised the format.
        } catch (RuntimeException | AssertionError e) {
            fail(
                    "the earlier release opens data that it cannot read; call FormatMarker.raise before writing a new format",
                    e);
        }
        verifyAndWrite(current, part, directory, 2 * WRITES, 2 * WRITES);
    }

    /** Asserts that a store has the first writes of the workload, and makes the following ones. */
    private static void verifyAndWrite(
            StorageProvider provider, Part part, Path directory, long written, long last) {
        TestStorageEnv env = TestStorageEnv.forDirectory(directory);
        if (part == Part.LOG) {
            try (RaftLog log = provider.openLog(env)) {
                if (written == 0) log.initialize(Workload.IDENTITY);
                else WORKLOAD.assertRecovered(log, written);
                for (long n = written + 1; n <= last; n++) {
                    RaftLogContract.await(WORKLOAD.append(log, n));
                }
            }
            return;
        }
        try (StateStore store = provider.openState(env)) {
            if (written > 0) WORKLOAD.assertRecovered(store, written);
            for (long n = written + 1; n <= last; n++) {
                RaftLogContract.await(WORKLOAD.commit(store, n, Durability.SYNC));
            }
        }
    }
}
