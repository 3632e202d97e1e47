package io.quorate.engine.state.schema;

import static io.quorate.engine.state.Requests.bytes;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.state.model.KeyValue;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.Arrays;
import java.util.HexFormat;

/** Tests the exact byte format of MVCC records and their keys. */
class KeyValueCodecTest {
    private static byte[] hex(String text) {
        return HexFormat.of().parseHex(text.replace(" ", ""));
    }

    @Test
    @Tag("DD-06")
    void encodingMatchesProtobuf() {
        assertArrayEquals(
                hex("0a03666f6f 1002 18ac02 2001 2a03626172 30ffffffffffffffffff01"),
                KeyValueCodec.encode(bytes("foo"), 2, 300, 1, bytes("bar"), -1));
        assertArrayEquals(
                hex("0a0161 1002 1803 2002"),
                KeyValueCodec.encode(bytes("a"), 2, 3, 2, new byte[0], 0));
        assertArrayEquals(hex("0a0161"), KeyValueCodec.encodeTombstone(bytes("a")));
        byte[] largeRecord = KeyValueCodec.encode(bytes("a"), 0, 0, 0, new byte[200], 0);
        assertArrayEquals(hex("0a0161 2ac801"), Arrays.copyOf(largeRecord, 6));
    }

    @Test
    void recordRoundTrips() {
        long[] numbers = {1, 127, 128, 16383, 16384, Integer.MAX_VALUE, Long.MAX_VALUE};
        for (long number : numbers) {
            byte[] record =
                    KeyValueCodec.encode(bytes("k"), number, number, number, bytes("v"), -number);
            KeyValue kv = KeyValueCodec.decode(record);
            assertEquals(number, kv.createRevision());
            assertEquals(number, kv.modRevision());
            assertEquals(number, kv.version());
            assertEquals(-number, kv.lease());
            assertArrayEquals(bytes("k"), kv.key());
            assertArrayEquals(bytes("v"), kv.value());
        }
    }

    /** Reads records as the index loader does, from their first 128 and last 16 bytes. */
    @Test
    void prefixAndSuffixYieldAllFieldsExceptValue() {
        long[] numbers = {1, 300, Integer.MAX_VALUE, Long.MAX_VALUE};
        for (int keyLength : new int[] {1, 60, 85, 100, 127, 128, 5000}) {
            for (int valueLength : new int[] {0, 1, 20, 100, 600, 100_000}) {
                for (long number : numbers) {
                    byte[] key = new byte[keyLength];
                    byte[] value = new byte[valueLength];
                    Arrays.fill(value, (byte) 0x30);
                    long lease = number == 1 ? 0 : -number;
                    byte[] record = KeyValueCodec.encode(key, number, number, number, value, lease);
                    boolean parsed = assertFieldsMatchIfPartiallyParsed(record);
                    if (keyLength <= 60 && valueLength >= 100) {
                        assertTrue(parsed, "the whole record was needed");
                    }
                }
            }
        }
    }

    private static boolean assertFieldsMatchIfPartiallyParsed(byte[] record) {
        byte[] prefix = Arrays.copyOf(record, 128);
        byte[] suffix = new byte[16];
        int suffixLength = Math.min(record.length, suffix.length);
        System.arraycopy(
                record,
                record.length - suffixLength,
                suffix,
                suffix.length - suffixLength,
                suffixLength);
        KeyValueCodec partialCodec = new KeyValueCodec();
        if (!partialCodec.readPrefixAndSuffix(prefix, suffix, record.length)) return false;
        KeyValueCodec fullCodec = new KeyValueCodec().read(record);
        assertArrayEquals(fullCodec.key(), partialCodec.key());
        assertEquals(fullCodec.createRevision(), partialCodec.createRevision());
        assertEquals(fullCodec.version(), partialCodec.version());
        assertEquals(fullCodec.lease(), partialCodec.lease());
        return true;
    }

    @Test
    void rejectsTruncatedSuffix() {
        byte[] record = KeyValueCodec.encode(bytes("k"), 1, 1, 1, new byte[1000], 7);
        byte[] prefix = Arrays.copyOf(record, 128);
        byte[] truncatedSuffix = Arrays.copyOfRange(record, record.length - 17, record.length - 1);
        assertThrows(
                StorageException.CorruptionException.class,
                () ->
                        new KeyValueCodec()
                                .readPrefixAndSuffix(prefix, truncatedSuffix, record.length - 1));
    }

    @Test
    void unknownFieldsAreIgnored() {
        byte[] record = hex("0a0161 3805 1002 420178 4901020304050607ff 5501020304 2a0162");
        KeyValue kv = KeyValueCodec.decode(record);
        assertEquals(2, kv.createRevision());
        assertArrayEquals(bytes("b"), kv.value());
    }

    @Test
    void rejectsMalformedRecords() {
        for (String malformedHex :
                "0a0561 | 10 | 10ffffffffffffffffffff01 | 0b | 49 | 0affffffff0f".split("\\|")) {
            assertThrows(
                    StorageException.CorruptionException.class,
                    () -> KeyValueCodec.decode(hex(malformedHex)),
                    () -> "accepted " + malformedHex);
        }
    }

    @Test
    @Tag("DD-06")
    void revisionKeyFormatMatchesEtcd() {
        assertArrayEquals(
                hex("0000000000000102 5f 0000000000000003"), RevisionKey.of(258, 3, false));
        assertArrayEquals(
                hex("0000000000000102 5f 0000000000000003 74"), RevisionKey.of(258, 3, true));
        assertEquals(258, RevisionKey.mainRevision(RevisionKey.of(258, 3, true)));
        assertEquals(3, RevisionKey.subRevision(RevisionKey.of(258, 3, true)));
        for (String malformedHex :
                "00 | 0000000000000102 5e 0000000000000003 | 0000000000000102 5f 0000000000000003 75"
                        .split("\\|")) {
            assertThrows(
                    StorageException.CorruptionException.class,
                    () -> RevisionKey.mainRevision(hex(malformedHex)));
        }
    }
}
