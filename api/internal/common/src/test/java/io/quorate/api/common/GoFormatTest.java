package io.quorate.api.common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.util.List;
import java.util.Random;

/** The expected strings were recorded from Go. */
final class GoFormatTest {
    @Test
    void quoteEscapesUnprintableCharacters() {
        assertEquals("\"a \\\"b\\\" \\\\\"", GoFormat.quote("a \"b\" \\"));
        assertEquals(
                "\"\\t\\x01\\xff\\u2028\"", GoFormat.quote("\t\u0001\u00ff\u00e2\u0080\u00a8"));
        assertEquals("\"\\a\\b\\f\\n\\r\\v\\x7f\"", GoFormat.quote("\u0007\b\f\n\r\u000b\u007f"));
        assertEquals(
                Latin1Strings.encodeUtf8("\"é€😀\""),
                GoFormat.quote(Latin1Strings.encodeUtf8("é€😀")));
        assertEquals("\"\\U000e0001\"", GoFormat.quote(Latin1Strings.encodeUtf8("\udb40\udc01")));
        // Overlong encodings and surrogates are invalid UTF-8.
        assertEquals(
                "\"\\xc0\\x80\\xed\\xa0\\x80\"", GoFormat.quote("\u00c0\u0080\u00ed\u00a0\u0080"));
    }

    /** Replay with {@code -Dseed=N}. */
    @Test
    void quoteAndUnquoteRoundTripArbitraryBytes() {
        long seed = Long.getLong("seed", System.nanoTime());
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        for (int i = 0; i < 2000; i++) {
            byte[] bytes = new byte[random.nextInt(12)];
            random.nextBytes(bytes);
            String text = Latin1Strings.of(bytes);
            assertEquals(text, GoFormat.unquote(GoFormat.quote(text)), () -> "seed " + seed);
        }
    }

    @Test
    void unquoteSupportsAllGoEscapes() {
        assertEquals("A\u00ffB\n", GoFormat.unquote("\"\\101\\xff\\u0042\\n\""));
        assertEquals("a\\q", GoFormat.unquote("`a\\q`"));
        for (String invalidLiteral :
                List.of("\"\\q\"", "\"\\x4\"", "\"", "\"a", "\"a\"b\"", "'a'")) {
            assertThrows(
                    InvalidValueException.class,
                    () -> GoFormat.unquote(invalidLiteral),
                    invalidLiteral);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "0,0",
        "12,12",
        "0x10,16",
        "-0x10,-16",
        "010,8",
        "0o17,15",
        "0b101,5",
        "1_000,1000",
        "0x_1_0,16",
        "0_7,7"
    })
    void parsesIntegerPrefixesAndUnderscores(String text, long value) {
        assertEquals(value, GoFormat.parseInt(text, 0));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "+", "1.5", "1e3", "x", "08", "0x", "0a7", "_1", "1__0", "1_", " 1"})
    void rejectsMalformedIntegers(String text) {
        assertThrows(InvalidValueException.class, () -> GoFormat.parseInt(text, 0));
        assertThrows(InvalidValueException.class, () -> GoFormat.parseUint(text, 0));
    }

    @Test
    void integerErrorMessagesMatchGo() {
        assertEquals(
                "strconv.ParseInt: parsing \"zz\": invalid syntax",
                assertThrows(InvalidValueException.class, () -> GoFormat.parseInt("zz", 16))
                        .getMessage());
        assertEquals(
                "strconv.ParseUint: parsing \"-1\": invalid syntax",
                assertThrows(InvalidValueException.class, () -> GoFormat.parseUint("-1", 0))
                        .getMessage());
        assertEquals(
                "strconv.ParseInt: parsing \"9223372036854775808\": value out of range",
                assertThrows(
                                InvalidValueException.class,
                                () -> GoFormat.parseInt("9223372036854775808", 10))
                        .getMessage());
        assertEquals(-1L, GoFormat.parseUint("ffffffffffffffff", 16));
        assertEquals(0xffff_ffffL, GoFormat.parseUint("4294967295", 10, 32));
        assertTrue(
                assertThrows(
                                InvalidValueException.class,
                                () -> GoFormat.parseUint("4294967296", 10, 32))
                        .isOutOfRange());
    }

    @ParameterizedTest
    @CsvSource({
        "1h30m,1h30m0s",
        "1.5s,1.5s",
        "-100ms,-100ms",
        "0,0s",
        "60s,1m0s",
        "90m,1h30m0s",
        "1h,1h0m0s",
        "-1.5h,-1h30m0s",
        ".5s,500ms",
        "1500ns,1.5µs",
        "2us,2µs",
        "2µs,2µs",
        "3ns,3ns"
    })
    void parsesAndFormatsDurations(String text, String formatted) {
        Duration duration = GoFormat.parseDuration(Latin1Strings.encodeUtf8(text));
        assertEquals(Latin1Strings.encodeUtf8(formatted), GoFormat.formatDuration(duration));
    }

    @ParameterizedTest
    @CsvSource({
        "5,time: missing unit in duration \"5\"",
        "5x,time: unknown unit \"x\" in duration \"5x\"",
        "x,time: invalid duration \"x\"",
        ".s,time: invalid duration \".s\"",
        "1.2.3s,time: missing unit in duration \"1.2.3s\"",
        "1 s,time: unknown unit \" s\" in duration \"1 s\"",
        "1h2,time: missing unit in duration \"1h2\"",
        "9999999999h,time: invalid duration \"9999999999h\""
    })
    void durationErrorMessagesMatchGo(String text, String message) {
        assertEquals(
                message,
                assertThrows(InvalidValueException.class, () -> GoFormat.parseDuration(text))
                        .getMessage());
    }
}
