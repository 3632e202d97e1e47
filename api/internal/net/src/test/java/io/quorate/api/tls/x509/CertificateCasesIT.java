package io.quorate.api.tls.x509;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.tls.ClientSslContexts;
import io.quorate.api.tls.CryptoPluginExtension;
import io.quorate.api.tls.ServerNames;
import io.quorate.api.tls.TlsConfig;
import io.quorate.api.tls.TlsContexts;
import io.quorate.api.tls.TlsPolicy;
import io.quorate.api.tls.TlsProvider;
import io.quorate.api.tls.pem.Pem;
import io.quorate.api.tls.x509.CertificateCases.Case;
import io.quorate.api.tls.x509.TestCertificateBuilder.IssuedCertificate;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/**
 * Verifies that certificates are accepted and rejected as in Go, which etcd and its tools use. Each
 * case runs in a handshake with this module and in one with Go.
 */
@Timeout(300)
@ExtendWith(CryptoPluginExtension.class)
final class CertificateCasesIT {
    private static final List<Case> CASES = CertificateCases.all();

    /** Read before a plugin is installed, which may reject them. */
    private static final Map<Case, KeyManager> KEYS = new HashMap<>();

    @TempDir static Path directory;

    @BeforeAll
    static void writeCaseFiles() throws Exception {
        List<String> lines = new ArrayList<>();
        for (Case testCase : CASES) {
            Path path = Files.createDirectory(caseDirectory(testCase));
            Files.writeString(path.resolve("cert.pem"), toPem(testCase.presented()));
            Files.writeString(path.resolve("key.pem"), testCase.presented().getFirst().keyPem());
            Files.writeString(path.resolve("ca.pem"), toPem(testCase.trusted()));
            KEYS.put(
                    testCase,
                    CryptoPluginExtension.readKeys(
                            path.resolve("cert.pem"), path.resolve("key.pem")));
            lines.add(
                    path.getFileName() + " " + (testCase.host().isEmpty() ? "-" : testCase.host()));
        }
        Files.write(directory.resolve("cases.txt"), lines);
    }

    private static Path caseDirectory(Case testCase) {
        return directory.resolve(String.valueOf(CASES.indexOf(testCase)));
    }

    private static String toPem(List<IssuedCertificate> certificates) {
        return certificates.stream()
                .map(IssuedCertificate::certificatePem)
                .collect(Collectors.joining());
    }

    static List<Case> cases() {
        return CASES;
    }

    @ParameterizedTest
    @MethodSource("cases")
    @Tag("TL-02")
    @Tag("TL-04")
    void verdictMatchesGo(Case testCase) throws Exception {
        String result =
                testCase.host().isEmpty()
                        ? clientVerificationError(testCase)
                        : serverVerificationError(testCase);
        if (CryptoPluginExtension.PLUGIN.equals("fips")
                && testCase.expectedError().contains("larger than")) {
            // The module rejects this key when it parses it.
            assertTrue(result.contains("RSA modulus"), result);
            return;
        }
        boolean[] usage =
                Pem.certificates(caseDirectory(testCase).resolve("cert.pem"))
                        .getFirst()
                        .getKeyUsage();
        if (!CryptoPluginExtension.PLUGIN.equals("jdk") && usage != null && !usage[0]) {
            // The guides say that both plugins require digitalSignature.
            assertTrue(result.matches("(?is).*key.usage.*"), result);
            return;
        }
        assertTrue(
                testCase.expectedError().isEmpty()
                        ? result.isEmpty()
                        : result.contains(testCase.expectedError()),
                result);
    }

