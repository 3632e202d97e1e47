package io.quorate.spi.plugin;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Optional;

final class ClosestMatchTest {
    @ParameterizedTest
    @CsvSource({"xodos,xodus", "fiel,file", "momory,memory", "rocksdb,", "f,"})
    void suggestsOnlyForLikelyTypos(String input, String expected) {
        assertEquals(
                Optional.ofNullable(expected),
                ClosestMatch.find(input, List.of("file", "memory", "xodus")));
    }
}
