package io.quorate.api.client.connection;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.netty.handler.ssl.ClientAuth;
import io.quorate.api.client.Client;
import io.quorate.api.client.FakeCluster;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.tls.pem.Pem;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.RSAPrivateCrtKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * Tests TLS with PEM files against grpc-java's server. The certificates are generated with keytool.
 */
@Timeout(60)
@Tag("ci")
final class ClientTlsConfigIT {
    private static final char[] PASSWORD = "password".toCharArray();

    @TempDir static Path dir;

    private final FakeCluster cluster = new FakeCluster();
    private final List<Client> clients = new ArrayList<>();

    @BeforeAll
    static void generateCertificates() throws Exception {
        generateCertificate("server", "RSA", "-ext", "san=ip:127.0.0.1,dns:localhost");
        generateCertificate("other", "RSA", "-ext", "san=dns:elsewhere.example");
        generateCertificate("client", "EC");
    }

    @AfterEach
    void close() {
        clients.forEach(Client::close);
        cluster.close();
    }

    private static void generateCertificate(String name, String algorithm, String... extraArguments)
            throws Exception {
        Path keyStoreFile = dir.resolve(name + ".p12");
        List<String> command =
                new ArrayList<>(
                        List.of(
                                Path.of(System.getProperty("java.home"), "bin", "keytool")
                                        .toString(),
                                "-genkeypair",
                                "-keystore",
                                keyStoreFile.toString(),
                                "-storepass",
                                new String(PASSWORD),
                                "-alias",
                                name,
                                "-keyalg",
                                algorithm,
                                "-dname",
                                "CN=" + name,
                                "-validity",
                                "2"));
        if (algorithm.equals("EC")) {
            command.addAll(List.of("-groupname", "secp256r1"));
        }
        command.addAll(List.of(extraArguments));
        Path log = dir.resolve("keytool.log");
        int exitCode =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start()
                        .waitFor();
        assertEquals(0, exitCode, () -> readOrDescribeError(log));
        KeyStore keyStore = KeyStore.getInstance("PKCS12");
        try (InputStream in = Files.newInputStream(keyStoreFile)) {
            keyStore.load(in, PASSWORD);
        }
        writePem(name + ".crt", "CERTIFICATE", keyStore.getCertificate(name).getEncoded());
        writePem(name + ".key", "PRIVATE KEY", keyStore.getKey(name, PASSWORD).getEncoded());
        switch (keyStore.getKey(name, PASSWORD)) {
            case RSAPrivateCrtKey key ->
                    writePem(name + ".old.key", "RSA PRIVATE KEY", encodePkcs1(key));
            case ECPrivateKey key -> writePem(name + ".old.key", "EC PRIVATE KEY", encodeSec1(key));
            default -> throw new AssertionError(algorithm);
        }
    }

