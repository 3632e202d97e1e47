package io.quorate.api.tls;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.tls.pem.Pem;
import io.quorate.api.tls.x509.HostNameMatcher;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayInputStream;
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
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/** Tests handshakes between members over real sockets, with CA-issued certificates. */
@Timeout(120)
final class TlsContextsTest {
    @TempDir static Path directory;

    private static TestCertificateAuthority authority;
    private static TlsConfig a;
    private static TlsConfig b;

    @BeforeAll
    static void issue() throws Exception {
        authority =
                new TestCertificateAuthority(Files.createDirectory(directory.resolve("trusted")));
        a = authority.issue("a", "a", "127.0.0.1", "localhost");
        b = authority.issue("b", "b", "127.0.0.1");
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
            CompletableFuture<String> accepted =
                    CompletableFuture.supplyAsync(() -> accept(listener, server));
            try (Socket plain = new Socket("127.0.0.1", listener.getLocalPort());
                    Socket tlsSocket =
                            client.clientSocketFactory()
                                    .createSocket(plain, "127.0.0.1", plain.getPort(), true)) {
                tlsSocket.getInputStream().read();
            } catch (IOException e) {
                // Includes both errors, because either side may have rejected the handshake.
                return join(accepted) + " / " + e.getMessage();
            }
            return join(accepted);
        }
    }

    private static String join(CompletableFuture<String> accepted) {
        try {
            return accepted.join();
        } catch (CompletionException e) {
            return e.getCause().getMessage();
        }
    }

    private static String accept(ServerSocket listener, TlsContexts tls) {
        try (Socket plain = listener.accept()) {
            SSLSocket tlsSocket =
                    (SSLSocket)
                            tls.server()
                                    .getSocketFactory()
                                    .createSocket(
                                            plain, new ByteArrayInputStream(new byte[0]), true);
            tlsSocket.setSSLParameters(tls.serverParameters());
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
            return String.valueOf(e.getMessage());
        }
    }

    private static TlsConfig with(
            TlsConfig files, Optional<Path> crl, List<String> names, List<String> hosts) {
        return new TlsConfig(
                files.certificate(),
                files.key(),
                files.clientCertificate(),
                files.clientKey(),
                files.trustedCa(),
                files.clientCertAuth(),
                crl,
                names,
                hosts,
                files.skipClientSanVerification(),
                files.selfSigned());
    }

    /**
     * Otherwise a client that connects and sends nothing would hold a thread and a socket forever.
     */
    @Test
    @Tag("TL-18")
    void slowHandshakeTimesOut() throws Exception {
        TlsContexts contexts = new TlsContexts(a, TlsPolicy.DEFAULT);
        CompletableFuture<String> outcome = new CompletableFuture<>();
        try (ServerSocketChannel listener = ServerSocketChannel.open()) {
            listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            try (SocketChannel silent = SocketChannel.open(listener.getLocalAddress());
                    SocketChannel accepted = listener.accept()) {
                Thread.ofVirtual()
                        .start(() -> {
                            SSLEngine engine =
                                    contexts.listenerContext("rejected", Duration.ofMillis(50))
                                            .createSSLEngine("127.0.0.1", 1);
                            engine.setHandshakeApplicationProtocolSelector((of, names) -> "");
                            try {
                                outcome.complete("read " + accepted.read(ByteBuffer.allocate(1)));
                            } catch (IOException e) {
                                outcome.complete(e.getClass().getSimpleName());
                            }
                        });
                assertEquals("ClosedByInterruptException", outcome.get(60, TimeUnit.SECONDS));
                assertEquals(-1, silent.read(ByteBuffer.allocate(1)));
            }
        }
    }

    @Test
    @Tag("TL-02")
    @Tag("TL-04")
    void membersWithSameCaAuthenticateEachOther() throws Exception {
        String result = handshake(a, b);
        assertTrue(result.startsWith("CN=b TLSv1.3 "), result);
    }

    @Test
    @Tag("TL-02")
    @Tag("TL-03")
    void certificateFromUntrustedCaIsRejected() throws Exception {
        TestCertificateAuthority otherCa =
                new TestCertificateAuthority(Files.createDirectory(directory.resolve("elsewhere")));
        TlsConfig untrusted = otherCa.issue("x", "b", "127.0.0.1");
        TlsConfig impostor =
                new TlsConfig(
                        untrusted.certificate(),
                        untrusted.key(),
                        Optional.empty(),
                        Optional.empty(),
                        a.trustedCa(),
                        false,
                        Optional.empty(),
                        List.of(),
                        List.of(),
                        false,
                        false);
        String result = handshake(a, impostor);
        assertTrue(result.contains("x509: certificate signed by unknown authority"), result);
        // A trusted CA file alone enables client authentication.
        assertTrue(new TlsContexts(impostor, TlsPolicy.DEFAULT).requiresClientAuth());
        result = handshake(untrusted, a);
        assertTrue(result.contains("x509: certificate signed by unknown authority"), result);
    }

    @Test
    @Tag("TL-05")
    void clientAddressMustMatchCertificate() throws Exception {
        TlsConfig otherAddress = authority.issue("e", "e", "10.9.8.7");
        String result = handshake(a, otherAddress);
        assertTrue(
                result.contains("x509: certificate is valid for 10.9.8.7, not 127.0.0.1"), result);
        TlsConfig named = authority.issue("n", "n", "*.elsewhere.example");
        result = handshake(a, named);
        assertTrue(
                result.contains(
                        "tls: \"127.0.0.1\" does not match any of DNSNames"
                                + " [\"*.elsewhere.example\"]"),
                result);
        TlsConfig lenient =
                new TlsConfig(
                        a.certificate(),
                        a.key(),
                        a.clientCertificate(),
                        a.clientKey(),
                        a.trustedCa(),
                        true,
                        Optional.empty(),
                        List.of(),
                        List.of(),
                        true,
                        false);
        assertTrue(handshake(lenient, named).startsWith("CN=n "));
        // A certificate without SANs matches any address, and a DNS name matches if it resolves to
        // the client.
        assertTrue(handshake(a, authority.issue("o", "o")).startsWith("CN=o "));
        assertTrue(handshake(a, authority.issue("l", "l", "localhost")).startsWith("CN=l "));
    }

    @Test
    @Tag("DN-06")
    @Tag("TL-19")
    void serverCertificateMayMatchDiscoveryDomain() throws Exception {
        TlsConfig domain = authority.issue("domain", "domain", "example.com");
        String error = verifiedServerName(domain, b);
        assertTrue(error.contains("because it doesn't contain any IP SANs"), error);
        assertEquals("CN=domain", verifiedServerName(domain, b.withServerName("example.com")));
        assertEquals("CN=a", verifiedServerName(a, b.withServerName("example.com")));
    }

    /**
     * Connects with host name verification, as peers do, and returns the server's name or the
     * error.
     */
    private static String verifiedServerName(TlsConfig server, TlsConfig client) throws Exception {
        TlsContexts serverContexts = new TlsContexts(server, TlsPolicy.DEFAULT);
        TlsContexts clientContexts = new TlsContexts(client, TlsPolicy.DEFAULT);
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            CompletableFuture.runAsync(() -> accept(listener, serverContexts));
            try (Socket plain = new Socket("127.0.0.1", listener.getLocalPort());
                    SSLSocket tlsSocket =
                            (SSLSocket)
                                    clientContexts
                                            .clientSocketFactory()
                                            .createSocket(
                                                    plain, "127.0.0.1", plain.getPort(), true)) {
                SSLParameters parameters = tlsSocket.getSSLParameters();
                parameters.setEndpointIdentificationAlgorithm("HTTPS");
                tlsSocket.setSSLParameters(parameters);
                tlsSocket.startHandshake();
                return tlsSocket.getSession().getPeerPrincipal().getName();
            } catch (IOException e) {
                return String.valueOf(e.getMessage());
            }
        }
    }

    @Test
    @Tag("TL-06")
    @Tag("TL-15")
    void onlyAllowedNamesAreAccepted() throws Exception {
        TlsConfig names = with(a, Optional.empty(), List.of("b", "c"), List.of());
        TlsConfig client = with(b, Optional.empty(), List.of("a"), List.of());
        assertTrue(handshake(names, client).startsWith("CN=b "));
        TlsConfig other = authority.issue("d", "d", "127.0.0.1");
        String result = handshake(names, other);
        assertTrue(result.contains("client certificate authentication failed"), result);
        TlsConfig hosts = with(a, Optional.empty(), List.of(), List.of("localhost"));
        result = handshake(hosts, b);
        assertTrue(result.contains("client certificate authentication failed"), result);
        assertTrue(handshake(hosts, a).startsWith("CN=a "));
        IllegalArgumentException both =
                assertThrows(
                        IllegalArgumentException.class,
                        () ->
                                new TlsContexts(
                                        with(a, Optional.empty(), List.of("x"), List.of("y", "z")),
                                        TlsPolicy.DEFAULT));
        assertEquals(
                "AllowedCNs and AllowedHostnames are mutually exclusive (cns=[\"x\"],"
                        + " hostnames=[\"y\" \"z\"])",
                both.getMessage());
    }

    @Test
    @Tag("TL-09")
    @Tag("TL-10")
    @Tag("FL-59")
    @Tag("FL-70")
    void revocationAppliesToNextConnection() throws Exception {
        Path list = authority.revoke();
        TlsContexts server =
                new TlsContexts(
                        with(a, Optional.of(list), List.of(), List.of()), TlsPolicy.DEFAULT);
        TlsContexts client = new TlsContexts(b, TlsPolicy.DEFAULT);
        assertTrue(handshake(server, client).startsWith("CN=b "));
        authority.revoke(b);
        String result = handshake(server, client);
        assertTrue(result.contains("transport: certificate serial "), result);
        assertTrue(result.contains(" revoked"), result);
        assertTrue(handshake(server, new TlsContexts(a, TlsPolicy.DEFAULT)).startsWith("CN=a "));
    }

    @Test
    @Tag("TL-09")
    void certificateFilesAreReloadedForEachHandshake() throws Exception {
        TlsConfig old = authority.issue("old", "old", "127.0.0.1");
        TlsConfig renewed = authority.issue("renewed", "renewed", "127.0.0.1");
        TlsContexts client = new TlsContexts(old, TlsPolicy.DEFAULT);
        TlsContexts server = new TlsContexts(a, TlsPolicy.DEFAULT);
        assertTrue(handshake(server, client).startsWith("CN=old "));
        Files.copy(
                renewed.certificate().get(),
                old.certificate().get(),
                StandardCopyOption.REPLACE_EXISTING);
        Files.copy(renewed.key().get(), old.key().get(), StandardCopyOption.REPLACE_EXISTING);
        assertTrue(handshake(server, client).startsWith("CN=renewed "));
        Files.delete(old.key().get());
        IOException missing = assertThrows(IOException.class, client::client);
        assertEquals(
                "open " + old.key().get() + ": no such file or directory", missing.getMessage());
    }

    /** Trusts both CAs while the certificates are being renewed, and then only the new one. */
    @Test
    @Tag("TL-09")
    void caIsRotatedWithoutRestart() throws Exception {
        TestCertificateAuthority next =
                new TestCertificateAuthority(Files.createDirectory(directory.resolve("next")));
        Path trusted = directory.resolve("trusted.pem");
        String old = Files.readString(authority.certificate());
        Files.writeString(trusted, old);
        TlsContexts server = new TlsContexts(trusting(a, trusted), TlsPolicy.DEFAULT);
        TlsContexts before = new TlsContexts(b, TlsPolicy.DEFAULT);
        TlsContexts after =
                new TlsContexts(
                        trusting(next.issue("b", "renewed", "127.0.0.1"), authority.certificate()),
                        TlsPolicy.DEFAULT);
        assertTrue(handshake(server, before).startsWith("CN=b "));
        String error = handshake(server, after);
        assertTrue(error.contains("unknown authority"), error);
        assertTrue(error.contains("the certificate is \"CN=renewed\""), error);
        Files.writeString(trusted, old + Files.readString(next.certificate()));
        assertTrue(handshake(server, before).startsWith("CN=b "));
        assertTrue(handshake(server, after).startsWith("CN=renewed "));
        Files.copy(next.certificate(), trusted, StandardCopyOption.REPLACE_EXISTING);
        assertTrue(handshake(server, before).contains("unknown authority"));
        // If the file cannot be read, the previous CAs remain in effect.
        Files.delete(trusted);
        assertTrue(handshake(server, before).contains("unknown authority"));
        assertTrue(handshake(server, after).startsWith("CN=renewed "));
    }

    private static TlsConfig trusting(TlsConfig files, Path authority) {
        return new TlsConfig(
                files.certificate(),
                files.key(),
                Optional.empty(),
                Optional.empty(),
                Optional.of(authority),
                true,
                Optional.empty(),
                List.of(),
                List.of(),
                false,
                false);
    }

    @Test
    @Tag("TL-11")
    @Tag("TL-12")
    @Tag("FL-72")
    @Tag("FL-75")
    void enforcesConfiguredVersionsAndCipherSuites() throws Exception {
        TlsPolicy old = new TlsPolicy("TLS1.2", "TLS1.2", List.of());
        TlsPolicy modern = new TlsPolicy("TLS1.3", "", List.of());
        assertTrue(handshake(a, old, b, TlsPolicy.DEFAULT).startsWith("CN=b TLSv1.2 "));
        String result = handshake(a, modern, b, old);
        assertTrue(result.contains("protocol"), result);
        assertNotEquals("", result);
        String suite = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384";
        TlsPolicy chosen = new TlsPolicy("", "TLS1.2", List.of(suite));
        assertEquals("CN=b TLSv1.2 " + suite, handshake(a, chosen, b, old));
        TlsPolicy both = new TlsPolicy("", "", List.of(suite));
        assertTrue(handshake(a, both, b, TlsPolicy.DEFAULT).startsWith("CN=b TLSv1.3 TLS_AES_"));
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
        TlsPolicy unknown = new TlsPolicy("", "", List.of("ECDHE-RSA-AES128"));
        assertEquals(
                "unexpected TLS cipher suite \"ECDHE-RSA-AES128\"",
                assertThrows(IllegalArgumentException.class, () -> new TlsContexts(a, unknown))
                        .getMessage());
        // A suite that Go defines but the JDK has removed is ignored.
        TlsPolicy withUnsupportedSuite =
                new TlsPolicy("", "TLS1.2", List.of("TLS_ECDHE_RSA_WITH_RC4_128_SHA", suite));
        SSLParameters parameters = new TlsContexts(a, withUnsupportedSuite).serverParameters();
        assertTrue(List.of(parameters.getCipherSuites()).contains(suite));
        assertEquals("CN=b TLSv1.2 " + suite, handshake(a, withUnsupportedSuite, b, old));
    }

    @Test
    @Tag("TL-13")
    @Tag("FL-65")
    void separateClientCertificateIsPresentedToServers() throws Exception {
        TlsConfig withClientCertificate =
                new TlsConfig(
                        a.certificate(),
                        a.key(),
                        b.certificate(),
                        b.key(),
                        a.trustedCa(),
                        true,
                        Optional.empty(),
                        List.of(),
                        List.of(),
                        false,
                        false);
        assertTrue(handshake(a, withClientCertificate).startsWith("CN=b "));
        TlsConfig withoutClientKey =
                new TlsConfig(
                        a.certificate(),
                        a.key(),
                        b.certificate(),
                        Optional.empty(),
                        a.trustedCa(),
                        true,
                        Optional.empty(),
                        List.of(),
                        List.of(),
                        false,
                        false);
        assertEquals(
                "ClientKeyFile and ClientCertFile must both be present or both absent: key: ,"
                        + " cert: "
                        + b.certificate().get()
                        + "]",
                assertThrows(
                                IllegalArgumentException.class,
                                () -> new TlsContexts(withoutClientKey, TlsPolicy.DEFAULT))
                        .getMessage());
    }

    @Test
    @Tag("TL-01")
    void mismatchedKeyFailsAtStartup() {
        TlsConfig mixed =
                new TlsConfig(
                        a.certificate(),
                        b.key(),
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
                "tls: private key does not match public key",
                assertThrows(
                                GeneralSecurityException.class,
                                () -> new TlsContexts(mixed, TlsPolicy.DEFAULT))
                        .getMessage());
    }

    @Test
    @Tag("TL-07")
    @Tag("TL-08")
    @Tag("FL-71")
    void selfSignedCertificateIsGeneratedOnceAndSkipsVerification() throws Exception {
        Path certificateDirectory = directory.resolve("fixtures/peer");
        SelfSignedCertificates.CertificateFiles pair =
                SelfSignedCertificates.loadOrGenerate(
                        certificateDirectory, List.of("127.0.0.1", "localhost", "::1"), 3);
        X509Certificate certificate = Pem.certificates(pair.certificate()).getFirst();
        assertEquals("O=etcd", certificate.getSubjectX500Principal().getName());
        assertEquals("SHA512withECDSA", certificate.getSigAlgName());
        assertEquals(
                List.of("127.0.0.1", "0:0:0:0:0:0:0:1"), HostNameMatcher.addresses(certificate));
        assertEquals(List.of("localhost"), HostNameMatcher.dnsNames(certificate));
        assertEquals(0, certificate.getBasicConstraints() & Integer.MIN_VALUE);
        assertEquals(List.of("1.3.6.1.5.5.7.3.1"), certificate.getExtendedKeyUsage());
        long days =
                (certificate.getNotAfter().getTime() - certificate.getNotBefore().getTime())
                        / 86_400_000;
        assertEquals(3 * 365, days);
        assertTrue(Files.readString(pair.key()).startsWith("-----BEGIN EC PRIVATE KEY-----\n"));
        assertEquals(
                "rw-------",
                PosixFilePermissions.toString(Files.getPosixFilePermissions(pair.key())));
        byte[] before = Files.readAllBytes(pair.certificate());
        assertEquals(
                pair,
                SelfSignedCertificates.loadOrGenerate(
                        certificateDirectory, List.of("elsewhere"), 1));
        assertArrayEquals(before, Files.readAllBytes(pair.certificate()));
        TlsConfig files = TlsConfig.of(pair);
        TlsConfig other =
                TlsConfig.of(
                        SelfSignedCertificates.loadOrGenerate(
                                directory.resolve("fixtures/other"), List.of("x"), 1));
        String result = handshake(files, other);
        assertTrue(result.startsWith("anonymous TLSv1.3"), result);
        assertThrows(
                IllegalArgumentException.class,
                () ->
                        SelfSignedCertificates.loadOrGenerate(
                                directory.resolve("none"), List.of(), 0));
    }
}
