package io.quorate.backend.file.wal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.fuzz.FuzzInputs;
import io.quorate.fuzz.FuzzTarget;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.tck.SimulatedDisk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.zip.CRC32C;

/** Fuzz target for the recovery of a WAL of two segments, with checksums recomputed. */
class WalFuzzTest {
    private static final Path DIRECTORY = Path.of("/log");
    private static final int SEGMENT_BYTES = 512;

    private final UnaryOperator<byte[]> corruptor = FuzzInputs.corruptorOf(validSegments());

    @FuzzTarget(allowedExceptions = StorageException.CorruptionException.class, maxLength = 24)
    void segments(byte[] input) throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(corruptor.apply(input));
        var disk = new SimulatedDisk();
        for (int id = 1; id <= 2; id++) {
            ByteBuffer segment = bytes.slice((id - 1) * SEGMENT_BYTES, SEGMENT_BYTES);
            recomputeChecksums(segment);
            Path path = DIRECTORY.resolve(WalSegment.fileName(id));
            try (FileIo.Channel channel = disk.open(path, FileIo.Mode.CREATE_NEW)) {
                channel.write(segment, 0);
            }
        }
        LogIndex index = WalRecovery.recover(disk, DIRECTORY, null, 0, false).index();
        List<WalEntryReader.EntryLocation> locations = new ArrayList<>();
        for (long entryIndex = index.baseIndex() + 1;
                entryIndex <= index.lastIndex();
                entryIndex++) {
            locations.add(WalEntryReader.EntryLocation.of(index, entryIndex, locations.size()));
        }
        WalEntryReader.read(locations, Arrays.asList(new LogEntry[locations.size()]));
        if (input.length == 0) assertEquals(2, locations.size());
    }

    static List<byte[]> segmentsSeeds() {
        return List.of(new byte[0]);
    }

    private static void recomputeChecksums(ByteBuffer segment) {
        for (int offset = 0; offset + WalFormat.HEADER_BYTES <= SEGMENT_BYTES; ) {
            int length = segment.getInt(offset);
            if (length <= 0 || length > SEGMENT_BYTES - offset - WalFormat.HEADER_BYTES) return;
            var crc = new CRC32C();
            crc.update(ByteBuffer.allocate(8).putInt(offset).putInt(length).flip());
            crc.update(segment.slice(offset + 8, WalFormat.HEADER_BYTES - 8 + length));
            segment.putInt(offset + 4, (int) crc.getValue());
            offset += (int) WalFormat.recordBytes(length);
        }
    }

    private static byte[] validSegments() {
        ByteBuffer bothSegments = ByteBuffer.allocate(2 * SEGMENT_BYTES);
        ByteBuffer firstSegment = bothSegments.slice(0, SEGMENT_BYTES);
        putControl(firstSegment, 1, 1, WalFormat.SEGMENT_HEADER, new long[11]);
        putControl(firstSegment, 1, 2, WalFormat.IDENTITY, 7, 1);
        putControl(firstSegment, 1, 3, WalFormat.RESET, 1, 1);
        putEntry(firstSegment, 1, 4, 2);
        putEntry(firstSegment, 1, 5, 3);
        ByteBuffer secondSegment = bothSegments.slice(SEGMENT_BYTES, SEGMENT_BYTES);
        putControl(
                secondSegment,
                2,
                6,
                WalFormat.SEGMENT_HEADER,
                1,
                firstSegment.position(),
                3,
                1,
                7,
                1,
                1,
                0,
                1,
                1,
                1);
        putEntry(secondSegment, 2, 7, 4);
        putControl(secondSegment, 2, 8, WalFormat.HARD_STATE, 1, 1, 4);
        putControl(secondSegment, 2, 9, WalFormat.BASE, 2, 1);
        return bothSegments.array();
    }

    private static void putControl(
            ByteBuffer buffer, long segmentId, long groupNumber, byte kind, long... values) {
        WalFormat.putControl(
                buffer,
                buffer.position(),
                segmentId,
                WalFormat.groupField(groupNumber, true, true),
                kind,
                values);
    }

    private static void putEntry(ByteBuffer buffer, long segmentId, long groupNumber, long index) {
        long groupField = WalFormat.groupField(groupNumber, true, true);
        WalFormat.putEntry(
                buffer, buffer.position(), segmentId, groupField, index, 1, 0, new byte[] {'x'});
    }
}
