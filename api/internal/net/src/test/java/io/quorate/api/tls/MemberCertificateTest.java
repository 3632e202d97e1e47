package io.quorate.api.tls;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.testing.Certificates;

import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

import javax.net.ssl.SSLException;

/** Checks which certificates of its CA a peer port takes for those of members. */
@ExtendWith(CryptoPluginExtension.class)
final class MemberCertificateTest {
    private static final String HOST = "127.0.0.1";

    @ParameterizedTest
    @CsvSource(
            textBlock =
                    """
                    # client port's CA, own peer client certificate, allowed CN, presented, accepted
                    same,  ,           ,           member,     true
                    same,  ,           ,           clientOnly, false
                    same,  ,           ,           noHost,     false
                    none,  ,           ,           clientOnly, false
                    other, ,           ,           clientOnly, true
                    same,  ,           clientOnly, clientOnly, true
                    same,  dialer,     ,           clientOnly, true
                    same,  dialer,     ,           noHost,     false
                    same,  noHost,     ,           noHost,     true
                    same,  noHost,     ,           noHost2,    false
                    same,  noHost,     ,           clientOnly, false
                    none,  noHost,     ,           noHost2,    true
                    other, noHost,     ,           noHost2,    true
                    """)
    void certificateOfAnApplicationIsNotAPeers(
            String clientCa,
            String ownDialer,
            String allowedName,
            String presented,
            boolean accepted,
            @TempDir Path directory)
            throws Exception {
        var ca = new Certificates(directory);
        ca.issueForJdk("member");
        ca.issue("clientOnly", "CN=clientOnly", "clientAuth");
        ca.issue("dialer", "CN=dialer", "clientAuth");
        ca.issueForHosts("noHost", "CN=noHost");
        ca.issueForHosts("noHost2", "CN=noHost2");
        var otherCa = new Certificates(Files.createDirectory(directory.resolve("other")));
        Optional<TlsContexts> clientPort =
                switch (clientCa) {
                    case "same" -> Optional.of(contexts(ca, ca, null, null));
                    case "other" -> Optional.of(contexts(ca, otherCa, null, null));
                    default -> Optional.empty();
                };
        TlsContexts peerPort = contexts(ca, ca, ownDialer, allowedName).forPeerPort(clientPort);
        var client = contexts(ca, ca, presented, null).peerClientContext();

        for (var server : List.of(peerPort.peerServerContext(), peerPort.listenerContext("no"))) {
            Executable connect =
                    () ->
                            PeerSslContextTest.connect(
                                    client.createSSLEngine(HOST, 1),
                                    server.createSSLEngine(HOST, 1));
            if (accepted) {
                assertDoesNotThrow(connect);
            } else {
                String error = TlsProvider.describe(assertThrows(SSLException.class, connect));
                assertTrue(error.contains("is valid only for a client"), error);
            }
        }
    }

    private static TlsContexts contexts(
            Certificates ca, Certificates trusted, String dialer, String allowedName)
            throws Exception {
        return new TlsContexts(
                new TlsConfig(
                        Optional.of(Path.of(ca.certificate("member"))),
                        Optional.of(Path.of(ca.key("member"))),
                        Optional.ofNullable(dialer).map(ca::certificate).map(Path::of),
                        Optional.ofNullable(dialer).map(ca::key).map(Path::of),
                        Optional.of(trusted.caFile()),
                        true,
                        Optional.empty(),
                        Optional.ofNullable(allowedName).stream().toList(),
                        List.of(),
                        false,
                        false),
                TlsPolicy.DEFAULT);
    }
}
