package io.quorate.backend.xodus;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.quorate.fuzz.FuzzInputs;
import io.quorate.fuzz.FuzzTarget;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.storage.tck.SimulatedDisk;
import io.quorate.spi.storage.tck.TestStorageEnv;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;

/** Fuzz target for the checkpoint file and the page checksums. Xodus itself does not run. */
class ChecksummedLogFilesFuzzTest {
    private static final Path DIRECTORY = Path.of("/state");
    private static final Path DATA_FILE = DIRECTORY.resolve("a-0000000000000000.xd");
    private static final long FILE_BYTES = 64 << 10;
    private static final int PAGE_BYTES = 1 << 10;
    private static final int DATA_BYTES = 1500;

    private final UnaryOperator<byte[]> corruptor =
            FuzzInputs.corruptorOf(assertDoesNotThrow(ChecksummedLogFilesFuzzTest::validInput));

    /**
     * Mutates the fields of a checkpoint, which then gets valid checksums, and the data that
     * follows them.
     */
    @FuzzTarget(
            allowedExceptions = StorageException.CorruptionException.class,
            maxLength = 24,
            allocationMiB = 16)
    void files(byte[] input) throws IOException {
        ByteBuffer in = ByteBuffer.wrap(corruptor.apply(input));
        var checkpoint =
                new Checkpoint(
                        in.getLong(),
                        in.getLong(),
                        in.getInt(),
                        in.getLong(),
                        in.getInt(),
                        in.getInt(),
                        /* hasTrailer= */ false);
        var disk = new SimulatedDisk();
        try (FileIo.Channel checkpointFile =
                        disk.open(DIRECTORY.resolve("a.mark"), FileIo.Mode.CREATE_NEW);
                FileIo.Channel dataFile = disk.open(DATA_FILE, FileIo.Mode.CREATE_NEW)) {
            checkpointFile.preallocate(Checkpoint.FILE_BYTES);
            checkpointFile.write(checkpoint.encodeSlot(), checkpoint.slotOffset());
            dataFile.write(in, 0);
        }
        var failureLatch =
                new FailureLatch(TestStorageEnv.forDirectory(DIRECTORY).withFileIo(disk));
        XodusSettings settings = new XodusSettings(Part.STATE, FILE_BYTES, PAGE_BYTES, 1 << 20);
        ChecksummedLogFiles files =
                ChecksummedLogFiles.open(disk, DIRECTORY, "a", settings, failureLatch);
        files.verify();
        files.closeAll();
    }

    static List<byte[]> filesSeeds() {
        return List.of(new byte[0]);
    }

    private static byte[] validInput() throws IOException {
        byte[] data = new byte[DATA_BYTES];
        ChecksummedFile dataFile =
                ChecksummedFile.create(new SimulatedDisk(), DATA_FILE, FILE_BYTES, PAGE_BYTES);
        dataFile.append(data, 0, data.length);
        ByteBuffer bytes = ByteBuffer.allocate(36 + DATA_BYTES);
        bytes.putLong(2).putLong(FILE_BYTES).putInt(PAGE_BYTES).putLong(DATA_BYTES);
        return bytes.putInt(dataFile.tailCrc()).putInt(0).put(data).array();
    }
}
