package io.quorate.plugin.oidc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.OctetSequenceKeyGenerator;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;

import io.quorate.spi.authentication.AuthenticationProvider;
import io.quorate.spi.authentication.Authenticator;
import io.quorate.spi.authentication.Credentials;
import io.quorate.spi.authentication.Decision;
import io.quorate.spi.authentication.Identity;
import io.quorate.spi.authentication.tck.AuthenticatorContract;
import io.quorate.spi.plugin.Settings;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Runs the TCK and the plugin's own tests against an HTTPS server. */
class OidcAuthenticatorTest extends AuthenticatorContract {
    @TempDir static Path directory;
    private static TestIssuer issuer;

    private volatile long nowNanos;
    private Authenticator authenticator;
    private String token;

    @BeforeAll
    static void startIssuer() throws IOException, GeneralSecurityException {
        issuer = new TestIssuer(directory);
    }

    @AfterAll
    static void stopIssuer() {
        issuer.close();
    }

    @BeforeEach
    void reset() {
        issuer.reset();
        token = issuer.sign(claims());
        configure();
    }

    @Override
    protected AuthenticationProvider provider() {
        return new OidcAuthenticationProvider();
    }

    @Override
    protected Map<String, String> settings() {
        return issuer.settings();
    }

    @Override
    protected Optional<Map<String, String>> settingsOfUnreachableProvider() {
        issuer.available = false;
        return Optional.of(settings());
    }

    @Override
    protected Credentials validCredentials() {
        return new Credentials.BearerToken(token);
    }

    @Override
    protected String expectedUser() {
        return "alice";
    }

    @Override
    protected Set<String> expectedRoles() {
        return Set.of("app");
    }

    @Test
    void tokenIsAcceptedAsPasswordUntilItsExpiry() throws IOException {
        Instant expiry = Instant.ofEpochSecond(Instant.now().getEpochSecond() + 600);
        String password = issuer.sign(claims().claim("exp", expiry.getEpochSecond()));

        assertEquals(
                new Decision.Accept(new Identity("alice", Set.of("app"), Optional.of(expiry))),
                authenticator.authenticate(new Credentials.Password("ignored", password)));
    }

    @Test
    void invalidClaimsAreRejected() throws IOException {
        long now = Instant.now().getEpochSecond();
        for (JWTClaimsSet.Builder claims :
                List.of(
                        claims().audience("other"),
                        claims().claim("aud", null),
                        claims().claim("exp", null),
                        claims().claim("exp", now - 1),
                        claims().claim("nbf", now + 600),
                        claims().subject(null),
                        claims().claim("groups", null),
                        claims().claim("groups", List.of("root", "app", 1)))) {
            assertRejected(issuer.sign(claims));
        }
        assertAccepted(issuer.sign(claims().audience(List.of("other", "quorate"))));
    }

    @ParameterizedTest
    @CsvSource({
        "exp, +10000-01-01T00:00:00Z",
        "iat, +10000-01-01T00:00:00Z",
        "nbf, 1969-01-01T00:00:00Z"
    })
    void implausibleDateIsRejected(String claim, Instant date) throws IOException {
        assertEquals(
                new Decision.Reject("the claim " + claim + " is not in the years 1970 to 9999"),
                verify(issuer.sign(claims().claim(claim, date.getEpochSecond()))));
    }

    @Test
    void otherIssuersAndUnsignedTokensCauseNoRequest() throws IOException {
        assertEquals(
                new Decision.Abstain(), verify(issuer.sign(claims().issuer(issuer.url() + "/"))));
        assertEquals(new Decision.Abstain(), verify(new PlainJWT(claims().build()).serialize()));
        assertEquals(0, issuer.keyRequests.get());
    }

