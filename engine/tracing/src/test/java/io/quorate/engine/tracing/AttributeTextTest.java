package io.quorate.engine.tracing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.junit.jupiter.api.Test;

import java.util.HexFormat;
import java.util.Random;

class AttributeTextTest {
    @Test
    void onlyInvalidBytesAreEscaped() {
        assertEquals("", AttributeText.of(new byte[0]));
        assertEquals("/é😀\0", AttributeText.of("/é😀\0".getBytes(UTF_8)));
        assertEquals("a\\xffb\\xc3", AttributeText.of(HexFormat.of().parseHex("61ff62c3")));
        assertEquals("\\xed\\xa0\\x80", AttributeText.of(HexFormat.of().parseHex("eda080")));
    }

    @Test
    void truncationDoesNotSplitACharacter() {
        String prefix = "a".repeat(AttributeText.MAX_CHARS - 1);
        assertEquals(prefix + "b", AttributeText.of((prefix + "b").getBytes(UTF_8)));
        assertEquals(prefix + "...", AttributeText.of((prefix + "😀").getBytes(UTF_8)));
        assertEquals(prefix + "...", AttributeText.of(prefix + "😀"));
    }

    @Test
    void anyKeyGivesShortValidText() {
        long seed = Long.getLong("seed", 40);
        System.out.println("seed " + seed);
        var random = new Random(seed);
        for (int i = 0; i < 10_000; i++) {
            byte[] key = new byte[random.nextInt(300)];
            random.nextBytes(key);
            String text = AttributeText.of(key);
            assertTrue(text.length() <= AttributeText.MAX_CHARS + 3, text);
            assertTrue(UTF_8.newEncoder().canEncode(text), text);
        }
    }
}
