package io.quorate.api.json;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

final class JsonValueScannerTest {
    private static JsonValueScanner scannerOf(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        return new JsonValueScanner(bytes, bytes.length);
    }

    private static String currentValue(JsonValueScanner scanner) {
        int length = scanner.valueEnd() - scanner.valueStart();
        return new String(scanner.buffer(), scanner.valueStart(), length, StandardCharsets.UTF_8);
    }

    @Test
    void splitsConsecutiveValues() throws JsonException {
        var scanner = scannerOf(" {\"a\":1}\n{\"b\":[1, 2]}[]  -1.5e3 \"x\\\"\"true ");
        List<String> values = new ArrayList<>();
        while (scanner.next()) values.add(currentValue(scanner));
        assertEquals(
                List.of("{\"a\":1}", "{\"b\":[1, 2]}", "[]", "-1.5e3", "\"x\\\"\"", "true"),
                values);
        assertFalse(scanner.next());
    }

    @Test
    void valueIsAvailableAfterItsLastByte() throws JsonException {
        var scanner = new JsonValueScanner();
        List<String> values = new ArrayList<>();
        for (byte b : "  {\"a\":\"\\u00e9}\"} [[],{}]7 {\"b\":null}".getBytes()) {
            scanner.add(new byte[] {0, b}, 1, 1);
            while (scanner.next()) values.add(currentValue(scanner) + " at " + (char) b);
        }
        assertEquals(
                List.of("{\"a\":\"\\u00e9}\"} at }", "[[],{}] at ]", "7 at  ", "{\"b\":null} at }"),
                values);
        scanner.endOfInput();
        assertFalse(scanner.next());
    }

    @Test
    void consumedValuesFreeBufferSpace() throws JsonException {
        var scanner = new JsonValueScanner();
        byte[] value = "{\"key\":\"value\"} ".getBytes(StandardCharsets.UTF_8);
        for (int i = 0; i < 1_000; i++) {
            scanner.add(value, 0, value.length);
            assertTrue(scanner.next());
            assertFalse(scanner.next());
            assertEquals(0, scanner.bufferedBytes());
        }
        assertTrue(scanner.buffer().length < 4 * value.length);
    }

    @ParameterizedTest
    @CsvSource(
            quoteCharacter = '`',
            delimiter = '|',
            value = {
                "{bad|invalid character 'b' looking for beginning of object key string",
                "{\"a\" 1|invalid character '1' after object key",
                "{\"a\":1 \"b\"|invalid character '\"' after object key:value pair",
                "[1 2|invalid character '2' after array element",
                "[1,]|invalid character ']' looking for beginning of value",
                "{\"a\":1,}|invalid character '}' looking for beginning of object key string",
                "{\"a\":tru3|invalid character '3' in literal true (expecting 'e')",
                "{\"a\":-x|invalid character 'x' in numeric literal",
                "{\"a\":01|invalid character '1' after object key:value pair",
                "{\"a\":1.}|invalid character '}' after decimal point in numeric literal",
                "{\"a\":1ex|invalid character 'x' in exponent of numeric literal",
                "{\"a\":\"\tb|invalid character '\\t' in string literal",
                "{\"a\":\"\\x|invalid character 'x' in string escape code",
                "{\"a\":\"\\u00g|invalid character 'g' in \\u hexadecimal character escape",
                "\u00e9|invalid character '\u00c3' looking for beginning of value",
                "'a'|invalid character '\\'' looking for beginning of value",
                "{\"a\":1|unexpected EOF",
                "tru|unexpected EOF",
                "-|unexpected EOF",
            })
    void syntaxErrorMessagesMatchGo(String text, String message) {
        var error = assertThrows(JsonException.class, () -> scannerOf(text).next());
        assertEquals(message, error.getMessage());
    }

    @Test
    void rejectsExcessiveNesting() throws JsonException {
        assertTrue(scannerOf("[".repeat(10_000) + "]".repeat(10_000)).next());
        var error = assertThrows(JsonException.class, () -> scannerOf("[".repeat(10_001)).next());
        assertEquals("exceeded max depth", error.getMessage());
    }
}
