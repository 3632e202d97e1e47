package io.quorate.engine.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSObject;

import io.quorate.api.common.PlatformThreadPool;
import io.quorate.api.tls.pem.Pem;
import io.quorate.engine.settings.TokenConfig;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.EnumMap;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;

import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** Tests issuing and verifying JSON Web Tokens. */
class JwtTokenProviderTest {
    private static final byte[] NO_KEY = {};
    private static final Duration TTL = Duration.ofMinutes(5);
    private static final Map<JwtAlgorithm, EncodedKeyPair> KEY_PAIRS =
            new EnumMap<>(JwtAlgorithm.class);

    /**
     * Test-only keys: the first from {@code openssl genpkey}, the others from {@code openssl
     * ecparam}.
     */
    private static final Map<JwtAlgorithm, String> EC_KEYS =
            Map.of(
                    JwtAlgorithm.ES256,
                    """
                    -----BEGIN PRIVATE KEY-----
                    MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgOAdezwAVt0yR9OBr
                    +cRYJlog78UCi5qD9k5SXYpREDmhRANCAAR3ePsqpOH1TlYl4z4Zvyy5erSD+3TF
                    sSsnaFuwj8THyglLhgn3jVP9Us+cd8OUg7BCylZmqdws/39JKp9gav+b
                    -----END PRIVATE KEY-----
                    """,
                    JwtAlgorithm.ES384,
                    """
                    -----BEGIN EC PRIVATE KEY-----
                    MIGkAgEBBDAp8vz/Im8KAfPC1jni22/+X9go3XLoks5DN9O1q0/fxHbIWR29WEOW
                    Xzk3BXklpr+gBwYFK4EEACKhZANiAASdZl/X/CtQNkwNuuFsywBtRiY/aWgZL+bD
                    75GW7g+4BlnHtrKp3VOwLx8YiAhRoA41O+c8rVXIGZFEb7CC6vJJyeluNoMvJRIl
                    x527WbzwnXpdm2ulgspp/iRUwmGKCMg=
                    -----END EC PRIVATE KEY-----
                    """,
                    JwtAlgorithm.ES512,
                    """
                    -----BEGIN EC PRIVATE KEY-----
                    MIHcAgEBBEIAuZNZsE6SoCFXVRbBWoDttQ/PK4qJGwQginA+wDkuP9EExRopVhnU
                    KBTDCAz7zxkty8A0zqQptKqWyMPhrXN4DCCgBwYFK4EEACOhgYkDgYYABAFKSvPy
                    abJLgqGtK8nGfuiG73g5+8dcj9czRkpGEHvzPHExs17fs4ZAnuPgGAsdoS9Xy2QF
                    gYgXT4W8pKh/PXapzgF4OyUUWrY8ZW676m9DL4GSW5LIw9a98bpA8rwZgvuxAGt+
                    pNPjdYMvQ/P1+OLsTongy/G/gQvfscx00jISWHjhRA==
                    -----END EC PRIVATE KEY-----
                    """);

    private Instant now = Instant.ofEpochSecond(1_000_000_000);
    private long restoredAtMillis;

    private record EncodedKeyPair(byte[] privateKey, byte[] publicKey) {}

    private static EncodedKeyPair keyPair(JwtAlgorithm algorithm) {
        boolean rsa =
                algorithm.family == JwtAlgorithm.Family.RSA
                        || algorithm.family == JwtAlgorithm.Family.RSA_PSS;
        // RSA keys are slow to generate, so all RSA algorithms share one pair.
        return KEY_PAIRS.computeIfAbsent(
                rsa ? JwtAlgorithm.RS256 : algorithm, JwtTokenProviderTest::generateKeyPair);
    }

