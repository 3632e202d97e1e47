package io.quorate.api.tls;

import static io.quorate.api.tls.TlsConfigs.issue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.testing.Certificates;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.cert.X509Certificate;
import java.util.concurrent.atomic.AtomicInteger;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;

/** Connects a member to the JDK's own client or server, which resumes sessions if it can. */
@Timeout(120)
@ExtendWith(CryptoPluginExtension.class)
final class SharedContextTest {
    private static final String TICKETS = "jdk.tls.server.enableSessionTicketExtension";
    private static final String HOST = "127.0.0.1";

    private final AtomicInteger fullHandshakes = new AtomicInteger();
    private Certificates authority;
    private TlsContexts member;
    private SSLContext other;

    @BeforeEach
    void createContexts(@TempDir Path directory) throws Exception {
        authority = new Certificates(directory);
        TlsConfig config = issue(authority, "a", "a", HOST, "etcd_1.example");
        member = new TlsContexts(config, TlsPolicy.DEFAULT);
        TrustManager counter =
                new X509TrustManager() {
                    @Override
                    public void checkClientTrusted(X509Certificate[] chain, String type) {
                        fullHandshakes.incrementAndGet();
                    }

                    @Override
                    public void checkServerTrusted(X509Certificate[] chain, String type) {
                        fullHandshakes.incrementAndGet();
                    }

                    @Override
                    public X509Certificate[] getAcceptedIssuers() {
                        return new X509Certificate[0];
                    }
                };
        other =
                CryptoPluginExtension.jdkContext(
                        CryptoPluginExtension.readKeys(
                                config.certificate().get(), config.key().get()),
                        counter);
    }

    @AfterEach
    void restoreProperty() {
        System.clearProperty(TICKETS);
    }

    @Test
    void contextIsReplacedOnlyWhenAFileChanges() throws Exception {
        System.setProperty(TICKETS, "false");
        SSLContext first = member.serverContext();
        assertSame(first, member.serverContext());

        assertNotSame(first, member.withClientAddressCheck().serverContext());

        issue(authority, "a", "renewed", HOST);
        SSLContext second = member.serverContext();
        assertNotSame(first, second);

        Files.writeString(authority.caFile(), "\n", StandardOpenOption.APPEND);
        assertNotSame(second, member.serverContext());
    }

    @ParameterizedTest
    @CsvSource({"TLSv1.2, true", "TLSv1.2, false", "TLSv1.3, true", "TLSv1.3, false"})
    void noSessionIsResumedInEitherDirection(String protocol, String tickets) throws Exception {
        System.setProperty(TICKETS, tickets);
        // The short timeout must not be what prevents it.
        member.peerServerContext().getServerSessionContext().setSessionTimeout(3600);

        assertEquals(3, countFullHandshakes(other, member.peerServerContext(), protocol));
        assertEquals(3, countFullHandshakes(member.peerClientContext(), other, protocol));
        assertEquals(
                2, countFullHandshakes(other, other, protocol), "both ends of the control's first");
    }

    private int countFullHandshakes(SSLContext client, SSLContext server, String protocol)
            throws Exception {
        fullHandshakes.set(0);
        for (int i = 0; i < 3; i++) {
            SSLEngine serverEnd = server.createSSLEngine(HOST, 1);
            serverEnd.setEnabledProtocols(new String[] {protocol});
            serverEnd.setNeedClientAuth(true);
            PeerSslContextTest.connect(client.createSSLEngine(HOST, 1), serverEnd);
        }
        return fullHandshakes.get();
    }

    @Test
    void hostWithAnUnderscoreIsVerified() throws Exception {
        connectTo("etcd_1.example");
        var error = assertThrows(SSLException.class, () -> connectTo("etcd_2.example"));
        assertTrue(TlsProvider.describe(error).contains("not etcd_2.example"), error::toString);
    }

    private void connectTo(String host) throws Exception {
        PeerSslContextTest.connect(
                member.peerClientContext().createSSLEngine(host, 1),
                member.peerServerContext().createSSLEngine(HOST, 1));
    }
}
