package io.quorate.spi.admission;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AdmissionTypesTest {
    @ParameterizedTest
    @CsvSource({
        "/b/x, '', true",
        "/b/, '', true",
        "/b, '', false",
        "/a, /b/, false",
        "/a, /b/0, true",
        "/a, /c, true",
        "/a, NUL, true",
        "/b0, NUL, false",
        "/b/x, /b/x, false"
    })
    void deletionAffectsPrefixIfTheRangesIntersect(String key, String end, boolean expected) {
        Write delete = Write.delete(key.getBytes(UTF_8), end.replace("NUL", "\0").getBytes(UTF_8));
        assertEquals(expected, delete.affects("/b/"));
    }

    @Test
    void buffersAreReadOnlyAndIndependent() {
        Write put = Write.put("key", "value");
        assertTrue(put.key().isReadOnly() && put.value().isReadOnly());
        put.value().get();
        assertEquals(5, put.value().remaining());
    }

    @Test
    void reasonIsOneBoundedLine() {
        assertEquals("a?b?", Verdict.reject("a\nb\ud800").reason());
        assertEquals("x".repeat(400) + "...", Verdict.reject("x".repeat(401)).reason());
        assertThrows(IllegalArgumentException.class, () -> Verdict.reject(" "));
    }
}