    private static EncodedKeyPair generateKeyPair(JwtAlgorithm algorithm) {
        try {
            return switch (algorithm.family) {
                case HMAC -> new EncodedKeyPair(utf8("secret of " + algorithm), NO_KEY);
                case EC -> ecPair(utf8(EC_KEYS.get(algorithm)));
                case RSA, RSA_PSS -> rsaPair();
                case ED -> keyPair(KeyPairGenerator.getInstance("Ed25519").generateKeyPair());
            };
        } catch (IOException | GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    private static EncodedKeyPair rsaPair() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(2048);
        return keyPair(generator.generateKeyPair());
    }

    private static EncodedKeyPair ecPair(byte[] privateKeyPem)
            throws IOException, GeneralSecurityException {
        return new EncodedKeyPair(
                privateKeyPem,
                pem(
                        "PUBLIC KEY",
                        Pem.derivePublicKey("a", privateKeyPem).orElseThrow().getEncoded()));
    }

    private static EncodedKeyPair keyPair(KeyPair keys) {
        return new EncodedKeyPair(
                pem("PRIVATE KEY", keys.getPrivate().getEncoded()),
                pem("PUBLIC KEY", keys.getPublic().getEncoded()));
    }

    private static byte[] pem(String label, byte[] der) {
        String text = Base64.getMimeEncoder(64, utf8("\n")).encodeToString(der);
        return utf8("-----BEGIN " + label + "-----\n" + text + "\n-----END " + label + "-----\n");
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private JwtTokenProvider newProvider(
            JwtAlgorithm algorithm, byte[] privateKey, byte[] publicKey) {
        return new JwtTokenProvider(
                JwtKeys.of(algorithm, privateKey, publicKey),
                TTL,
                1 << 20,
                () -> now,
                () -> restoredAtMillis);
    }

    private static String issue(JwtTokenProvider provider, String user) {
        return provider.issue(user, provider.newPrefix(), new Result.Authenticated(1, 42, 7));
    }

    @ParameterizedTest
    @EnumSource
    @Tag("SE-102")
    @Tag("SE-103")
    void anyMemberWithKeyVerifiesToken(JwtAlgorithm algorithm) {
        EncodedKeyPair pair = keyPair(algorithm);
        JwtTokenProvider signer = newProvider(algorithm, pair.privateKey, NO_KEY);
        String token = issue(signer, "ü\"\\");
        Caller caller = new Caller("ü\"\\", 42);
        assertEquals(Optional.of(caller), signer.resolveCaller(token, 99));
        if (pair.publicKey.length > 0) {
            assertEquals(
                    Optional.of(caller),
                    newProvider(algorithm, pair.privateKey, pair.publicKey)
                            .resolveCaller(token, 99));
            JwtTokenProvider verifier = newProvider(algorithm, NO_KEY, pair.publicKey);
            assertEquals(Optional.of(caller), verifier.resolveCaller(token, 99));
            assertEquals(
                    EtcdError.VERIFY_ONLY,
                    assertThrows(EtcdException.class, () -> issue(verifier, "u")).error());
        }
        String[] parts = token.split("\\.");
        String rootClaims = issue(signer, "root").split("\\.")[1];
        for (String forgedToken :
                new String[] {
                    parts[0] + "." + rootClaims + "." + parts[2],
                    parts[0] + "." + parts[1] + ".",
                    parts[0] + "." + parts[1],
                    "." + parts[1] + "." + parts[2],
                    token + "x",
                    "",
                    "..",
                    base64Url("{\"alg\":\"none\"}") + "." + rootClaims + ".",
                }) {
            assertEquals(Optional.empty(), signer.resolveCaller(forgedToken, 99), forgedToken);
        }
    }

    @Test
    void concurrentRequestsWithANewTokenVerifyItOncePerThread() throws Exception {
        JwtTokenProvider provider =
                newProvider(JwtAlgorithm.ES512, keyPair(JwtAlgorithm.ES512).privateKey, NO_KEY);
        String token = issue(provider, "alice");
        int verifierThreads = PlatformThreadPool.halfOfCpus();
        Callable<String> request = () -> provider.resolveCaller(token, 99).orElseThrow().user();

        // Each verification parses the claims, which creates another instance of the name.
        Set<String> names = Collections.newSetFromMap(new IdentityHashMap<>());
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (var name :
                    threads.invokeAll(Collections.nCopies(verifierThreads + 100, request))) {
                names.add(name.get());
            }
        }

        assertTrue(names.size() <= verifierThreads, names.size() + " verifications");
    }

    private static String base64Url(String text) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(utf8(text));
    }

