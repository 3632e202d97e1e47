package io.quorate.api.common;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.fuzz.FuzzTarget;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;

/** Fuzz targets for the JSON reader, URLs and Go's value formats. */
class TextFuzzTest {
    @FuzzTarget(allowedExceptions = IllegalArgumentException.class)
    void json(byte[] input) {
        String text = new String(input, StandardCharsets.UTF_8);
        assertEquals(text, assertDoesNotThrow(() -> JsonReader.parse(JsonWriter.quote(text))));
        JsonReader.parse(text);
        JsonReader reader = new JsonReader(text);
        assertDoesNotThrow(() -> reader.skip());
        assertDoesNotThrow(reader::end);
    }

    static List<String> jsonSeeds() {
        return List.of("{\"a\":[1,-2.5e3,true,null],\"b\":{\"c\":\"\\u00e9\\n\"}}", "[[],{}]");
    }

    @FuzzTarget(allowedExceptions = InvalidValueException.class, saveGeneratedInputs = false)
    void url(byte[] input) {
        for (MemberUrl url : MemberUrl.parseList(new String(input, StandardCharsets.UTF_8))) {
            MemberUrl reparsedUrl = assertDoesNotThrow(() -> MemberUrl.parse(url.text()));
            assertEquals(url, reparsedUrl);
            assertEquals(url.hostPort(), reparsedUrl.hostPort());
            assertDoesNotThrow(url::authority);
            assertDoesNotThrow(url::serverName);
        }
    }

    static List<String> urlSeeds() {
        return List.of(
                "http://stack_etcd1:2380,https://[fe80::1%25eth0]:2379",
                "https://user:pass@b\u00fccher.example:1",
                "unix://localhost:2379,unixs:///run/etcd%20a.sock");
    }

    @FuzzTarget(allowedExceptions = IllegalArgumentException.class, maxLength = 256)
    void logRotation(byte[] input) {
        RotatingFile.RotationConfig.parse(new String(input, StandardCharsets.UTF_8));
    }

    static List<String> logRotationSeeds() {
        return List.of("{\"maxsize\":1,\"MaxAge\":2,\"maxbackups\":0,\"compress\":true}");
    }

    /**
     * Fuzzes the parsers for Go's value formats. The first byte of the input selects the parser.
     */
    @FuzzTarget(allowedExceptions = InvalidValueException.class)
    void goText(byte[] input) {
        if (input.length == 0) return;
        String text = Latin1Strings.of(input).substring(1);
        assertEquals(text, assertDoesNotThrow(() -> GoFormat.unquote(GoFormat.quote(text))));
        switch (input[0]) {
            case 'b' -> GoFormat.parseBool(text);
            case 'i' -> GoFormat.parseInt(text, 0);
            case 'u' -> GoFormat.parseUint(text, 16);
            case 'q' -> GoFormat.unquote(text);
            default -> {
                Duration duration = GoFormat.parseDuration(text);
                String formattedDuration = GoFormat.formatDuration(duration);
                assertEquals(
                        duration,
                        assertDoesNotThrow(() -> GoFormat.parseDuration(formattedDuration)));
            }
        }
    }

    static List<String> goTextSeeds() {
        return List.of("btrue", "i-0x1_f", "uffff", "q\"a\\x00\\u00e9\\101\"", "d-1h2.5m3µs");
    }
}
