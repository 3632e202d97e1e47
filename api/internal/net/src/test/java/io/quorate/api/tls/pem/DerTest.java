package io.quorate.api.tls.pem;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.util.HexFormat;

class DerTest {
    @ParameterizedTest
    @CsvSource({
        "0, 0400",
        "127, 047f",
        "128, 048180",
        "255, 0481ff",
        "256, 04820100",
        "65535, 0482ffff",
        "65536, 0483010000",
        "16777216, 048401000000"
    })
    void lengthHasTheShortestEncoding(int length, String header) throws IOException {
        byte[] encoded = Der.octetString(new byte[length]);

        assertEquals(header, HexFormat.of().formatHex(encoded, 0, encoded.length - length));
        assertEquals(length, Der.fields(encoded).getFirst().content().length);
    }
}
