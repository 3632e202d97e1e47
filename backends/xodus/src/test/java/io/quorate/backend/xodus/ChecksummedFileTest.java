package io.quorate.backend.xodus;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.tck.SimulatedDisk;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;

/** Tests reads of full files, whose page checksums come from the {@link ChecksumCache}. */
class ChecksummedFileTest {
    private static final int PAGE_BYTES = 1024;

    /** Two and a half segments of checksums. */
    private static final int FILE_BYTES = 640 * PAGE_BYTES;

    private final SimulatedDisk disk = new SimulatedDisk();

    @ParameterizedTest
    @ValueSource(longs = {0, 3000, 1 << 20})
    void filesShareACacheOfAnySize(long cacheBytes) throws IOException {
        long seed = Long.getLong("seed", new Random().nextLong());
        Random random = new Random(seed);
        byte[][] contents = new byte[3][FILE_BYTES];
        ChecksummedFile[] files = new ChecksummedFile[contents.length];
        for (int i = 0; i < files.length; i++) {
            random.nextBytes(contents[i]);
            files[i] = write(Path.of("/state/" + i), contents[i]);
        }
        ChecksumCache cache = new ChecksumCache(cacheBytes);
        for (int round = 0; round < 2000; round++) {
            int file = random.nextInt(files.length);
            byte[] bytes = new byte[1 + random.nextInt(3 * PAGE_BYTES)];
            int position = random.nextInt(FILE_BYTES - bytes.length + 1);
            files[file].read(bytes, position, 0, bytes.length, cache);
            assertArrayEquals(
                    Arrays.copyOfRange(contents[file], position, position + bytes.length),
                    bytes,
                    "replay with -Dseed=" + seed);
        }
    }

    @Test
    void pageIsVerifiedAgainstItsCachedChecksum() throws IOException {
        Path path = Path.of("/state/0");
        ChecksummedFile file = write(path, new byte[FILE_BYTES]);
        ChecksumCache cache = new ChecksumCache(1 << 20);
        byte[] page = new byte[PAGE_BYTES];
        file.read(page, 0, 0, PAGE_BYTES, cache);
        try (FileIo.Channel channel = disk.open(path, FileIo.Mode.READ_WRITE)) {
            channel.write(ByteBuffer.wrap(new byte[] {1}), 100);
        }
        assertThrows(
                StorageException.CorruptionException.class,
                () -> file.read(page, 0, 0, PAGE_BYTES, cache));
    }

    /** Writes a full file in steps that both reuse and replace the write buffer. */
    private ChecksummedFile write(Path path, byte[] content) throws IOException {
        ChecksummedFile file = ChecksummedFile.create(disk, path, FILE_BYTES, PAGE_BYTES);
        for (int offset = 0, step = 0; offset < content.length; step++) {
            int count = Math.min(step % 5 == 4 ? 150_000 : 7001 - step, content.length - offset);
            file.append(content, offset, count);
            file.flush();
            offset += count;
        }
        return file;
    }
}