    @Test
    @Tag("SE-102")
    void tokenIsValidUntilExpiry() {
        JwtTokenProvider provider = newProvider(JwtAlgorithm.HS256, utf8("s"), NO_KEY);
        String token = issue(provider, "u");
        assertEquals(
                "{\"exp\":1000000300,\"jti\":\"7\",\"restored\":0,\"revision\":42,\"username\":\"u\"}",
                new String(
                        Base64.getUrlDecoder().decode(token.split("\\.")[1]),
                        StandardCharsets.UTF_8));
        now = now.plus(TTL).minusSeconds(1);
        assertTrue(provider.resolveCaller(token, 42).isPresent());
        now = now.plusSeconds(1);
        assertFalse(provider.resolveCaller(token, 42).isPresent());
    }

    @Test
    void tokenIsValidOnlyBetweenTheSameTwoRestores() {
        JwtTokenProvider provider = newProvider(JwtAlgorithm.HS256, utf8("s"), NO_KEY);
        long[] restores = {0, now.toEpochMilli() - 1, now.toEpochMilli()};
        for (long issuer : restores) {
            restoredAtMillis = issuer;
            String token = issue(provider, "u");
            for (long verifier : restores) {
                restoredAtMillis = verifier;
                assertEquals(issuer == verifier, provider.resolveCaller(token, 42).isPresent());
            }
        }
    }

    /** The time is 1,000,000,000, and the TTL is 300. */
    @ParameterizedTest
    @CsvSource({
        "0,          exp, 1000000001, true",
        "999999900,  exp, 1000000199, false",
        "999999900,  exp, 1000000200, true",
        "999999900,  iat, 999999899,  false",
        "999999900,  iat, 999999900,  true",
        "999999900,  nbf, 1,          true",
        "1000000001, exp, 1000000001, true"
    })
    void tokenOfAnotherIssuerIsValidUnlessItPrecedesTheRestore(
            long restoreSecond, String claim, long time, boolean isValid) {
        restoredAtMillis = restoreSecond * 1000;
        String claims = "{\"username\":\"u\",\"revision\":3,\"%s\":%d}".formatted(claim, time);
        assertEquals(isValid, verifyClaims(claims).isPresent());
    }

    /** Covers tokens from other issuers, which may have additional claims. */
    @Test
    void extraClaimsAreIgnoredAndMissingClaimsRejected() {
        assertEquals(
                Optional.of(new Caller("u", 3)),
                verifyClaims(
                        "{\"a\":[1,{\"b\":null}], \"username\":\"u\""
                                + " ,\"revision\":3.0,\"c\":true}"));
        for (String claims :
                new String[] {
                    "{\"username\":\"u\"}",
                    "{\"revision\":3}",
                    "{\"username\":1,\"revision\":3}",
                    "{\"username\":\"u\",\"revision\":\"3\"}",
                    "{\"username\":\"u\",\"revision\":3,\"exp\":1}",
                    "{\"username\":\"u\",\"revision\":3,\"nbf\":2000000000}",
                    "{\"username\":\"u\",\"revision\":3",
                    "{\"username\":\"u\",\"revision\":3}}",
                    "[]",
                    "",
                    "{\"username\":" + "[".repeat(10_000),
                }) {
            assertEquals(Optional.empty(), verifyClaims(claims), claims);
        }
    }

    private Optional<Caller> verifyClaims(String claims) {
        String token = hmacToken("HmacSHA512", utf8("s"), "{\"alg\":\"HS512\"}", claims);
        return newProvider(JwtAlgorithm.HS512, utf8("s"), NO_KEY).resolveCaller(token, 3);
    }

    /** Signs with the JDK, independently of the code under test. */
    static String hmacToken(String algorithm, byte[] secret, String header, String claims) {
        String signingInput = base64Url(header) + "." + base64Url(claims);
        try {
            Mac mac = Mac.getInstance(algorithm);
            mac.init(new SecretKeySpec(secret, algorithm));
            byte[] signature = mac.doFinal(utf8(signingInput));
            return signingInput
                    + "."
                    + Base64.getUrlEncoder().withoutPadding().encodeToString(signature);
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 32, 63, 64, 65, 128, 129})
    void hmacTokensMatchEtcdsEncodingForAnySecretLength(int length) {
        byte[] secret = utf8("s".repeat(length));
        String claims =
                "{\"exp\":1000000300,\"jti\":\"7\",\"restored\":0,\"revision\":42,\"username\":\"u\"}";
        for (int bits : new int[] {256, 384, 512}) {
            String header = "{\"alg\":\"HS" + bits + "\",\"typ\":\"JWT\"}";
            assertEquals(
                    hmacToken("HmacSHA" + bits, secret, header, claims),
                    issue(newProvider(JwtAlgorithm.valueOf("HS" + bits), secret, NO_KEY), "u"));
        }
    }

