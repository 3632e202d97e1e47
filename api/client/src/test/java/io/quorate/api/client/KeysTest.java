package io.quorate.api.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeysTest {
    @ParameterizedTest
    @CsvSource({"61, 62", "612f, 6130", "7f, 80", "ff61, ff62", "61ffff, 62", "ffff, 00", "'', 00"})
    @Tag("KV-08")
    void prefixEndIncrementsLastByteThatCanBeIncremented(String prefixHex, String endHex) {
        assertEquals(ByteString.fromHex(endHex), Keys.prefixEnd(ByteString.fromHex(prefixHex)));
    }
}
