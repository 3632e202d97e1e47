package io.quorate.plugin.oidc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.factories.DefaultJWSSignerFactory;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.time.Instant;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;

/** An HTTPS server with the discovery document and the keys of an OpenID Connect provider. */
public final class TestIssuer implements AutoCloseable {
    private static final String STORE_PASSWORD = "changeit";

    final AtomicInteger keyRequests = new AtomicInteger();
    volatile String discoveryDocument;
    volatile String keys;
    volatile boolean available;

    /** Responses wait for this. */
    volatile CompletableFuture<Void> gate = CompletableFuture.completedFuture(null);

    private final HttpsServer server;
    private final Path caFile;
    private volatile JWK signingKey;

    /** Starts a server whose certificate is valid for {@code localhost}. */
    public TestIssuer(Path directory) throws IOException, GeneralSecurityException {
        KeyStore store = generateCertificate(directory);
        String certificate =
                Base64.getMimeEncoder().encodeToString(store.getCertificate("tls").getEncoded());
        caFile =
                Files.writeString(
                        directory.resolve("issuer.pem"),
                        "-----BEGIN CERTIFICATE-----\n"
                                + certificate
                                + "\n-----END CERTIFICATE-----\n");
        var keyManagers = KeyManagerFactory.getInstance("PKIX");
        keyManagers.init(store, STORE_PASSWORD.toCharArray());
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keyManagers.getKeyManagers(), null, null);
        server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(context));
        server.createContext(
                "/realm/.well-known/openid-configuration",
                exchange -> respond(exchange, discoveryDocument));
        server.createContext(
                "/realm/keys",
                exchange -> {
                    keyRequests.incrementAndGet();
                    respond(exchange, keys);
                });
        reset();
        server.start();
    }

    private static KeyStore generateCertificate(Path directory)
            throws IOException, GeneralSecurityException {
        Path file = directory.resolve("issuer.p12");
        Process keytool =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "keytool")
                                        .toString(),
                                "-J-XX:TieredStopAtLevel=1",
                                "-genkeypair",
                                "-alias",
                                "tls",
                                "-keyalg",
                                "EC",
                                "-dname",
                                "CN=issuer",
                                "-ext",
                                "san=dns:localhost",
                                "-storepass",
                                STORE_PASSWORD,
                                "-keystore",
                                file.toString())
                        .redirectErrorStream(true)
                        .start();
        String output = new String(keytool.getInputStream().readAllBytes(), UTF_8);
        assertEquals(0, keytool.onExit().join().exitValue(), output);
        return KeyStore.getInstance(file.toFile(), STORE_PASSWORD.toCharArray());
    }

    private void respond(HttpExchange exchange, String body) throws IOException {
        gate.join();
        try (exchange) {
            exchange.sendResponseHeaders(available ? 200 : 503, 0);
            exchange.getResponseBody().write(body.getBytes(UTF_8));
        }
    }

    /** Undoes all changes, and publishes a new key. */
    void reset() {
        discoveryDocument = "{\"issuer\":\"%1$s\",\"jwks_uri\":\"%1$s/keys\"}".formatted(url());
        available = true;
        keyRequests.set(0);
        rotateKey();
    }

    /** Replaces the signing key, and withdraws the previous one. */
    public void rotateKey() {
        signingKey = newKey();
        keys = new JWKSet(signingKey).toString();
    }

    static JWK newKey() {
        try {
            return new ECKeyGenerator(Curve.P_256).keyIDFromThumbprint(true).generate();
        } catch (JOSEException e) {
            throw new AssertionError(e);
        }
    }

    JWK signingKey() {
        return signingKey;
    }

    String url() {
        return "https://localhost:" + server.getAddress().getPort() + "/realm";
    }

    /** Returns settings with which developers get the role app, and operators the role root. */
    public Map<String, String> settings() {
        return new HashMap<>(
                Map.of(
                        "issuer", url(),
                        "audience", "quorate",
                        "ca-file", caFile.toString(),
                        "timeout", "30s",
                        "roles", "app:developers;root:operators"));
    }

    /** Returns a token that is valid for an hour. */
    public String token(String user, String... groups) {
        return sign(claims(user, groups));
    }

    JWTClaimsSet.Builder claims(String user, String... groups) {
        return new JWTClaimsSet.Builder()
                .issuer(url())
                .audience("quorate")
                .subject(user)
                .claim("groups", List.of(groups))
                .claim("exp", Instant.now().getEpochSecond() + 3600);
    }

    String signWithType(JWTClaimsSet.Builder claims, String type) throws Exception {
        JWSHeader header = SignedJWT.parse(sign(claims)).getHeader();
        var jwt =
                new SignedJWT(
                        new JWSHeader.Builder(header).type(new JOSEObjectType(type)).build(),
                        claims.build());
        jwt.sign(new DefaultJWSSignerFactory().createJWSSigner(signingKey));
        return jwt.serialize();
    }

    String sign(JWTClaimsSet.Builder claims) {
        return sign(claims, signingKey, JWSAlgorithm.ES256, signingKey.getKeyID());
    }

    static String sign(JWTClaimsSet.Builder claims, JWK key, JWSAlgorithm algorithm, String keyId) {
        try {
            var token =
                    new SignedJWT(
                            new JWSHeader.Builder(algorithm).keyID(keyId).build(), claims.build());
            token.sign(new DefaultJWSSignerFactory().createJWSSigner(key, algorithm));
            return token.serialize();
        } catch (JOSEException e) {
            throw new AssertionError(e);
        }
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
