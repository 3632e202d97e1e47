package io.quorate.api.client.connection;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import javax.net.ssl.SSLParameters;

class TlsSocketsTest {
    @ParameterizedTest
    @CsvSource({
        "x25519 secp256r1 secp384r1 x448, x25519 secp384r1 secp256r1 x448",
        "X25519MLKEM768 x25519 secp256r1 secp384r1, X25519MLKEM768 x25519 secp384r1 secp256r1",
        "secp256r1 secp384r1 x25519, secp256r1 secp384r1 x25519",
        "x25519 secp256r1, x25519 secp256r1"
    })
    void onlyFallbackGroupsAreReorderedAndNoneIsDropped(String configured, String offered) {
        var parameters = new SSLParameters();
        parameters.setNamedGroups(configured.split(" "));

        TlsSockets.preferP384ToP256(parameters);

        assertEquals(offered, String.join(" ", parameters.getNamedGroups()));
    }
}
