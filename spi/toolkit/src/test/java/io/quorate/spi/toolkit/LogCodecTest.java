package io.quorate.spi.toolkit;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StorageException.CorruptionException;

import org.junit.jupiter.api.Test;

import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;

class LogCodecTest {
    private static final LogEntry ENTRY = new LogEntry(8, 3, 200, new byte[] {1, 2});
    private static final LogHeader HEADER =
            LogHeader.of(new LogIdentity(1, -2), new LogPosition(7, 2), new HardState(4, 5, 6))
                    .afterAppend(List.of(ENTRY), null)
                    .withLastEntry(4);

    /** Plugins store these records, so every later release must decode them. */
    @Test
    void recordsOfFormatOneDecode() {
        byte[] entry = HexFormat.of().parseHex("0100000000000000080000000000000003c80102e14cde14");
        assertArrayEquals(entry, LogCodec.encode(ENTRY));
        assertArrayEquals(entry, LogCodec.encode(LogCodec.decodeEntry(entry)));
        byte[] header =
                HexFormat.of()
                        .parseHex(
                                "010000000000000001010000000000000001fffffffffffffffe000000000000000700000000000000020000000000000009000000000000000400000000000000050000000000000006000000000000000800000000000000030000000000000009000000000000000495be657d");
        assertArrayEquals(header, LogCodec.encode(HEADER));
        assertArrayEquals(header, LogCodec.encode(LogCodec.decodeHeader(header)));
    }

    @Test
    void everyFlippedBitAndTruncationIsDetected() {
        byte[] header = LogCodec.encode(HEADER);
        for (int bit = 0; bit < 8 * header.length; bit++) {
            byte[] damaged = header.clone();
            damaged[bit / 8] ^= (byte) (1 << bit % 8);
            assertThrows(CorruptionException.class, () -> LogCodec.decodeHeader(damaged));
            byte[] truncated = Arrays.copyOf(header, bit / 8);
            assertThrows(CorruptionException.class, () -> LogCodec.decodeHeader(truncated));
        }
    }
}
