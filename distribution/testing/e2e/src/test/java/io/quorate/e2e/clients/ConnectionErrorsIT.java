package io.quorate.e2e.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.connection.ClientTlsConfig;
import io.quorate.api.client.connection.ConnectionException;
import io.quorate.api.client.connection.ConnectionException.Reason;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Tests that the Java client and etcdctl report the cause of a failed connection, whether the
 * server is etcd or Quorate.
 */
@Tag("ci")
final class ConnectionErrorsIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @RegisterExtension static final Members CLASS_MEMBERS = Members.perClass();
    @RegisterExtension final Members members = Members.perTest();

    private static Certificates certificates;

    @BeforeAll
    static void issueCertificates() throws Exception {
        certificates = new Certificates(CLASS_MEMBERS.newDirectory("keys"));
        certificates.issue("good");
        certificates.issueExpired("expired");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void eachFailureIsReportedWithItsReason(boolean useQuorate) throws Exception {
        Path directory = members.newDirectory("served");
        installServerCertificate("good", directory);
        Member member = members.create("a", useQuorate ? Binaries.quorate() : Binaries.etcd37());
        String port = ":" + member.clientPort();
        String httpsUrl = "https://127.0.0.1" + port;
        String plaintextAddress = "127.0.0.1:" + Member.freePort();
        member.addFlags(
                        "--listen-client-urls",
                        httpsUrl + ",https://127.0.0.2" + port + ",http://" + plaintextAddress)
                .addFlags("--cert-file", directory.resolve("cert").toString())
                .addFlags("--key-file", directory.resolve("key").toString())
                .addFlags("--client-cert-auth", "--trusted-ca-file", certificates.ca())
                .start();
        ClientTlsConfig validTls = mutualTls("good", "good");
        try (Client client = connect(httpsUrl, validTls)) {
            client.kv().put("k", "v");
        }

        assertFails(
                Reason.UNREACHABLE, "refused", "https://127.0.0.1:" + Member.freePort(), validTls);
        assertFails(
                Reason.INVALID_TLS_FILES, "does not match", httpsUrl, mutualTls("good", "expired"));
        ClientTlsConfig wrongCa =
                ClientTlsConfig.forCaFile(Path.of(certificates.certificate("expired")));
        assertFails(Reason.UNKNOWN_AUTHORITY, "signed by unknown authority", httpsUrl, wrongCa);
        assertFails(
                Reason.HOST_NAME_MISMATCH, "not 127.0.0.2", "https://127.0.0.2" + port, validTls);
        // Repeated, because the server's TLS alert races with the client's next write.
        for (int i = 0; i < 10; i++) {
            assertFails(
                    Reason.CLIENT_CERTIFICATE_MISSING,
                    "",
                    httpsUrl,
                    ClientTlsConfig.forCaFile(Path.of(certificates.ca())));
            assertFails(
                    Reason.CLIENT_CERTIFICATE_REJECTED,
                    "",
                    httpsUrl,
                    mutualTls("expired", "expired"));
        }
        assertFails(Reason.SERVER_WITHOUT_TLS, "", "https://" + plaintextAddress, validTls);
        assertFails(Reason.CLIENT_WITHOUT_TLS, "", "http://127.0.0.1" + port, null);
        if (useQuorate) assertEtcdctlPrintsCause(httpsUrl);
        installServerCertificate("expired", directory);
        // Without SNI, etcd keeps presenting the certificate that it started with.
        assertFails(
                Reason.CERTIFICATE_EXPIRED, "has expired", "https://localhost" + port, validTls);
    }

    @ParameterizedTest
    @ValueSource(strings = {"get k", "watch k", "endpoint health"})
    void etcdctlRejectsAMismatchedKeyBeforeConnecting(String arguments) {
        Map<String, String> environment =
                Map.of(
                        "ETCDCTL_ENDPOINTS", "https://127.0.0.1:" + Member.freePort(),
                        "ETCDCTL_CERT", certificates.certificate("good"),
                        "ETCDCTL_KEY", certificates.key("expired"));
        for (Path etcdctl : List.of(Binaries.etcdctl37(), Binaries.quorateEtcdctl())) {
            List<String> command = new ArrayList<>(List.of(arguments.split(" ")));
            command.addFirst(etcdctl.toString());

            Exec.Result result = Exec.run(command, environment, "");

            assertEquals(128, result.exitCode(), etcdctl + ": " + result.stderr());
            assertTrue(
                    result.stderr().contains("Error: tls: private key does not match public key"),
                    result::stderr);
        }
    }

    private static void assertEtcdctlPrintsCause(String endpoint) {
        String etcdctl = Binaries.quorateEtcdctl().toString();
        List<String> command =
                List.of(
                        etcdctl,
                        "--endpoints",
                        endpoint,
                        "--dial-timeout=60s",
                        "--command-timeout=8s",
                        "get",
                        "k");
        Exec.Result result = Exec.run(command, Map.of(), "");
        List<String> lines = result.stderr().lines().toList();

        assertEquals(1, result.exitCode(), result::stderr);
        assertEquals(3, lines.size(), result::stderr);
        assertTrue(
                lines.getFirst().matches("etcdctl: connection to .*unknown authority.*--cacert.*"),
                result::stderr);
        assertTrue(
                lines.get(1).matches("\\{.*DeadlineExceeded.*unknown authority.*"), result::stderr);
        assertEquals("Error: context deadline exceeded", lines.getLast());
    }

    private static void installServerCertificate(String name, Path directory) throws Exception {
        var replaceExisting = StandardCopyOption.REPLACE_EXISTING;
        Files.copy(
                Path.of(certificates.certificate(name)),
                directory.resolve("cert"),
                replaceExisting);
        Files.copy(Path.of(certificates.key(name)), directory.resolve("key"), replaceExisting);
    }

    private static ClientTlsConfig mutualTls(String certificate, String key) {
        return ClientTlsConfig.forMutualTls(
                Path.of(certificates.ca()),
                Path.of(certificates.certificate(certificate)),
                Path.of(certificates.key(key)));
    }

    private static Client connect(String endpoint, ClientTlsConfig tls) {
        var config = ClientConfig.builder().endpoints(endpoint).retryTimeout(Duration.ZERO);
        if (tls != null) config.tls(tls);
        return Client.connect(config.connectTimeout(TIMEOUT).callTimeout(TIMEOUT).build());
    }

    private static void assertFails(
            Reason reason, String expectedText, String endpoint, ClientTlsConfig tls) {
        try (Client client = connect(endpoint, tls)) {
            var thrown = assertThrows(StatusRuntimeException.class, () -> client.kv().get("k"));
            String message = thrown.getMessage();
            var failure = assertInstanceOf(ConnectionException.class, thrown.getCause(), message);
            assertEquals(reason, failure.reason(), message);
            assertTrue(
                    message.contains(expectedText) && message.endsWith(reason.nextStep()), message);
        }
    }
}
