package io.quorate.engine.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.fuzz.FuzzTarget;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/** Fuzz target for the tokens that clients present. */
class TokenProviderFuzzTest {
    private static final Base64.Encoder BASE64 = Base64.getUrlEncoder().withoutPadding();
    private static final Duration TTL = Duration.ofMinutes(5);
    private static final byte[] SECRET = {1, 2, 3};

    private final JwtKeys keys = JwtKeys.of(JwtAlgorithm.HS256, SECRET, new byte[0]);
    private final TokenProvider jwtProvider =
            new JwtTokenProvider(keys, TTL, 1 << 20, InstantSource.fixed(Instant.EPOCH), () -> 0);
    private final TokenProvider simpleProvider =
            new SimpleTokenProvider(
                    TTL.toNanos(), 1 << 20, () -> 0, InstantSource.system(), new Random(0));

    /** Presents the input as a token, and then signs its first two lines as a header and claims. */
    @FuzzTarget
    void token(byte[] input) {
        String text = new String(input, UTF_8);
        simpleProvider.requiredIndex(text);
        simpleProvider.hasOwnFormat(text);
        jwtProvider.hasOwnFormat(text);
        assertEquals(Optional.empty(), simpleProvider.resolveCaller(text, 1));
        assertEquals(Optional.empty(), jwtProvider.resolveCaller(text, 1));
        String[] lines = text.split("\n", 2);
        if (lines.length < 2) return;
        jwtProvider.resolveCaller(
                JwtTokenProviderTest.hmacToken("HmacSHA256", SECRET, lines[0], lines[1]), 1);
    }

    static List<String> tokenSeeds() {
        String header = "{\"alg\":\"HS256\",\"typ\":\"JWT\"}";
        String claims = "{\"exp\":300,\"nbf\":0,\"revision\":1,\"username\":\"alice\"}";
        return List.of(
                "abcdefghijklmnop.42",
                header + "\n" + claims,
                base64Url(header) + "." + base64Url(claims) + ".AAAA");
    }

    private static String base64Url(String text) {
        return BASE64.encodeToString(text.getBytes(UTF_8));
    }
}