    @Test
    void onlyListedAlgorithmsAndPublishedKeysAreAccepted() throws IOException, JOSEException {
        JWK rsaKey = new RSAKeyGenerator(2048).keyID("rsa").generate();
        JWK secret = new OctetSequenceKeyGenerator(256).keyID("secret").generate();
        issuer.keys =
                new JWKSet(List.of(rsaKey.toPublicJWK(), secret, issuer.signingKey().toPublicJWK()))
                        .toString(false);

        assertAccepted(TestIssuer.sign(claims(), rsaKey, JWSAlgorithm.RS256, "rsa"));
        assertRejected(TestIssuer.sign(claims(), rsaKey, JWSAlgorithm.PS256, "rsa"));
        assertRejected(TestIssuer.sign(claims(), secret, JWSAlgorithm.HS256, "secret"));
        assertRejected(
                TestIssuer.sign(
                        claims(),
                        TestIssuer.newKey(),
                        JWSAlgorithm.ES256,
                        issuer.signingKey().getKeyID()));
    }

    @Test
    void claimsForUserAndGroupsAreConfigurable() throws IOException {
        configure("user-claim", "email", "groups-claim", "realm_access.roles");
        JWTClaimsSet.Builder claims =
                claims().claim("email", "a@example.com")
                        .claim("realm_access", Map.of("roles", List.of("operators")));

        Identity identity = assertAccepted(issuer.sign(claims));
        assertEquals("a@example.com", identity.user());
        assertEquals(Set.of("root"), identity.roles());
        assertRejected(issuer.sign(claims.claim("email_verified", false)));
    }

    @Test
    void rotatedKeyIsFetchedOnFirstUse() throws IOException {
        assertAccepted(token);
        issuer.rotateKey();
        advance(Duration.ofSeconds(10));

        assertAccepted(issuer.sign(claims()));
        assertRejected(token);
        assertEquals(2, issuer.keyRequests.get());
    }

    @Test
    void withdrawnKeyIsDroppedAtTheNextRefresh() throws IOException {
        assertAccepted(token);
        issuer.rotateKey();
        advance(Duration.ofMinutes(4));
        assertAccepted(token);
        advance(Duration.ofMinutes(2));
        Wait.until(() -> verify(token) instanceof Decision.Reject);
    }

    /** A login that waited for the refresh would see it fail, a minute later. */
    @Test
    void silentIssuerDoesNotHoldUpATokenWithACachedKey() throws IOException {
        configure("timeout", "1m");
        assertAccepted(token);
        var answer = new CompletableFuture<Void>();
        issuer.gate = answer;
        advance(Duration.ofMinutes(6));
        try {
            assertTimeoutPreemptively(Duration.ofSeconds(45), () -> assertAccepted(token));
        } finally {
            answer.complete(null);
        }
    }

    @Test
    void unusableKeysDoNotAffectTheOthers() throws IOException {
        issuer.keys =
                issuer.keys.replaceFirst("\\[", "[{\"kty\":\"EC\",\"crv\":\"P-256\"},{},7,null,");
        assertAccepted(token);
    }

    @Test
    void tokenOfAnotherClientWithSeveralAudiencesIsRejected() throws IOException {
        String own = settings().get("audience");
        assertRejected(issuer.sign(claims().audience(List.of("other", own)).claim("azp", "other")));
        assertAccepted(issuer.sign(claims().audience(List.of("other", own)).claim("azp", own)));
        assertAccepted(issuer.sign(claims().claim("azp", "other")));
    }

    @Test
    void typeMayBeAFullMediaType() throws Exception {
        assertAccepted(issuer.signWithType(claims(), "application/jwt"));
        assertRejected(issuer.signWithType(claims(), "logout+jwt"));
    }

    @Test
    void keyOfANestedClaimMayContainADot() throws IOException {
        configure("groups-claim", "kubernetes.io.namespace");
        assertAccepted(
                issuer.sign(claims().claim("kubernetes.io", Map.of("namespace", "developers"))));
    }

    @Test
    void omittedGroupsAreExplained() throws IOException {
        Decision decision =
                verify(
                        issuer.sign(
                                claims().claim("groups", null)
                                        .claim("_claim_names", Map.of("groups", "src1"))));
        assertTrue(decision.toString().contains("has too many"), decision::toString);
    }

    @Test
    void unknownKeysCauseOneRequestPerIntervalAndDoNotAffectValidTokens() throws IOException {
        JWK unknownKey = TestIssuer.newKey();
        for (int second = 0; second < 30; second++) {
            assertRejected(TestIssuer.sign(claims(), unknownKey, JWSAlgorithm.ES256, "k" + second));
            assertAccepted(token);
            advance(Duration.ofSeconds(1));
        }
        assertEquals(3, issuer.keyRequests.get());
    }

