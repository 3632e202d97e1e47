package io.quorate.backend.xodus;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.spi.storage.tck.SimulatedDisk;
import io.quorate.spi.storage.tck.TestStorageEnv;

import jetbrains.exodus.io.RemoveBlockType;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Tests the race between Xodus's garbage collector and a sync. */
class ChecksummedLogFilesTest {
    private static final Path DIRECTORY = Path.of("/state");
    private static final int FILE_BYTES = 64 << 10;

    private final XodusSettings settings = new XodusSettings(FILE_BYTES, 1024, 1 << 20);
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
        files.makeDurable(files::sync);

        files.makeDurable(() -> {
            files.sync();
            // The collector moves the live records of the first file after the checkpoint was
            // captured.
            files.write(new byte[10], 0, 10);
            files.removeBlock(0, RemoveBlockType.Delete);
        });
        assertEquals(List.of(0L, (long) FILE_BYTES), recoveredFileAddresses(disk.copy()));

        files.makeDurable(files::sync);
        assertFalse(files.hasGarbage());
        assertEquals(List.of((long) FILE_BYTES), recoveredFileAddresses(disk.crash(new Random(1))));
    }

    private List<Long> recoveredFileAddresses(SimulatedDisk restartedDisk) throws IOException {
        List<Long> addresses = new ArrayList<>();
        ChecksummedLogFiles.open(restartedDisk, DIRECTORY, "a", settings, failureLatch)
                .getBlocks()
                .forEach(block -> addresses.add(block.getAddress()));
        return addresses;
    }
}
