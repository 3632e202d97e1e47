package io.quorate.api.tls;

import static io.quorate.api.tls.TlsConfigs.issue;
import static io.quorate.api.tls.TlsConfigs.withTrustedCa;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.tls.pem.Pem;
import io.quorate.api.tls.x509.HostNameMatcher;
import io.quorate.api.tls.x509.ReloadingCaFile;
import io.quorate.api.tls.x509.TestCertificateBuilder;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/** Tests handshakes between members over real sockets, with CA-issued certificates. */
@Timeout(120)
@ExtendWith(CryptoPluginExtension.class)
final class TlsContextsTest {
    @TempDir static Path directory;

    private static Certificates authority;
    private static TlsConfig memberA;
    private static TlsConfig memberB;

    @BeforeAll
    static void issueCertificates() throws Exception {
        authority = new Certificates(Files.createDirectory(directory.resolve("trusted")));
        memberA = issue(authority, "a", "a", "127.0.0.1", "localhost");
        memberB = issue(authority, "b", "b", "127.0.0.1");
    }

    /**
     * Performs a handshake and returns the server's result: the client's name and the protocol, or
     * the error.
     */
    private static String handshake(TlsConfig server, TlsConfig client) throws Exception {
        return handshake(server, TlsPolicy.DEFAULT, client, TlsPolicy.DEFAULT);
    }

    private static String handshake(
            TlsConfig server, TlsPolicy serverPolicy, TlsConfig client, TlsPolicy clientPolicy)
            throws Exception {
        return handshake(
                new TlsContexts(server, serverPolicy), new TlsContexts(client, clientPolicy));
    }