    @Test
    void cachedKeysOutlastAnOutageUpToTheirMaximumAge() throws IOException {
        assertAccepted(token);
        issuer.available = false;
        advance(Duration.ofMinutes(59));
        assertAccepted(token);
        advance(Duration.ofMinutes(2));
        assertFails("503");

        issuer.available = true;
        advance(Duration.ofSeconds(10));
        assertAccepted(token);
    }

    @Test
    void discoveryDocumentMustNameTheIssuerAndAnHttpsUrl() throws IOException {
        String valid = issuer.discoveryDocument;
        issuer.discoveryDocument = valid.replace("/realm\"", "/other\"");
        assertFails("names another issuer");

        configure();
        issuer.discoveryDocument = valid.replace("\"jwks_uri\":\"https", "\"jwks_uri\":\"http");
        assertFails("has no jwks_uri");

        configure("jwks-url", issuer.url() + "/keys");
        assertAccepted(token);
    }

    @Test
    void oversizedKeySetIsNotUsed() {
        issuer.keys += " ".repeat(600 << 10);
        assertFails("limit");
    }

    @Test
    @Tag("ci")
    void slowResponseIsAbandonedAndItsConnectionClosed() throws IOException {
        try (var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var disconnected =
                    CompletableFuture.runAsync(
                            () -> sendEndlessResponse(server), Thread::startVirtualThread);
            configure("jwks-url", "http://127.0.0.1:" + server.getLocalPort(), "timeout", "5s");

            assertFails("no complete response within 5000 ms");
            disconnected.orTimeout(30, TimeUnit.SECONDS).join();
        }
    }

    /** Sends a byte more often than a read times out, until the client disconnects. */
    private static void sendEndlessResponse(ServerSocket server) {
        try (Socket client = server.accept()) {
            client.getOutputStream().write("HTTP/1.0 200 OK\r\n\r\n".getBytes(US_ASCII));
            while (true) {
                client.getOutputStream().write(' ');
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
            }
        } catch (IOException expected) {
            // The client has closed the connection.
        }
    }

    @Test
    void certificateMustBeTrustedAndMatchTheHostName() {
        configure("ca-file", "");
        assertFails("PKIX");

        configure("jwks-url", issuer.url().replace("localhost", "127.0.0.1") + "/keys");
        assertFails("127.0.0.1");
        assertEquals(0, issuer.keyRequests.get());
    }

    @ParameterizedTest
    @CsvSource({
        "issuer,''",
        "issuer,http://example.com",
        "jwks-url,file:///keys",
        "audience,''",
        "algorithms,HS256",
        "algorithms,none",
        "roles,''",
        "ca-file,/nonexistent",
        "jwks-max-age,1m"
    })
    void invalidSettingIsRejectedByName(String key, String value) {
        var failure = assertThrows(IllegalArgumentException.class, () -> configure(key, value));
        assertTrue(failure.getMessage().contains("oidc: setting " + key), failure::getMessage);
    }

    private static JWTClaimsSet.Builder claims() {
        return issuer.claims("alice", "developers", "root");
    }

    private void configure(String... keysAndValues) {
        Map<String, String> values = settings();
        for (int i = 0; i < keysAndValues.length; i += 2) {
            values.put(keysAndValues[i], keysAndValues[i + 1]);
        }
        var settings = OidcSettings.read(new Settings("authentication oidc", values));
        authenticator = new OidcAuthenticator(settings, () -> nowNanos);
    }

    private void advance(Duration time) {
        nowNanos += time.toNanos();
    }

    private Decision verify(String text) throws IOException {
        return authenticator.authenticate(new Credentials.BearerToken(text));
    }

    private Identity assertAccepted(String text) throws IOException {
        Decision decision = verify(text);
        return assertInstanceOf(Decision.Accept.class, decision, decision::toString).identity();
    }

    private void assertRejected(String text) throws IOException {
        assertInstanceOf(Decision.Reject.class, verify(text));
    }

    private void assertFails(String expectedMessagePart) {
        var failure = assertThrows(IOException.class, () -> verify(token));
        assertTrue(failure.getMessage().contains(expectedMessagePart), failure::getMessage);
    }
}
