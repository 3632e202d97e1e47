package io.quorate.backend.xodus;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.storage.tck.SimulatedDisk;
import io.quorate.spi.storage.tck.SimulatedDisk.Operation;
import io.quorate.spi.storage.tck.TestStorageEnv;

import org.junit.jupiter.api.Test;

import quorate.shaded.jetbrains.exodus.io.RemoveBlockType;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Tests how checkpoints interact with garbage collection and with later writes. */
class ChecksummedLogFilesTest {
    private static final Path DIRECTORY = Path.of("/state");
    private static final int FILE_BYTES = 64 << 10;

    private final XodusSettings settings = new XodusSettings(Part.STATE, FILE_BYTES, 1024, 1 << 20);
    private final SimulatedDisk disk = new SimulatedDisk();
    private final FailureLatch failureLatch =
            new FailureLatch(TestStorageEnv.forDirectory(DIRECTORY));

    @Test
    void fileDeletedDuringCheckpointIsKeptUntilNextCheckpoint() throws IOException {
        ChecksummedLogFiles files =
                ChecksummedLogFiles.create(disk, DIRECTORY, "a", settings, failureLatch);
        files.openOrCreateBlock(0, 0);
        files.write(new byte[FILE_BYTES], 0, FILE_BYTES);
        files.close();
        files.openOrCreateBlock(FILE_BYTES, 0);
        files.write(new byte[10], 0, 10);
        files.makeDurable(files::sync, false);

        files.makeDurable(
                () -> {
                    files.sync();
                    // The collector moves the live records of the first file after the checkpoint
                    // was
                    // captured.
                    files.write(new byte[10], 0, 10);
                    files.removeBlock(0, RemoveBlockType.Delete);
                },
                false);
        assertEquals(List.of(0L, (long) FILE_BYTES), recoveredFileAddresses(disk.copy()));

        files.makeDurable(files::sync, false);
        assertFalse(files.hasGarbage());
        assertEquals(List.of((long) FILE_BYTES), recoveredFileAddresses(disk.crash(new Random(1))));
    }

    @Test
    void fileIsDeletedOnlyAfterConfirmationIsDurable() throws IOException {
        ChecksummedLogFiles files =
                ChecksummedLogFiles.create(disk, DIRECTORY, "a", settings, failureLatch);
        files.openOrCreateBlock(0, 0);
        files.write(new byte[FILE_BYTES], 0, FILE_BYTES);
        files.close();
        files.makeDurable(files::sync, true);
        files.openOrCreateBlock(FILE_BYTES, 0);
        files.write(new byte[10], 0, 10);
        files.removeBlock(0, RemoveBlockType.Delete);
        List<Integer> unsyncedBytesAtDeletion = new ArrayList<>();
        disk.injectFaults((operation, _) -> {
            if (operation == Operation.DELETE) unsyncedBytesAtDeletion.add(disk.unsyncedBytes());
        });

        files.makeDurable(files::sync, true);

        assertEquals(List.of(0), unsyncedBytesAtDeletion);
    }

    @Test
    void discardedCheckpointIsNotRevivedByLaterWrites() throws IOException {
        ChecksummedLogFiles files =
                ChecksummedLogFiles.create(disk, DIRECTORY, "a", settings, failureLatch);
        files.openOrCreateBlock(0, 0);
        for (int i = 0; i < 2; i++) {
            files.write(new byte[10], 0, 10);
            files.makeDurable(files::sync, true);
        }
        SimulatedDisk restarted = disk.crashWithTornWrite(0);
        restarted.flipBit(DIRECTORY.resolve("a-0000000000000000.xd"), 15, 0);

        files = ChecksummedLogFiles.open(restarted, DIRECTORY, "a", settings, failureLatch);
        assertEquals(0, restarted.unsyncedBytes());
        files.openOrCreateBlock(0, 10);
        files.write(new byte[30], 0, 30);
        files.flush();

        files = ChecksummedLogFiles.open(restarted.copy(), DIRECTORY, "a", settings, failureLatch);
        assertEquals(10, files.highAddress());
    }

    private List<Long> recoveredFileAddresses(SimulatedDisk restartedDisk) throws IOException {
        List<Long> addresses = new ArrayList<>();
        ChecksummedLogFiles.open(restartedDisk, DIRECTORY, "a", settings, failureLatch)
                .getBlocks()
                .forEach(block -> addresses.add(block.getAddress()));
        return addresses;
    }
}
