package io.quorate.api.tls.x509;

import io.quorate.api.tls.pem.Pem;

import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.StandardConstants;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Trusts the certificates that Go would trust; {@link ChainVerifier} has the rules. The host of a
 * server is looked at where the connection asks for that, as the JDK's clients of HTTPS do. Any
 * thread.
 */
public final class GoTrustManager extends X509ExtendedTrustManager {
    /** Null for the system roots, which a server that asks for no certificate never needs. */
    private final List<X509Certificate> trusted;

    GoTrustManager(List<X509Certificate> trusted) {
        this.trusted = trusted;
    }

    /**
     * The authorities of a file, or the {@link SystemRoots}.
     *
     * @throws IOException for a file that cannot be read
     * @throws GeneralSecurityException for one without certificates
     */
    public static GoTrustManager load(Optional<Path> file)
            throws IOException, GeneralSecurityException {
        return file.isPresent()
                ? new GoTrustManager(Pem.certificates(file.get()))
                : new GoTrustManager(null);
    }

    private List<X509Certificate> trusted() throws CertificateException {
        if (trusted != null) return trusted;
        try {
            return SystemRoots.get();
        } catch (GeneralSecurityException e) {
            throw new CertificateException(e.getMessage(), e);
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
            throws CertificateException {
        verify(chain, ChainVerifier.Usage.CLIENT, List.of());
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
            throws CertificateException {
        verify(chain, ChainVerifier.Usage.CLIENT, List.of());
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
            throws CertificateException {
        verify(chain, ChainVerifier.Usage.CLIENT, List.of());
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
            throws CertificateException {
        if (!(socket instanceof SSLSocket tlsSocket)) throw withoutConnection();
        verify(
                chain,
                ChainVerifier.Usage.SERVER,
                expectedHosts(tlsSocket.getSSLParameters(), tlsSocket.getHandshakeSession()));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
            throws CertificateException {
        verify(
                chain,
                ChainVerifier.Usage.SERVER,
                expectedHosts(engine.getSSLParameters(), engine.getHandshakeSession()));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
            throws CertificateException {
        throw withoutConnection();
    }

    private static CertificateException withoutConnection() {
        return new CertificateException("a server is judged with its connection only");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        // As in Go, a certificate request does not list the system roots.
        return trusted == null ? new X509Certificate[0] : trusted.toArray(X509Certificate[]::new);
    }

    private void verify(X509Certificate[] chain, ChainVerifier.Usage usage, List<String> hosts)
            throws CertificateException {
        new ChainVerifier(trusted(), usage, Instant.now()).verify(List.of(chain), hosts);
    }

    /** The name that was asked for and the host that was connected to; either will do. */
    private static List<String> expectedHosts(SSLParameters parameters, SSLSession session)
            throws CertificateException {
        if (!"HTTPS".equalsIgnoreCase(parameters.getEndpointIdentificationAlgorithm())) {
            return List.of();
        }
        List<String> hosts = new ArrayList<>();
        if (session instanceof ExtendedSSLSession extended) {
            for (SNIServerName name : extended.getRequestedServerNames()) {
                if (name.getType() != StandardConstants.SNI_HOST_NAME) continue;
                hosts.add(new String(name.getEncoded(), StandardCharsets.UTF_8));
            }
        }
        if (session != null && session.getPeerHost() != null) hosts.add(session.getPeerHost());
        if (hosts.isEmpty()) {
            throw new CertificateException("nobody knows the host that was connected to");
        }
        return hosts;
    }
}
