package io.quorate.backend.xodus;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.spi.storage.tck.SimulatedDisk;
import io.quorate.spi.storage.tck.StorageTesting;

import jetbrains.exodus.io.RemoveBlockType;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** The garbage collector of Xodus runs concurrently with an fsync. */
class CheckedFilesTest {
    private static final Path DIRECTORY = Path.of("/state");
    private static final int FILE_BYTES = 64 << 10;

    private final SimulatedDisk disk = new SimulatedDisk();
    private final Failure failure = new Failure(StorageTesting.env(DIRECTORY));

    @Test
    void fileRemovedAfterTheMarkWasCapturedStaysUntilTheNextMark() throws IOException {
        XodusSettings settings = new XodusSettings(FILE_BYTES, 1024, 1 << 20);
        CheckedFiles files = CheckedFiles.create(disk, DIRECTORY, "a", settings, failure);
        files.openOrCreateBlock(0, 0);
        files.write(new byte[FILE_BYTES], 0, FILE_BYTES);
        files.close();
        files.openOrCreateBlock(FILE_BYTES, 0);
        files.write(new byte[10], 0, 10);
        files.force(files::sync);

        files.force(() -> {
            files.sync();
            // The collector moves the live rows of the first file, behind the captured mark.
            files.write(new byte[10], 0, 10);
            files.removeBlock(0, RemoveBlockType.Delete);
        });
        assertEquals(List.of(0L, (long) FILE_BYTES), addresses(disk.copy()));

        files.force(files::sync);
        assertFalse(files.hasGarbage());
        assertEquals(List.of((long) FILE_BYTES), addresses(disk.crash(new Random(1))));
    }

    private List<Long> addresses(SimulatedDisk restarted) throws IOException {
        List<Long> addresses = new ArrayList<>();
        CheckedFiles.open(restarted, DIRECTORY, "a", failure)
                .getBlocks()
                .forEach(block -> addresses.add(block.getAddress()));
        return addresses;
    }
}
