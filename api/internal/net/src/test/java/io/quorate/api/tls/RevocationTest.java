package io.quorate.api.tls;

import static io.quorate.api.tls.TlsConfigs.issue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;

import io.quorate.api.tls.pem.Pem;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

import javax.net.ssl.SSLException;

/**
 * Checks clients against files with several revocation lists. The parameters name the parts of a
 * file. Lists 1, 2 and 3 each revoke the client with that number, and list 0 is empty.
 */
@ExtendWith(CryptoPluginExtension.class)
final class RevocationTest {
    private static final String HOST = "127.0.0.1";

    private Certificates authority;
    private List<TlsConfig> clients;
    private Path file;

    @BeforeEach
    void issueCertificates(@TempDir Path directory) throws Exception {
        authority = new Certificates(directory);
        clients =
                List.of(
                        issue(authority, "0", "0", HOST),
                        issue(authority, "1", "1", HOST),
                        issue(authority, "2", "2", HOST),
                        issue(authority, "3", "3", HOST));
        file = directory.resolve("lists");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "pem1 pem2 pem3",
                "pem0 pem3 pem0 pem2 pem1",
                "der1 der2 der3",
                "der1 der2 der3 newline",
                "der1 pem2 pem3",
                "text pem1 text pem2 newline pem3 text",
                "certificate pem1 certificate pem2 pem3",
                "crlf1 crlf2 crlf3",
                "pem1 relabeled2 pem3",
                "pem1 commented0 pem2 pem3"
            })
    void everyListOfTheFileIsChecked(String parts) throws Exception {
        write(parts);
        TlsContexts server = server();
        assertEquals("", errorFor(0, server));
        for (int client = 1; client <= 3; client++) {
            assertContains(" revoked", errorFor(client, server));
        }
    }

    /** Skipping what cannot be read would accept the certificates that it revokes. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "text",
                "certificate",
                "pem1 truncated2",
                "truncated1 pem2",
                "pem1 damaged2",
                "pem1 shortened2",
                "pem1 indented2",
                "unterminated1 pem2",
                "pem1 der2",
                "pem1 wide2",
                "der1 newline der2",
                "der1 halfDer2"
            })
    void fileThatCannotBeReadCompletelyIsRefused(String parts) throws Exception {
        write("pem0");
        TlsContexts running = server();
        write(parts);
        assertContains(file.toString(), errorFor(0, running));
        assertContains(file.toString(), assertThrows(IOException.class, this::server).getMessage());
        write("pem0");
        assertEquals("", errorFor(0, running));
    }

    @Test
    void missingFileRefusesClientsUntilItExists() throws Exception {
        TlsContexts server = server();
        assertContains(file + ": no such file", errorFor(0, server));
        write("pem0");
        assertEquals("", errorFor(0, server));
    }

    /** One connection in either direction is enough for two members to communicate. */
    @Test
    void memberDoesNotConnectToARevokedPeer() throws Exception {
        TlsContexts member = server();
        var peer = new TlsContexts(clients.get(1), TlsPolicy.DEFAULT);
        write("pem2");
        assertEquals("", errorFor(member, peer));
        write("pem2 pem1");
        assertContains(" revoked", errorFor(member, peer));
    }

    private void write(String parts) throws Exception {
        var content = new StringBuilder();
        for (String part : parts.split(" ")) content.append(part(part));
        Files.writeString(file, content, ISO_8859_1);
    }

    private String part(String name) throws Exception {
        int number = Integer.parseInt("0" + name.replaceAll("\\D", ""));
        String list = number == 0 ? authority.revoke() : authority.revoke(String.valueOf(number));
        byte[] der = Files.readAllBytes(Path.of(list));
        String pem = Pem.block("X509 CRL", der);
        return switch (name.replaceAll("\\d", "")) {
            case "" -> "";
            case "newline" -> "\n";
            case "text" -> "0 days left\n\tIssuer: CN = \u00c9\n";
            case "certificate" -> Files.readString(authority.caFile());
            case "der" -> new String(der, ISO_8859_1);
            case "halfDer" -> new String(der, 0, der.length / 2, ISO_8859_1);
            case "pem" -> pem;
            case "crlf" -> pem.replace("\n", "\r\n");
            case "wide" -> new String(pem.getBytes(UTF_16), ISO_8859_1);
            case "relabeled" -> Pem.block("CERTIFICATE", der);
            case "commented" -> pem.replaceAll("(?m)^", "# ");
            case "indented" -> pem.indent(2);
            case "truncated" -> pem.substring(0, pem.indexOf("-----END"));
            case "unterminated" -> pem.strip();
            case "damaged" -> pem.replaceFirst("\n", "\n!");
            case "shortened" -> pem.replaceFirst("\n(.{64}\n).{64}\n", "\n$1");
            default -> throw new IllegalArgumentException(name);
        };
    }

    private TlsContexts server() throws Exception {
        return new TlsContexts(
                TlsContextsTest.withRestrictions(
                        clients.getFirst(), Optional.of(file), List.of(), List.of()),
                TlsPolicy.DEFAULT);
    }

    /** Returns why the server refuses a client, or an empty string. */
    private String errorFor(int client, TlsContexts server) throws Exception {
        return errorFor(new TlsContexts(clients.get(client), TlsPolicy.DEFAULT), server);
    }

    private static String errorFor(TlsContexts client, TlsContexts server) throws IOException {
        try {
            PeerSslContextTest.connect(
                    client.peerClientContext().createSSLEngine(HOST, 1),
                    server.peerServerContext().createSSLEngine(HOST, 1));
            return "";
        } catch (SSLException e) {
            return TlsProvider.describe(e);
        }
    }

    private static void assertContains(String expected, String text) {
        assertTrue(text.contains(expected), text);
    }
}