    private static String handshake(TlsContexts server, TlsContexts client) throws Exception {
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            CompletableFuture<String> serverResult =
                    CompletableFuture.supplyAsync(() -> acceptAndHandshake(listener, server));
            try (Socket plainSocket = new Socket("127.0.0.1", listener.getLocalPort());
                    Socket tlsSocket =
                            client.clientSocketFactory()
                                    .createSocket(
                                            plainSocket,
                                            "127.0.0.1",
                                            plainSocket.getPort(),
                                            true)) {
                tlsSocket.getInputStream().read();
            } catch (IOException e) {
                // Includes both errors, because either side may have rejected the handshake.
                return awaitServerResult(serverResult) + " / " + TlsProvider.describe(e);
            }
            return awaitServerResult(serverResult);
        }
    }

    private static String awaitServerResult(CompletableFuture<String> serverResult) {
        try {
            return serverResult.join();
        } catch (CompletionException e) {
            return e.getCause().getMessage();
        }
    }

    private static String acceptAndHandshake(ServerSocket listener, TlsContexts serverContexts) {
        try (Socket plainSocket = listener.accept()) {
            SSLSocket tlsSocket =
                    (SSLSocket)
                            serverContexts
                                    .peerServerContext()
                                    .getSocketFactory()
                                    .createSocket(plainSocket, null, true);
            tlsSocket.setSSLParameters(serverContexts.serverParameters());
            tlsSocket.startHandshake();
            tlsSocket.getOutputStream().write(1);
            String clientName =
                    tlsSocket.getNeedClientAuth()
                            ? tlsSocket.getSession().getPeerPrincipal().getName()
                            : "anonymous";
            return clientName
                    + " "
                    + tlsSocket.getSession().getProtocol()
                    + " "
                    + tlsSocket.getSession().getCipherSuite();
        } catch (IOException e) {
            return TlsProvider.describe(e);
        }
    }

    static TlsConfig withRestrictions(
            TlsConfig config, Optional<Path> crl, List<String> names, List<String> hosts) {
        return new TlsConfig(
                config.certificate(),
                config.key(),
                config.clientCertificate(),
                config.clientKey(),
                config.trustedCa(),
                config.clientCertAuth(),
                crl,
                names,
                hosts,
                config.skipClientSanVerification(),
                config.selfSigned());
    }

    /**
     * Without a timeout, a client that connects and sends nothing would hold a thread and a socket
     * forever.
     */
    @Test
    @Tag("TL-18")
    void slowHandshakeTimesOut() throws Exception {
        TlsContexts contexts = new TlsContexts(memberA, TlsPolicy.DEFAULT);
        CompletableFuture<String> outcome = new CompletableFuture<>();
        try (ServerSocketChannel listener = ServerSocketChannel.open()) {
            listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            try (SocketChannel silentClient = SocketChannel.open(listener.getLocalAddress());
                    SocketChannel acceptedChannel = listener.accept()) {
                Thread.ofVirtual()
                        .start(() -> {
                            SSLEngine engine =
                                    contexts.listenerContext("rejected", Duration.ofMillis(50))
                                            .createSSLEngine("127.0.0.1", 1);
                            engine.setHandshakeApplicationProtocolSelector(
                                    (sslEngine, names) -> "");
                            try {
                                outcome.complete(
                                        "read " + acceptedChannel.read(ByteBuffer.allocate(1)));
                            } catch (IOException e) {
                                outcome.complete(e.getClass().getSimpleName());
                            }
                        });
                assertEquals("ClosedByInterruptException", outcome.get(60, TimeUnit.SECONDS));
                assertEquals(-1, silentClient.read(ByteBuffer.allocate(1)));
            }
        }
    }

    @Test
    @Tag("TL-02")
    @Tag("TL-04")
    void membersWithSameCaAuthenticateEachOther() throws Exception {
        String result = handshake(memberA, memberB);
        assertTrue(result.startsWith("CN=b TLSv1.3 "), result);
    }

    /** On a JDK with JEP 527, such as 25.0.5, they include the hybrid X25519MLKEM768. */
    @Test
    @DisabledIfSystemProperty(named = "crypto.plugin", matches = ".+")
    void everyKeyExchangeGroupOfTheJdkIsOfferedAndAccepted() throws Exception {
        String[] groups = SSLContext.getDefault().getDefaultSSLParameters().getNamedGroups();
        TlsContexts contexts = new TlsContexts(memberA, TlsPolicy.DEFAULT);
        for (String group : groups) {
            // The JDK's client sends no list of groups if it has only finite field groups.
            if (group.startsWith("ffdhe")) continue;
            try (var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                    var plain = new Socket("127.0.0.1", listener.getLocalPort());
                    var client =
                            (SSLSocket)
                                    contexts.clientSocketFactory()
                                            .createSocket(
                                                    plain, "127.0.0.1", plain.getPort(), true)) {
                var accepted =
                        CompletableFuture.supplyAsync(() -> acceptAndHandshake(listener, contexts));
                SSLParameters parameters = client.getSSLParameters();
                assertArrayEquals(groups, parameters.getNamedGroups());
                parameters.setNamedGroups(new String[] {group});
                client.setSSLParameters(parameters);
                assertEquals(1, client.getInputStream().read(), group);
                assertTrue(accepted.join().startsWith("CN=a TLSv1.3 "), group);
            }
        }
    }

    @Test
    @Tag("TL-02")
    @Tag("TL-03")
    void certificateFromUntrustedCaIsRejected() throws Exception {
        var otherCa = new Certificates(Files.createDirectory(directory.resolve("elsewhere")));
        TlsConfig untrustedConfig = issue(otherCa, "x", "b", "127.0.0.1");
        TlsConfig untrustedClientConfig =
                new TlsConfig(
                        untrustedConfig.certificate(),
                        untrustedConfig.key(),
                        Optional.empty(),
                        Optional.empty(),
                        memberA.trustedCa(),
                        false,
                        Optional.empty(),
                        List.of(),
                        List.of(),
                        false,
                        false);
        String result = handshake(memberA, untrustedClientConfig);
        assertTrue(result.contains("x509: certificate signed by unknown authority"), result);
        // A trusted CA file alone enables client authentication.
        assertTrue(new TlsContexts(untrustedClientConfig, TlsPolicy.DEFAULT).requiresClientAuth());
        result = handshake(untrustedConfig, memberA);
        assertTrue(result.contains("x509: certificate signed by unknown authority"), result);
    }

    @Test
    @Tag("TL-05")
    void clientAddressMustMatchCertificate() throws Exception {
        TlsConfig otherAddressConfig = issue(authority, "e", "e", "10.9.8.7");
        String result = handshake(memberA, otherAddressConfig);
        assertTrue(
                result.contains("x509: certificate is valid for 10.9.8.7, not 127.0.0.1"), result);
        TlsConfig wildcardConfig = issue(authority, "n", "n", "*.elsewhere.example");
        result = handshake(memberA, wildcardConfig);
        assertTrue(
                result.contains(
                        "tls: \"127.0.0.1\" does not match any of DNSNames"
                                + " [\"*.elsewhere.example\"]"),
                result);
        TlsConfig skipSanConfig =
                new TlsConfig(
                        memberA.certificate(),
                        memberA.key(),
                        memberA.clientCertificate(),
                        memberA.clientKey(),
                        memberA.trustedCa(),
                        true,
                        Optional.empty(),
                        List.of(),
                        List.of(),
                        true,
                        false);
        assertTrue(handshake(skipSanConfig, wildcardConfig).startsWith("CN=n "));
        // A certificate without SANs matches any address, and a DNS name matches if it resolves to
        // the client.
        assertTrue(handshake(memberA, issue(authority, "o", "o")).startsWith("CN=o "));
        assertTrue(handshake(memberA, issue(authority, "l", "l", "localhost")).startsWith("CN=l "));
    }

    @Test
    @Tag("DN-06")
    @Tag("TL-19")
    void serverCertificateMayMatchDiscoveryDomain() throws Exception {
        TlsConfig domainConfig = issue(authority, "domain", "domain", "example.com");
        String error = verifiedServerName(domainConfig, memberB);
        assertTrue(error.contains("because it doesn't contain any IP SANs"), error);
        assertEquals(
                "CN=domain",
                verifiedServerName(domainConfig, memberB.withServerName("example.com")));
        String result = verifiedServerName(memberA, memberB.withServerName("example.com"));
        if (CryptoPluginExtension.PLUGIN.equals("conscrypt")) {
            // The domain replaces the host, as in etcd.
            assertTrue(result.contains("not example.com"), result);
        } else {
            assertEquals("CN=a", result);
        }
    }

    /**
     * Connects with host name verification, as peers do, and returns the server's name or the
     * error.
     */
    private static String verifiedServerName(TlsConfig server, TlsConfig client) throws Exception {
        TlsContexts serverContexts = new TlsContexts(server, TlsPolicy.DEFAULT);
        TlsContexts clientContexts = new TlsContexts(client, TlsPolicy.DEFAULT);
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            CompletableFuture.runAsync(() -> acceptAndHandshake(listener, serverContexts));
            try (Socket plainSocket = new Socket("127.0.0.1", listener.getLocalPort());
                    SSLSocket tlsSocket =
                            (SSLSocket)
                                    clientContexts
                                            .clientSocketFactory()
                                            .createSocket(
                                                    plainSocket,
                                                    "127.0.0.1",
                                                    plainSocket.getPort(),
                                                    true)) {
                SSLParameters parameters = tlsSocket.getSSLParameters();
                parameters.setEndpointIdentificationAlgorithm("HTTPS");
                tlsSocket.setSSLParameters(parameters);
                tlsSocket.startHandshake();
                return tlsSocket.getSession().getPeerPrincipal().getName();
            } catch (IOException e) {
                return TlsProvider.describe(e);
            }
        }
    }

    @Test
    @Tag("TL-06")
    @Tag("TL-15")
    void onlyAllowedNamesAreAccepted() throws Exception {
        TlsConfig allowedNamesConfig =
                withRestrictions(memberA, Optional.empty(), List.of("b", "c"), List.of());
        TlsConfig client = withRestrictions(memberB, Optional.empty(), List.of("a"), List.of());
        assertTrue(handshake(allowedNamesConfig, client).startsWith("CN=b "));
        TlsConfig otherConfig = issue(authority, "d", "d", "127.0.0.1");
        String result = handshake(allowedNamesConfig, otherConfig);
        assertTrue(result.contains("client certificate authentication failed"), result);
        TlsConfig allowedHostsConfig =
                withRestrictions(memberA, Optional.empty(), List.of(), List.of("localhost"));
        result = handshake(allowedHostsConfig, memberB);
        assertTrue(result.contains("client certificate authentication failed"), result);
        assertTrue(handshake(allowedHostsConfig, memberA).startsWith("CN=a "));
        IllegalArgumentException error =
                assertThrows(
                        IllegalArgumentException.class,
                        () ->
                                new TlsContexts(
                                        withRestrictions(
                                                memberA,
                                                Optional.empty(),
                                                List.of("x"),
                                                List.of("y", "z")),
                                        TlsPolicy.DEFAULT));
        assertEquals(
                "AllowedCNs and AllowedHostnames are mutually exclusive (cns=[\"x\"],"
                        + " hostnames=[\"y\" \"z\"])",
                error.getMessage());
    }

    @Test
    @Tag("TL-09")
    @Tag("TL-10")
    @Tag("FL-59")
    @Tag("FL-70")
    @Tag("T30")
    void revocationAppliesToNextConnection() throws Exception {
        Path crlFile = Path.of(authority.revoke());
        TlsContexts server =
                new TlsContexts(
                        withRestrictions(memberA, Optional.of(crlFile), List.of(), List.of()),
                        TlsPolicy.DEFAULT);
        TlsContexts client = new TlsContexts(memberB, TlsPolicy.DEFAULT);
        assertTrue(handshake(server, client).startsWith("CN=b "));
        Files.copy(Path.of(authority.revoke("b")), crlFile, StandardCopyOption.REPLACE_EXISTING);
        String result = handshake(server, client);
        assertTrue(result.contains("transport: certificate serial "), result);
        assertTrue(result.contains(" revoked"), result);
        assertTrue(
                handshake(server, new TlsContexts(memberA, TlsPolicy.DEFAULT)).startsWith("CN=a "));
    }

    @Test
    @Tag("TL-09")
    void certificateFilesAreReloadedForEachHandshake() throws Exception {
        TlsConfig oldConfig = issue(authority, "old", "old", "127.0.0.1");
        TlsConfig renewedConfig = issue(authority, "renewed", "renewed", "127.0.0.1");
        TlsContexts client = new TlsContexts(oldConfig, TlsPolicy.DEFAULT);
        TlsContexts server = new TlsContexts(memberA, TlsPolicy.DEFAULT);
        assertTrue(handshake(server, client).startsWith("CN=old "));
        Files.copy(
                renewedConfig.certificate().get(),
                oldConfig.certificate().get(),
                StandardCopyOption.REPLACE_EXISTING);
        Files.copy(
                renewedConfig.key().get(),
                oldConfig.key().get(),
                StandardCopyOption.REPLACE_EXISTING);
        assertTrue(handshake(server, client).startsWith("CN=renewed "));
        Files.delete(oldConfig.key().get());
        IOException error = assertThrows(IOException.class, client::clientContext);
        assertEquals(
                "open " + oldConfig.key().get() + ": no such file or directory",
                error.getMessage());
    }

    @Test
    void keyPairIsParsedAgainOnlyWhenEitherFileChanges() throws Exception {
        TlsConfig config = issue(authority, "cached", "cached", "127.0.0.1");
        List<Path> files = List.of(config.certificate().get(), config.key().get());
        List<Path> otherFiles = List.of(memberA.certificate().get(), memberA.key().get());
        var keyPair = new ReloadingKeyPair(files.get(0), files.get(1), Optional.empty());
        var keyManager = keyPair.currentKeyManager();
        for (int i = 0; i < files.size(); i++) {
            byte[] content = Files.readAllBytes(files.get(i));
            Files.write(files.get(i), Files.readAllBytes(otherFiles.get(i)));
            assertThrows(GeneralSecurityException.class, keyPair::currentKeyManager);
            Files.write(files.get(i), content);
            assertSame(keyManager, keyPair.currentKeyManager());
        }
    }

    /** Each load creates an exception, so one root cause means one load. */
    @Test
    void failedLoadIsRepeatedOnlyAfterADelayOrAChange() throws Exception {
        TlsConfig config = issue(authority, "failing", "failing", "127.0.0.1");
        Path key = config.key().get();
        byte[] correctKey = Files.readAllBytes(key);
        var nanos = new AtomicLong();
        var keyPair =
                new ReloadingKeyPair(config.certificate().get(), key, Optional.empty(), nanos::get);
        Files.write(key, Files.readAllBytes(memberA.key().get()));

        Set<Throwable> causes = rootCausesOfConcurrentLoads(keyPair);
        assertEquals(1, causes.size());
        nanos.addAndGet(ReloadingKeyPair.RETRY_DELAY.toNanos() - 1);
        assertEquals(causes, rootCausesOfConcurrentLoads(keyPair));
        nanos.incrementAndGet();
        causes.addAll(rootCausesOfConcurrentLoads(keyPair));
        assertEquals(2, causes.size());

        Files.write(key, correctKey);
        assertDoesNotThrow(keyPair::currentKeyManager);
    }

    private static Set<Throwable> rootCausesOfConcurrentLoads(ReloadingKeyPair keyPair)
            throws InterruptedException {
        Set<Throwable> causes = new HashSet<>();
        try (var threads = Executors.newFixedThreadPool(8)) {
            Callable<Object> load = keyPair::currentKeyManager;
            for (Future<?> result : threads.invokeAll(Collections.nCopies(32, load))) {
                Throwable cause = result.exceptionNow();
                while (cause.getCause() != null) cause = cause.getCause();
                causes.add(cause);
            }
        }
        return causes;
    }

    @Test
    void tokenUriNamesTheModuleThatItNeeds() {
        var error =
                assertThrows(
                        GeneralSecurityException.class,
                        () ->
                                ClientSslContexts.checkKeyPair(
                                        memberA.certificate().get(), Path.of("pkcs11:token=a")));
        assertTrue(error.getMessage().contains("quorate-engine-pkcs11"), error::getMessage);
    }

    @Test
    @DisabledIfSystemProperty(
            named = "crypto.plugin",
            matches = "fips",
            disabledReason = "like Go, the module accepts such a CA")
    void caWithoutSubjectIsReportedWithItsFileAndPosition() throws Exception {
        Path file = directory.resolve("nameless.pem");
        String nameless =
                new TestCertificateBuilder("nameless").subject().ca(1).selfSign().certificatePem();
        Files.writeString(file, Files.readString(authority.caFile()) + nameless);
        var error =
                assertThrows(
                        GeneralSecurityException.class,
                        () -> new TlsContexts(withTrustedCa(memberA, file), TlsPolicy.DEFAULT));
        assertTrue(error.getMessage().contains("certificate 2 of " + file), error::getMessage);
        assertTrue(error.getMessage().contains("with a subject"), error::getMessage);
    }

    @Test
    void cipherWarmupNeverReusesNonce() {
        assertDoesNotThrow(CipherWarmup::run);
    }

    /** Trusts both CAs while the certificates are being renewed, and then only the new one. */
    @Test
    @Tag("TL-09")
    void caIsRotatedWithoutRestart() throws Exception {
        var newCa = new Certificates(Files.createDirectory(directory.resolve("next")));
        Path trustedCaFile = directory.resolve("trusted.pem");
        String oldCaPem = Files.readString(authority.caFile());
        Files.writeString(trustedCaFile, oldCaPem);
        TlsContexts server =
                new TlsContexts(withTrustedCa(memberA, trustedCaFile), TlsPolicy.DEFAULT);
        TlsContexts oldCaClient = new TlsContexts(memberB, TlsPolicy.DEFAULT);
        TlsContexts newCaClient =
                new TlsContexts(
                        withTrustedCa(
                                issue(newCa, "b", "renewed", "127.0.0.1"), authority.caFile()),
                        TlsPolicy.DEFAULT);
        assertTrue(handshake(server, oldCaClient).startsWith("CN=b "));
        String error = handshake(server, newCaClient);
        assertTrue(error.contains("unknown authority"), error);
        assertTrue(error.contains("the certificate is \"CN=renewed\""), error);
        Files.writeString(trustedCaFile, oldCaPem + Files.readString(newCa.caFile()));
        assertTrue(handshake(server, oldCaClient).startsWith("CN=b "));
        assertTrue(handshake(server, newCaClient).startsWith("CN=renewed "));
        Files.copy(newCa.caFile(), trustedCaFile, StandardCopyOption.REPLACE_EXISTING);
        assertTrue(handshake(server, oldCaClient).contains("unknown authority"));
        // If the file cannot be read, the previous CAs remain in effect.
        Files.delete(trustedCaFile);
        assertTrue(handshake(server, oldCaClient).contains("unknown authority"));
        assertTrue(handshake(server, newCaClient).startsWith("CN=renewed "));
    }

    @Test
    @Tag("TL-11")
    @Tag("TL-12")
    @Tag("FL-72")
    @Tag("FL-75")
    void enforcesConfiguredVersionsAndCipherSuites() throws Exception {
        TlsPolicy tls12Policy = new TlsPolicy("TLS1.2", "TLS1.2", List.of());
        TlsPolicy tls13Policy = new TlsPolicy("TLS1.3", "", List.of());
        assertTrue(
                handshake(memberA, tls12Policy, memberB, TlsPolicy.DEFAULT)
                        .startsWith("CN=b TLSv1.2 "));
        String result = handshake(memberA, tls13Policy, memberB, tls12Policy);
        assertTrue(result.contains("protocol"), result);
        assertNotEquals("", result);
        String suite = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384";
        TlsPolicy singleSuitePolicy = new TlsPolicy("", "TLS1.2", List.of(suite));
        assertEquals(
                "CN=b TLSv1.2 " + suite,
                handshake(memberA, singleSuitePolicy, memberB, tls12Policy));
        TlsPolicy anyVersionPolicy = new TlsPolicy("", "", List.of(suite));
        assertTrue(
                handshake(memberA, anyVersionPolicy, memberB, TlsPolicy.DEFAULT)
                        .startsWith("CN=b TLSv1.3 TLS_AES_"));
        assertEquals(
                "cipher suites cannot be configured when only TLS1.3 is enabled",
                assertThrows(
                                IllegalArgumentException.class,
                                () -> new TlsPolicy("TLS1.3", "", List.of(suite)))
                        .getMessage());
        assertEquals(
                "min version (TLS1.3) is greater than max version (TLS1.2)",
                assertThrows(
                                IllegalArgumentException.class,
                                () -> new TlsPolicy("TLS1.3", "TLS1.2", List.of()))
                        .getMessage());
        TlsPolicy unknownSuitePolicy = new TlsPolicy("", "", List.of("ECDHE-RSA-AES128"));
        assertEquals(
                "unexpected TLS cipher suite \"ECDHE-RSA-AES128\"",
                assertThrows(
                                IllegalArgumentException.class,
                                () -> new TlsContexts(memberA, unknownSuitePolicy))
                        .getMessage());
        // A suite that Go defines but the JDK has removed is ignored.
        TlsPolicy unsupportedSuitePolicy =
                new TlsPolicy("", "TLS1.2", List.of("TLS_ECDHE_RSA_WITH_RC4_128_SHA", suite));
        SSLParameters parameters =
                new TlsContexts(memberA, unsupportedSuitePolicy).serverParameters();
        assertTrue(List.of(parameters.getCipherSuites()).contains(suite));
        assertEquals(
                "CN=b TLSv1.2 " + suite,
                handshake(memberA, unsupportedSuitePolicy, memberB, tls12Policy));
    }

    @Test
    @Tag("TL-13")
    @Tag("FL-65")
    void separateClientCertificateIsPresentedToServers() throws Exception {
        TlsConfig clientCertificateConfig =
                new TlsConfig(
                        memberA.certificate(),
                        memberA.key(),
                        memberB.certificate(),
                        memberB.key(),
                        memberA.trustedCa(),
                        true,
                        Optional.empty(),
                        List.of(),
                        List.of(),
                        false,
                        false);
        assertTrue(handshake(memberA, clientCertificateConfig).startsWith("CN=b "));
        TlsConfig missingClientKeyConfig =
                new TlsConfig(
                        memberA.certificate(),
                        memberA.key(),
                        memberB.certificate(),
                        Optional.empty(),
                        memberA.trustedCa(),
                        true,
                        Optional.empty(),
                        List.of(),
                        List.of(),
                        false,
                        false);
        assertEquals(
                "ClientKeyFile and ClientCertFile must both be present or both absent: key: ,"
                        + " cert: "
                        + memberB.certificate().get()
                        + "]",
                assertThrows(
                                IllegalArgumentException.class,
                                () -> new TlsContexts(missingClientKeyConfig, TlsPolicy.DEFAULT))
                        .getMessage());
    }

    @Test
    void mismatchedKeyFailsAtStartup() {
        TlsConfig mismatchedConfig =
                new TlsConfig(
                        memberA.certificate(),
                        memberB.key(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        false,
                        Optional.empty(),
                        List.of(),
                        List.of(),
                        false,
                        false);
        assertEquals(
                "tls: private key does not match public key: %s is not the key of %s"
                        .formatted(
                                memberB.key().orElseThrow(), memberA.certificate().orElseThrow()),
                assertThrows(
                                GeneralSecurityException.class,
                                () -> new TlsContexts(mismatchedConfig, TlsPolicy.DEFAULT))
                        .getMessage());
    }

    @Test
    @Tag("TL-07")
    @Tag("TL-08")
    @Tag("FL-71")
    @DisabledIfSystemProperty(
            named = "crypto.plugin",
            matches = "conscrypt",
            disabledReason = "it rejects P-521")
    void selfSignedCertificateIsGeneratedOnceAndSkipsVerification() throws Exception {
        Path certificateDirectory = directory.resolve("fixtures/peer");
        SelfSignedCertificates.CertificateFiles certificateFiles =
                SelfSignedCertificates.loadOrGenerate(
                        certificateDirectory, List.of("127.0.0.1", "localhost", "::1"), 3);
        X509Certificate certificate = Pem.certificates(certificateFiles.certificate()).getFirst();
        assertEquals("O=etcd", certificate.getSubjectX500Principal().getName());
        assertEquals("1.2.840.10045.4.3.4", certificate.getSigAlgOID(), "ecdsa-with-SHA512");
        assertEquals(
                List.of("127.0.0.1", "0:0:0:0:0:0:0:1"), HostNameMatcher.ipAddresses(certificate));
        assertEquals(List.of("localhost"), HostNameMatcher.dnsNames(certificate));
        assertEquals(0, certificate.getBasicConstraints() & Integer.MIN_VALUE);
        assertEquals(List.of("1.3.6.1.5.5.7.3.1"), certificate.getExtendedKeyUsage());
        long days =
                (certificate.getNotAfter().getTime() - certificate.getNotBefore().getTime())
                        / 86_400_000;
        assertEquals(3 * 365, days);
        assertTrue(
                Files.readString(certificateFiles.key())
                        .startsWith("-----BEGIN EC PRIVATE KEY-----\n"));
        assertEquals(
                "rw-------",
                PosixFilePermissions.toString(
                        Files.getPosixFilePermissions(certificateFiles.key())));
        byte[] originalCertificateBytes = Files.readAllBytes(certificateFiles.certificate());
        assertEquals(
                certificateFiles,
                SelfSignedCertificates.loadOrGenerate(
                        certificateDirectory, List.of("elsewhere"), 1));
        assertArrayEquals(
                originalCertificateBytes, Files.readAllBytes(certificateFiles.certificate()));
        TlsConfig config = TlsConfig.forSelfSigned(certificateFiles);
        TlsConfig otherConfig =
                TlsConfig.forSelfSigned(
                        SelfSignedCertificates.loadOrGenerate(
                                directory.resolve("fixtures/other"), List.of("x"), 1));
        String result = handshake(config, otherConfig);
        assertTrue(result.startsWith("anonymous TLSv1.3"), result);
        assertThrows(
                IllegalArgumentException.class,
                () ->
                        SelfSignedCertificates.loadOrGenerate(
                                directory.resolve("none"), List.of(), 0));
    }

    @Test
    void unchangedCaFileIsReadWithoutItsLock(@TempDir Path caDirectory) throws Exception {
        var caFile = new ReloadingCaFile(new Certificates(caDirectory).caFile());
        synchronized (caFile) {
            var concurrentRead = CompletableFuture.supplyAsync(caFile::currentTrustManager);
            assertSame(caFile.currentTrustManager(), concurrentRead.get(1, TimeUnit.MINUTES));
        }
    }
}
