package io.quorate.api.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.api.common.MemberUrl;
import io.quorate.api.tls.x509.InsecureTrustManager;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.security.interfaces.ECPublicKey;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

@ExtendWith(CryptoPluginExtension.class)
final class SharedSecretTest {
    private static final String SECRET = "0123456789abcdef".repeat(2);
    private static final String OTHER = "another secret, of another cluster";

    /** The coordinates are from an independent implementation. Other releases depend on them. */
    @Test
    void derivationNeverChanges() throws Exception {
        var point = ((ECPublicKey) keys(SECRET).leaf().getPublicKey()).getW();
        assertEquals(
                "f7f2fa86e45276149b6c47cbed13fa4cfa4521ed4124856900f1c83948689822",
                point.getAffineX().toString(16));
        assertEquals(
                "c8da9ae6e752ea3bba7654581d36a6eb19747fb7e6d2b7361a759c989bd94076",
                point.getAffineY().toString(16));
    }

    @Test
    void membersWithOneSecretConnectUnderAnyName() throws Exception {
        for (int i = 0; i < 8; i++) {
            SSLEngine client =
                    connect(
                            member(SECRET + i).peerClientContext(),
                            member(SECRET + i).peerServerContext());
            assertEquals("TLSv1.3", client.getSession().getProtocol());
        }
    }

    @Test
    void eachEndRejectsAnotherSecret() throws Exception {
        TlsContexts member = member(SECRET);
        SSLContext stranger = trustingAnyone(keys(OTHER));
        assertWrongSecret(member.peerClientContext(), stranger);
        assertWrongSecret(stranger, member.peerServerContext());
        assertWrongSecret(stranger, member.listenerContext("rejected"));
    }

    @Test
    void clientWithoutCertificateIsRejected() throws Exception {
        SSLContext server = member(SECRET).peerServerContext();
        assertThrows(SSLException.class, () -> connect(trustingAnyone(null), server));
    }

    @Test
    void newConnectionsUseTheCurrentSecret() throws Exception {
        var secret = new AtomicReference<>(SECRET);
        SSLContext server =
                new TlsContexts(() -> secret.get().getBytes(UTF_8), PeerRouting.TLS_ONLY)
                        .peerServerContext();
        SSLContext formerMember = trustingAnyone(keys(SECRET));
        connect(formerMember, server);
        secret.set(OTHER);
        connect(member(OTHER).peerClientContext(), server);
        assertWrongSecret(formerMember, server);
    }

    @Test
    void memberThatRequiresTlsNeverDialsInPlaintext() {
        MemberUrl http = MemberUrl.parse("http://[::1]:2380");
        MemberUrl https = MemberUrl.parse("https://[::1]:2380");
        assertEquals(List.of(https), PeerRouting.TLS_ONLY.routes(http));
        assertEquals(List.of(http, https), PeerRouting.PLAINTEXT_OR_TLS.routes(http));
        assertEquals(List.of(https), PeerRouting.PLAINTEXT_OR_TLS.routes(https));
    }

    private static void assertWrongSecret(SSLContext client, SSLContext server) {
        String error =
                TlsProvider.describe(
                        assertThrows(SSLException.class, () -> connect(client, server)));
        assertTrue(error.contains("give all members the same secret"), error);
    }

    private static SSLEngine connect(SSLContext client, SSLContext server) throws SSLException {
        SSLEngine engine = client.createSSLEngine("any-name", 1);
        PeerSslContextTest.connect(engine, server.createSSLEngine("192.0.2.1", 1));
        return engine;
    }

    private static TlsContexts member(String secret) throws Exception {
        return new TlsContexts(() -> secret.getBytes(UTF_8), PeerRouting.TLS_ONLY);
    }

    private static SingleCertificateKeyManager keys(String secret) throws Exception {
        return new SecretKeyPair(() -> secret.getBytes(UTF_8)).currentKeyManager();
    }

    private static SSLContext trustingAnyone(KeyManager keys) throws Exception {
        return CryptoPluginExtension.jdkContext(keys, new InsecureTrustManager());
    }
}