    /** Validates the expected results in {@link CertificateCases} against Go itself. */
    @Test
    @Tag("ci")
    void expectedVerdictsMatchGoImplementation() throws Exception {
        ProcessBuilder processBuilder =
                new ProcessBuilder(
                        "go",
                        "run",
                        Path.of("src/test/go/verify.go").toAbsolutePath().toString(),
                        directory.toString());
        processBuilder.environment().put("GOTOOLCHAIN", "local");
        Process process = processBuilder.redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), output);
        List<String> mismatches = new ArrayList<>();
        List<String> verdicts = output.lines().toList();
        assertEquals(CASES.size(), verdicts.size(), output);
        for (int i = 0; i < verdicts.size(); i++) {
            String result = verdicts.get(i).substring(verdicts.get(i).indexOf('\t') + 1);
            String expected = CASES.get(i).expectedError();
            boolean matches =
                    expected.isEmpty()
                            ? result.equals("ok " + commonNameInHex(CASES.get(i)))
                            : result.contains(expected);
            if (!matches) mismatches.add(CASES.get(i) + ": " + result);
        }
        assertEquals(List.of(), mismatches);
    }

    private static String commonNameInHex(Case testCase) throws Exception {
        String name =
                CommonName.of(Pem.certificate(testCase.presented().getFirst().der())).orElse("");
        return HexFormat.of().formatHex(name.getBytes(StandardCharsets.UTF_8));
    }

    private static SSLContext presenter(Case testCase) throws Exception {
        return CryptoPluginExtension.jdkContext(KEYS.get(testCase), new InsecureTrustManager());
    }

    private static TlsConfig tlsConfig(Case testCase, Optional<Path> trustedCa) {
        return new TlsConfig(
                Optional.of(caseDirectory(testCase).resolve("cert.pem")),
                Optional.of(caseDirectory(testCase).resolve("key.pem")),
                Optional.empty(),
                Optional.empty(),
                trustedCa,
                trustedCa.isPresent(),
                Optional.empty(),
                List.of(),
                List.of(),
                true,
                false);
    }

    /**
     * Returns the client's error for a server that presents the case's certificates, or an empty
     * string.
     */
    private static String serverVerificationError(Case testCase) throws Exception {
        SSLContext server = presenter(testCase);
        Optional<Path> trustedCa = Optional.of(caseDirectory(testCase).resolve("ca.pem"));
        SSLContext client =
                ClientSslContexts.create(trustedCa, Optional.empty(), Optional.empty(), false);
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            CompletableFuture<String> serverResult =
                    CompletableFuture.supplyAsync(() -> acceptAndHandshake(listener, server));
            String result = connect(listener.getLocalPort(), client, testCase.host());
            serverResult.join();
            return result;
        }
    }

    /**
     * Returns the server's error for a client that presents the case's certificates, or an empty
     * string.
     */
    private static String clientVerificationError(Case testCase) throws Exception {
        // The server's own certificate is irrelevant.
        TlsConfig config =
                tlsConfig(CASES.getFirst(), Optional.of(caseDirectory(testCase).resolve("ca.pem")));
        SSLContext server = new TlsContexts(config, TlsPolicy.DEFAULT).peerServerContext();
        SSLContext client = presenter(testCase);
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            CompletableFuture<String> serverResult =
                    CompletableFuture.supplyAsync(() -> acceptAndHandshake(listener, server));
            connect(listener.getLocalPort(), client, "localhost");
            return serverResult.join();
        }
    }

    private static String connect(int port, SSLContext context, String host) {
        try (Socket plainSocket = new Socket(InetAddress.getLoopbackAddress(), port);
                SSLSocket tlsSocket =
                        (SSLSocket)
                                context.getSocketFactory()
                                        .createSocket(
                                                plainSocket,
                                                ServerNames.peerHost(host),
                                                port,
                                                true)) {
            SSLParameters parameters = tlsSocket.getSSLParameters();
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
            tlsSocket.setSSLParameters(parameters);
            tlsSocket.startHandshake();
            tlsSocket.getInputStream().read();
            return "";
        } catch (IOException e) {
            return TlsProvider.describe(e);
        }
    }

    private static String acceptAndHandshake(ServerSocket listener, SSLContext server) {
        try (Socket plainSocket = listener.accept();
                SSLSocket tlsSocket =
                        (SSLSocket)
                                server.getSocketFactory().createSocket(plainSocket, null, true)) {

            tlsSocket.startHandshake();
            tlsSocket.getOutputStream().write(1);
            return "";
        } catch (IOException e) {
            return TlsProvider.describe(e);
        }
    }
}