    private static String readOrDescribeError(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            return e.toString();
        }
    }

    private static void writePem(String file, String label, byte[] der) throws IOException {
        Files.writeString(
                dir.resolve(file),
                "a comment before the block\n-----BEGIN "
                        + label
                        + "-----\n"
                        + Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der)
                        + "\n-----END "
                        + label
                        + "-----\n");
    }

    /** Encodes a key as specified in RFC 8017, appendix A.1.2. */
    private static byte[] encodePkcs1(RSAPrivateCrtKey key) {
        return der(
                0x30,
                derInteger(BigInteger.ZERO),
                derInteger(key.getModulus()),
                derInteger(key.getPublicExponent()),
                derInteger(key.getPrivateExponent()),
                derInteger(key.getPrimeP()),
                derInteger(key.getPrimeQ()),
                derInteger(key.getPrimeExponentP()),
                derInteger(key.getPrimeExponentQ()),
                derInteger(key.getCrtCoefficient()));
    }

    /** Encodes a key as specified in RFC 5915, with a named curve. */
    private static byte[] encodeSec1(ECPrivateKey key) {
        byte[] secret = new byte[32];
        byte[] number = key.getS().toByteArray();
        int n = Math.min(number.length, 32);
        System.arraycopy(number, number.length - n, secret, 32 - n, n);
        byte[] secp256r1 = {0x2a, (byte) 0x86, 0x48, (byte) 0xce, 0x3d, 3, 1, 7};
        return der(0x30, derInteger(BigInteger.ONE), der(4, secret), der(0xa0, der(6, secp256r1)));
    }

    private static byte[] derInteger(BigInteger number) {
        return der(2, number.toByteArray());
    }

    private static byte[] der(int tag, byte[]... parts) {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            content.writeBytes(part);
        }
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        int length = content.size();
        if (length >= 256) {
            out.write(0x82);
            out.write(length >> 8);
        } else if (length >= 128) {
            out.write(0x81);
        }
        out.write(length);
        out.writeBytes(content.toByteArray());
        return out.toByteArray();
    }

    private static Path file(String name) {
        return dir.resolve(name);
    }

    private String startServer(String certificateName, boolean requireClientCertificate)
            throws IOException {
        var sslContextBuilder =
                GrpcSslContexts.forServer(
                        file(certificateName + ".crt").toFile(),
                        file(certificateName + ".key").toFile());
        if (requireClientCertificate) {
            sslContextBuilder
                    .trustManager(file("client.crt").toFile())
                    .clientAuth(ClientAuth.REQUIRE);
        }
        var member =
                cluster
                .new FakeMember(
                        FakeCluster.serverBuilderOnEphemeralPort()
                                .sslContext(sslContextBuilder.build()));
        return "https://127.0.0.1:" + member.port();
    }

    private Client newClient(String endpoint, Optional<ClientTlsConfig> tls) {
        var config = ClientConfig.builder().endpoints(endpoint).retryTimeout(Duration.ZERO);
        // The first handshake in a JVM is slow.
        config.connectTimeout(Duration.ofSeconds(30));
        tls.ifPresent(config::tls);
        Client client = Client.connect(config.build());
        clients.add(client);
        return client;
    }

    /** Asserts that a Range request fails, and returns the error message. */
    private String assertRequestFails(String endpoint, Optional<ClientTlsConfig> tls) {
        Client client = newClient(endpoint, tls);
        return assertThrows(StatusRuntimeException.class, () -> client.kv().get("a")).getMessage();
    }

    @Test
    void connectsToTrustedServer() throws IOException {
        Client client =
                newClient(
                        startServer("server", false),
                        Optional.of(ClientTlsConfig.forCaFile(file("server.crt"))));
        client.kv().put("a", "x".repeat(1_000_000));
        assertEquals(1_000_000, client.kv().get("a").orElseThrow().getValue().size());
    }

    @Test
    void mutualTlsWorksWithPkcs8AndSec1Keys() throws IOException {
        String endpoint = startServer("server", true);
        for (String key : List.of("client.key", "client.old.key")) {
            ClientTlsConfig tls =
                    ClientTlsConfig.forMutualTls(file("server.crt"), file("client.crt"), file(key));
            newClient(endpoint, Optional.of(tls)).kv().put("a", "1");
        }
        assertEquals(3, cluster.revision());
    }

    private static ClientTlsConfig keyStores(String trusted, String own) throws Exception {
        var trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(KeyStore.getInstance(file(trusted + ".p12").toFile(), PASSWORD));
        var keys = KeyManagerFactory.getInstance("PKIX");
        keys.init(KeyStore.getInstance(file(own + ".p12").toFile(), PASSWORD), PASSWORD);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        return ClientConfig.builder().tls(context).build().tls().orElseThrow();
    }

    @Test
    void sslContextSuppliesKeysAndTrust() throws Exception {
        String endpoint = startServer("server", true);
        newClient(endpoint, Optional.of(keyStores("server", "client"))).kv().put("a", "1");
        String error = assertRequestFails(endpoint, Optional.of(keyStores("other", "client")));
        assertTrue(error.endsWith(ConnectionException.Reason.UNKNOWN_AUTHORITY.nextStep()), error);
    }

    @Test
    void sslContextStillChecksTheHostName() throws Exception {
        String error =
                assertRequestFails(
                        startServer("other", false), Optional.of(keyStores("other", "client")));
        assertTrue(error.endsWith(ConnectionException.Reason.HOST_NAME_MISMATCH.nextStep()), error);
    }

    @Test
    void settingsThatCannotWorkFailAtOnce() throws Exception {
        var tls = ClientTlsConfig.forCaFile(file("other.crt"));
        var config =
                ClientConfig.builder()
                        .tls(tls)
                        .retryTimeout(Duration.ofDays(1))
                        .connectTimeout(Duration.ofSeconds(30));
        try (Client client =
                Client.connect(config.endpoints(startServer("server", false)).build())) {
            assertThrows(RequestFailedException.class, () -> client.kv().get("a"));
            assertThrows(RequestFailedException.class, () -> client.lock("a"));
        }
        assertThrows(
                IllegalArgumentException.class,
                () -> Client.connect(config.endpoints("http://a:1").build()));
        assertThrows(
                IllegalArgumentException.class, () -> config.tls(SSLContext.getInstance("TLS")));
    }

    @Test
    void sslContextCannotBeCombinedWithFiles() throws Exception {
        var tls =
                ClientTlsConfig.builder()
                        .sslContext(SSLContext.getDefault())
                        .trustedCa(file("server.crt"));
        assertThrows(IllegalArgumentException.class, tls::build);
    }

    @Test
    void readsPkcs1RsaKey() throws Exception {
        assertEquals(Pem.privateKey(file("server.key")), Pem.privateKey(file("server.old.key")));
    }

    @Test
    void mutualTlsServerRejectsClientWithoutCertificate() throws IOException {
        assertRequestFails(
                startServer("server", true),
                Optional.of(ClientTlsConfig.forCaFile(file("server.crt"))));
        assertEquals(1, cluster.revision());
    }

    @Test
    void untrustedServerIsRejected() throws IOException {
        String endpoint = startServer("server", false);
        assertRequestFails(endpoint, Optional.empty());
        assertRequestFails(endpoint, Optional.of(ClientTlsConfig.forCaFile(file("other.crt"))));
    }

    @Test
    void hostNameMustMatchUnlessServerNameIsSet() throws IOException {
        String endpoint = startServer("other", false);
        assertRequestFails(endpoint, Optional.of(ClientTlsConfig.forCaFile(file("other.crt"))));
        ClientTlsConfig tlsWithServerName =
                ClientTlsConfig.builder()
                        .trustedCa(file("other.crt"))
                        .serverName("elsewhere.example")
                        .build();
        newClient(endpoint, Optional.of(tlsWithServerName)).kv().get("a");
    }

    @Test
    void verificationCanBeSkipped() throws IOException {
        ClientTlsConfig insecureTls = ClientTlsConfig.builder().insecureSkipVerify(true).build();
        newClient(startServer("other", false), Optional.of(insecureTls)).kv().get("a");
    }

    @Test
    void errorMessageIdentifiesMissingOrInvalidFile() throws IOException {
        String endpoint = startServer("server", false);
        Path missingFile = file("missing.crt");
        assertTrue(
                assertRequestFails(endpoint, Optional.of(ClientTlsConfig.forCaFile(missingFile)))
                        .contains(missingFile.toString()));
        Path key = file("server.key");
        assertTrue(
                assertRequestFails(endpoint, Optional.of(ClientTlsConfig.forCaFile(key)))
                        .contains(key + " contains no PEM certificate"));
        ClientTlsConfig tlsWithCertificateAsKey =
                ClientTlsConfig.forMutualTls(
                        file("server.crt"), file("client.crt"), file("client.crt"));
        assertTrue(
                assertRequestFails(endpoint, Optional.of(tlsWithCertificateAsKey))
                        .contains("contains no PEM private key"));
    }
}
