package io.quorate.checks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.ClientConfig;
import io.quorate.api.client.ConnectionException;
import io.quorate.api.client.ConnectionException.Reason;
import io.quorate.api.client.Tls;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** The Java client and etcdctl name the cause of a failed connection, to etcd and to Quorate. */
@Timeout(300)
final class ConnectionErrorsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @RegisterExtension static final Members SHARED = Members.perClass();
    @RegisterExtension final Members members = Members.perTest();

    private static Certificates keys;

    @BeforeAll
    static void issue() throws Exception {
        keys = new Certificates(SHARED.folder("keys"));
        keys.issue("good");
        keys.issueExpired("expired");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void eachFailureIsReportedWithItsReason(boolean ours) throws Exception {
        Path directory = members.folder("served");
        serve("good", directory);
        Member member = members.create("a", ours ? Binaries.ours() : Binaries.etcd37());
        String port = ":" + member.clientPort();
        String https = "https://127.0.0.1" + port;
        String plain = "127.0.0.1:" + Member.freePort();
        member.also(
                        "--listen-client-urls",
                        https + ",https://127.0.0.2" + port + ",http://" + plain)
                .also("--cert-file", directory.resolve("cert").toString())
                .also("--key-file", directory.resolve("key").toString())
                .also("--client-cert-auth", "--trusted-ca-file", keys.ca())
                .start();
        Tls good = mutual("good", "good");
        try (Client client = client(https, good)) {
            client.kv().put("k", "v");
        }

        fails(Reason.UNREACHABLE, "refused", "https://127.0.0.1:" + Member.freePort(), good);
        fails(Reason.INVALID_TLS_FILES, "does not match", https, mutual("good", "expired"));
        Tls other = Tls.trusting(Path.of(keys.certificate("expired")));
        fails(Reason.UNKNOWN_AUTHORITY, "signed by unknown authority", https, other);
        fails(Reason.HOST_NAME_MISMATCH, "not 127.0.0.2", "https://127.0.0.2" + port, good);
        // The server's alert races with the client's next write.
        for (int i = 0; i < 10; i++) {
            fails(Reason.CLIENT_CERTIFICATE_MISSING, "", https, Tls.trusting(Path.of(keys.ca())));
            fails(Reason.CLIENT_CERTIFICATE_REJECTED, "", https, mutual("expired", "expired"));
        }
        fails(Reason.SERVER_WITHOUT_TLS, "", "https://" + plain, good);
        fails(Reason.CLIENT_WITHOUT_TLS, "", "http://127.0.0.1" + port, good);
        if (ours) etcdctlPrintsTheCauseBeforeItsUsualLastLine(https);
        serve("expired", directory);
        // Without SNI, etcd keeps presenting the certificate that it started with.
        fails(Reason.CERTIFICATE_EXPIRED, "has expired", "https://localhost" + port, good);
    }

    private static void etcdctlPrintsTheCauseBeforeItsUsualLastLine(String endpoint) {
        String etcdctl = Binaries.ownEtcdctl().toString();
        List<String> command =
                List.of(
                        etcdctl,
                        "--endpoints",
                        endpoint,
                        "--dial-timeout=60s",
                        "--command-timeout=8s",
                        "get",
                        "k");
        Exec.Outcome outcome = Exec.run(command, Map.of(), "");
        List<String> lines = outcome.err().lines().toList();

        assertEquals(1, outcome.exit(), outcome::err);
        assertEquals(3, lines.size(), outcome::err);
        assertTrue(
                lines.getFirst().matches("etcdctl: connection to .*unknown authority.*--cacert.*"),
                outcome::err);
        assertTrue(
                lines.get(1).matches("\\{.*DeadlineExceeded.*unknown authority.*"), outcome::err);
        assertEquals("Error: context deadline exceeded", lines.getLast());
    }

    private static void serve(String name, Path directory) throws Exception {
        var replace = StandardCopyOption.REPLACE_EXISTING;
        Files.copy(Path.of(keys.certificate(name)), directory.resolve("cert"), replace);
        Files.copy(Path.of(keys.key(name)), directory.resolve("key"), replace);
    }

    private static Tls mutual(String certificate, String key) {
        return Tls.mutual(
                Path.of(keys.ca()), Path.of(keys.certificate(certificate)), Path.of(keys.key(key)));
    }

    private static Client client(String endpoint, Tls tls) {
        return Client.connect(
                ClientConfig.of(endpoint)
                        .withTls(tls)
                        .withTimeouts(TIMEOUT, TIMEOUT)
                        .withRetries(0, Duration.ofMillis(1)));
    }

    private static void fails(Reason reason, String cause, String endpoint, Tls tls) {
        try (Client client = client(endpoint, tls)) {
            var thrown = assertThrows(StatusRuntimeException.class, () -> client.kv().get("k"));
            String message = thrown.getMessage();
            var failure = assertInstanceOf(ConnectionException.class, thrown.getCause(), message);
            assertEquals(reason, failure.reason(), message);
            assertTrue(message.contains(cause) && message.endsWith(reason.nextStep()), message);
        }
    }
}
