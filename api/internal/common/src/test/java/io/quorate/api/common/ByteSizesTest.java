package io.quorate.api.common;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ByteSizesTest {
    @ParameterizedTest
    @CsvSource({
        "0,0 B",
        "9,9 B",
        "999,999 B",
        "1000,1.0 kB",
        "20480,20 kB",
        "100000000,100 MB",
        "2147483648,2.1 GB",
        "8589934592,8.6 GB",
        "-1,18 EB"
    })
    void formatsWithSiUnits(long bytes, String text) {
        assertEquals(text, ByteSizes.format(bytes));
    }
}
