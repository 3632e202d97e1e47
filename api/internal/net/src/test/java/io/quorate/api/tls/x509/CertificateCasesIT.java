package io.quorate.api.tls.x509;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.tls.ClientSslContexts;
import io.quorate.api.tls.TlsConfig;
import io.quorate.api.tls.TlsContexts;
import io.quorate.api.tls.TlsPolicy;
import io.quorate.api.tls.x509.CertificateCases.Case;
import io.quorate.api.tls.x509.TestCertificateBuilder.IssuedCertificate;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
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
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/**
 * Verifies that certificates are accepted and rejected as in Go, which etcd and its tools use. Each
 * case runs in a handshake with this module and in one with Go.
 */
@Timeout(300)
final class CertificateCasesIT {
    private static final List<Case> CASES = CertificateCases.all();

    @TempDir static Path directory;

    @BeforeAll
    static void writeCaseFiles() throws IOException {
        List<String> lines = new ArrayList<>();
        for (Case testCase : CASES) {
            Path path = Files.createDirectory(caseDirectory(testCase));
            Files.writeString(path.resolve("cert.pem"), toPem(testCase.presented()));
            Files.writeString(path.resolve("key.pem"), testCase.presented().getFirst().keyPem());
            Files.writeString(path.resolve("ca.pem"), toPem(testCase.trusted()));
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
            boolean matches = expected.isEmpty() ? result.equals("ok") : result.contains(expected);
            if (!matches) mismatches.add(CASES.get(i) + ": " + result);
        }
        assertEquals(List.of(), mismatches);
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
        TlsContexts server =
                new TlsContexts(tlsConfig(testCase, Optional.empty()), TlsPolicy.DEFAULT);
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
        TlsContexts server = new TlsContexts(config, TlsPolicy.DEFAULT);
        SSLContext client =
                ClientSslContexts.create(
                        Optional.empty(),
                        Optional.of(caseDirectory(testCase).resolve("cert.pem")),
                        Optional.of(caseDirectory(testCase).resolve("key.pem")),
                        true);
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
                                        .createSocket(plainSocket, host, port, true)) {
            SSLParameters parameters = tlsSocket.getSSLParameters();
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
            tlsSocket.setSSLParameters(parameters);
            tlsSocket.startHandshake();
            tlsSocket.getInputStream().read();
            return "";
        } catch (IOException e) {
            return String.valueOf(e.getMessage());
        }
    }

    private static String acceptAndHandshake(ServerSocket listener, TlsContexts serverContexts) {
        try (Socket plainSocket = listener.accept();
                SSLSocket tlsSocket =
                        (SSLSocket)
                                serverContexts
                                        .serverContext()
                                        .getSocketFactory()
                                        .createSocket(plainSocket, null, true)) {
            tlsSocket.setSSLParameters(serverContexts.serverParameters());
            tlsSocket.startHandshake();
            tlsSocket.getOutputStream().write(1);
            return "";
        } catch (IOException e) {
            return String.valueOf(e.getMessage());
        }
    }
}
