package io.quorate.engine.pkcs11;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.security.KeyException;

final class Pkcs11UriTest {
    @Test
    void attributesAreDecodedToBytes() throws KeyException {
        var uri =
                Pkcs11Uri.parse("pkcs11:token=a+b&c%3B;id=%00%ff?module-path=/m&pin-source=/a%20b");
        assertTrue(uri.allows("token", "a+b&c;   "));
        assertFalse(uri.allows("token", "a+b&c;d  "));
        assertEquals("\0\377", uri.attributes().get("id"));
        assertEquals(Path.of("/a b"), uri.pinSource());
    }

    @ParameterizedTest
    @CsvSource({
        "'', module-path=LIBRARY",
        "pin-value=1, pin-source",
        "tokn=a, only the attributes",
        "token, only the attributes",
        "id=%1, %25",
        "?module-path=%00&pin-source=a, only id",
        "id=a;id=b, second id",
        "type=cert, type=private"
    })
    void invalidUriIsRejectedWithAdvice(String path, String advice) {
        var e = assertThrows(KeyException.class, () -> Pkcs11Uri.parse("pkcs11:" + path));
        assertTrue(e.getMessage().contains(advice), e::getMessage);
    }
}