    @Test
    void tokenOfAnotherAlgorithmIsRejectedEvenWithTheSameKey() {
        byte[] key = keyPair(JwtAlgorithm.RS256).privateKey;
        String token = issue(newProvider(JwtAlgorithm.RS512, key, NO_KEY), "u");
        assertEquals(
                Optional.empty(),
                newProvider(JwtAlgorithm.RS256, key, NO_KEY).resolveCaller(token, 42));
    }

    @Test
    void rsaKeyOf1024BitsIsAccepted() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(1024);
        EncodedKeyPair keys = keyPair(generator.generateKeyPair());
        JwtTokenProvider provider =
                newProvider(JwtAlgorithm.RS256, keys.privateKey, keys.publicKey);
        assertTrue(provider.resolveCaller(issue(provider, "u"), 42).isPresent());
    }

    /** RFC 7515, appendix A.1; RFC 8037, appendix A.4. */
    @Test
    void signaturesMatchRfcTestVectors() throws Exception {
        Base64.Decoder base64 = Base64.getUrlDecoder();
        JwtKeys hmacKeys =
                JwtKeys.of(
                        JwtAlgorithm.HS256,
                        base64.decode(
                                "AyM1SysPpbyDfgZld3umj1qzKObwVMkoqQ-EstJQLr_T-1qS0gZH75aKtMN3Yj0i"
                                        + "PS4hcgUuTwjAzZr1Z9CAow"),
                        NO_KEY);
        assertTrue(
                hmacKeys.verify(
                        JWSObject.parse(
                                "eyJ0eXAiOiJKV1QiLA0KICJhbGciOiJIUzI1NiJ9.eyJpc3MiOiJqb2UiLA0KICJl"
                                        + "eHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFtcGxlLmNvbS9pc19y"
                                        + "b290Ijp0cnVlfQ."
                                        + "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk")));
        byte[] pkcs8Header = {
            0x30, 0x2e, 2, 1, 0, 0x30, 5, 6, 3, 0x2b, 0x65, 0x70, 4, 0x22, 4, 0x20
        };
        byte[] seed = base64.decode("nWGxne_9WmC6hEr0kuwsxERJxWl7MmkZcDusAxyuf2A");
        byte[] der = Arrays.copyOf(pkcs8Header, pkcs8Header.length + seed.length);
        System.arraycopy(seed, 0, der, pkcs8Header.length, seed.length);
        JwtKeys ed25519Keys = JwtKeys.of(JwtAlgorithm.EDDSA, pem("PRIVATE KEY", der), NO_KEY);
        assertTrue(
                ed25519Keys.verify(
                        JWSObject.parse(
                                "eyJhbGciOiJFZERTQSJ9.RXhhbXBsZSBvZiBFZDI1NTE5IHNpZ25pbmc."
                                        + "hgyY0il_MGCjP0JzlnLWG1PPOt7-09PGcvMg3AIbQR6dWbhijcNR4ki4"
                                        + "iylGjg5BhVsPt9g7sVvpAr_MuM0KAg")));
        assertEquals(
                "hgyY0il_MGCjP0JzlnLWG1PPOt7-09PGcvMg3AIbQR6dWbhijcNR4ki4iylGjg5BhVsPt9g7sVvpAr_M"
                        + "uM0KAg",
                new Ed25519Jws.Signer(Pem.privateKey("key", pem("PRIVATE KEY", der)))
                        .sign(
                                new JWSHeader(JWSAlgorithm.EdDSA),
                                utf8("eyJhbGciOiJFZERTQSJ9.RXhhbXBsZSBvZiBFZDI1NTE5IHNpZ25pbmc"))
                        .toString());
    }

    @Test
    @Tag("FL-76")
    void mismatchedKeysAreRejected(@TempDir Path directory) throws Exception {
        EncodedKeyPair first = keyPair(JwtAlgorithm.RS256);
        EncodedKeyPair second = generateKeyPair(JwtAlgorithm.RS256);
        assertRejected(
                "auth: public and private keys don't match",
                JwtAlgorithm.RS256,
                first.privateKey,
                second.publicKey);
        assertRejected("auth: missing key data", JwtAlgorithm.RS256, NO_KEY, NO_KEY);
        assertRejected("auth: missing key data", JwtAlgorithm.HS256, NO_KEY, first.publicKey);
        assertThrows(
                IllegalArgumentException.class,
                () ->
                        JwtKeys.of(
                                JwtAlgorithm.ES384,
                                keyPair(JwtAlgorithm.ES256).privateKey,
                                NO_KEY));
        assertThrows(
                IllegalArgumentException.class,
                () -> JwtKeys.of(JwtAlgorithm.RS256, utf8("no key"), NO_KEY));
        assertThrows(
                IllegalArgumentException.class,
                () -> JwtKeys.of(JwtAlgorithm.EDDSA, first.privateKey, NO_KEY));

        Path file = Files.write(directory.resolve("key.pem"), first.privateKey);
        String flag = "jwt,sign-method=PS384,ttl=PT1M,priv-key=" + file;
        TokenConfig config = TokenConfig.parse(flag, TTL, Duration::parse);
        assertEquals(Duration.ofMinutes(1), ((TokenConfig.Jwt) config).ttl());
    }

    private static void assertRejected(
            String expectedMessage, JwtAlgorithm algorithm, byte[] privateKey, byte[] publicKey) {
        var thrown =
                assertThrows(
                        IllegalArgumentException.class,
                        () -> JwtKeys.of(algorithm, privateKey, publicKey));
        assertEquals(expectedMessage, thrown.getMessage());
    }

    /**
     * The format that OpenSSL wrote before PKCS #8. Two of the EC keys above also use a legacy
     * format.
     */
    @Test
    void readsPkcs1Keys() {
        EncodedKeyPair keys = keyPair(JwtAlgorithm.RS256);
        JwtKeys.of(
                JwtAlgorithm.RS256,
                pem("RSA PRIVATE KEY", unwrapPkcs8(pemToDer(keys.privateKey))),
                keys.publicKey);
    }

    /** Such keys are written by the JDK and by {@code openssl ec -no_public}. */
    @Test
    void ecKeyWithoutPublicPointRequiresPublicKey() throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"));
        EncodedKeyPair keys = keyPair(generator.generateKeyPair());
        assertRejected(
                "auth: the priv-key of --auth-token does not include its public key; extract it"
                        + " with openssl pkey -in KEY -pubout -out PUB, and add pub-key=PUB",
                JwtAlgorithm.ES256,
                keys.privateKey,
                NO_KEY);
        JwtKeys.of(JwtAlgorithm.ES256, keys.privateKey, keys.publicKey);
    }

    private static byte[] pemToDer(byte[] pem) {
        String text = new String(pem, StandardCharsets.US_ASCII);
        return Base64.getMimeDecoder().decode(text.replaceAll("-----[^-]*-----", ""));
    }

    /**
     * Returns the private key inside a PKCS #8 structure, which follows the version and the
     * algorithm.
     */
    private static byte[] unwrapPkcs8(byte[] pkcs8) {
        int offset = skipHeader(pkcs8, 0);
        offset = skipElement(pkcs8, offset);
        offset = skipElement(pkcs8, offset);
        return Arrays.copyOfRange(pkcs8, skipHeader(pkcs8, offset), skipElement(pkcs8, offset));
    }

    private static int skipHeader(byte[] der, int offset) {
        int length = der[offset + 1] & 0xff;
        return offset + 2 + (length < 128 ? 0 : length - 128);
    }

    private static int skipElement(byte[] der, int offset) {
        int firstLengthByte = der[offset + 1] & 0xff;
        int length = firstLengthByte;
        if (firstLengthByte >= 128) {
            length = 0;
            for (int i = 0; i < firstLengthByte - 128; i++) {
                length = length << 8 | der[offset + 2 + i] & 0xff;
            }
        }
        return skipHeader(der, offset) + length;
    }
}
