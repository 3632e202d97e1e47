package io.quorate.plugin.oidc;

import static org.junit.jupiter.api.Assertions.assertFalse;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.nimbusds.jose.util.Base64URL;

import io.quorate.fuzz.FuzzTarget;
import io.quorate.spi.authentication.Authenticator;
import io.quorate.spi.authentication.Credentials;
import io.quorate.spi.authentication.Decision;
import io.quorate.spi.plugin.Settings;

import java.io.IOException;
import java.util.List;
import java.util.Map;

/** Fuzz target for the tokens that clients present. The issuer is unreachable. */
class OidcFuzzTest {
    private static final String ISSUER = "http://127.0.0.1:1";

    private final Authenticator authenticator =
            new OidcAuthenticator(
                    OidcSettings.read(
                            new Settings(
                                    "oidc",
                                    Map.of("issuer", ISSUER, "audience", "a", "roles", "r:g"))),
                    () -> 0);

    /** Presents the input as a token, and then its first two lines as a header and claims. */
    @FuzzTarget(saveGeneratedInputs = false)
    void token(byte[] input) {
        String text = new String(input, UTF_8);
        assertDenied(text);
        String[] lines = text.split("\n", 2);
        if (lines.length == 2) {
            assertDenied(Base64URL.encode(lines[0]) + "." + Base64URL.encode(lines[1]) + ".AAAA");
        }
    }

    private void assertDenied(String token) {
        try {
            Decision decision = authenticator.authenticate(new Credentials.BearerToken(token));
            assertFalse(decision instanceof Decision.Accept);
        } catch (IOException noKeys) {
            // The token is well-formed.
        }
    }

    static List<String> tokenSeeds() {
        return List.of(
                "{\"alg\":\"ES256\",\"kid\":\"k\"}\n{\"iss\":\"%s\",\"aud\":\"a\",\"exp\":1}"
                        .formatted(ISSUER));
    }
}
