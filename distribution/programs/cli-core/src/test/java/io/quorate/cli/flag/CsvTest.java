package io.quorate.cli.flag;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.api.common.InvalidValueException;

import org.junit.jupiter.api.Test;

import java.util.List;

final class CsvTest {
    @Test
    void parsesQuotedFieldsAndRejectsBareQuote() {
        assertEquals(List.of("a", "b,c", "d\"e"), Csv.parse("a,\"b,c\",\"d\"\"e\""));
        assertEquals(List.of(), Csv.parse(""));
        assertEquals(
                "parse error on line 1, column 3: bare \" in non-quoted-field",
                assertThrows(InvalidValueException.class, () -> Csv.parse("ab\"")).getMessage());
    }
}
