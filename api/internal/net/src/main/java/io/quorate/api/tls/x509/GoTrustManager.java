package io.quorate.api.tls.x509;

import io.quorate.api.tls.pem.Pem;

import org.jspecify.annotations.Nullable;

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
 * A trust manager that accepts the same certificates as Go; {@link ChainVerifier} implements the
 * rules. The server's host name is verified if the connection's endpoint identification algorithm
 * is {@code HTTPS}. Thread-safe.
 */
public final class GoTrustManager extends X509ExtendedTrustManager {
    /**
     * The trusted CA certificates, or null for the system roots. The system roots are loaded
     * lazily, because a server without client authentication never needs them.
     */
    private final @Nullable List<X509Certificate> trustedCertificates;

    private final boolean alwaysVerifiesHost;

    GoTrustManager(@Nullable List<X509Certificate> trustedCertificates) {
        this(trustedCertificates, false);
    }

    private GoTrustManager(
            @Nullable List<X509Certificate> trustedCertificates, boolean alwaysVerifiesHost) {
        this.trustedCertificates = trustedCertificates;
        this.alwaysVerifiesHost = alwaysVerifiesHost;
    }

    /**
     * Returns a copy that verifies the server's host name whatever the connection's parameters are.
     */
    public GoTrustManager withHostVerification() {
        return new GoTrustManager(trustedCertificates, true);
    }

    /**
     * Returns a trust manager for the CA certificates in a file or, without a file, for the {@link
     * SystemRoots}.
     *
     * @throws IOException if the file cannot be read
     * @throws GeneralSecurityException if it has no valid certificates
     */
    public static GoTrustManager load(Optional<Path> file)
            throws IOException, GeneralSecurityException {
        return file.isPresent()
                ? new GoTrustManager(Pem.certificates(file.get()))
                : new GoTrustManager(null);
    }

    private List<X509Certificate> trustedCertificates() throws CertificateException {
        if (trustedCertificates != null) return trustedCertificates;
        try {
            return SystemRoots.get();
        } catch (GeneralSecurityException e) {
            throw new CertificateException(e.getMessage(), e);
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        verify(chain, ChainVerifier.Usage.CLIENT, List.of());
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        verify(chain, ChainVerifier.Usage.CLIENT, List.of());
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType)
            throws CertificateException {
        verify(chain, ChainVerifier.Usage.CLIENT, List.of());
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        if (!(socket instanceof SSLSocket tlsSocket)) throw missingConnectionError();
        verify(
                chain,
                ChainVerifier.Usage.SERVER,
                expectedHosts(tlsSocket.getSSLParameters(), tlsSocket.getHandshakeSession()));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        verify(
                chain,
                ChainVerifier.Usage.SERVER,
                expectedHosts(engine.getSSLParameters(), engine.getHandshakeSession()));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType)
            throws CertificateException {
        throw missingConnectionError();
    }

    private static CertificateException missingConnectionError() {
        return new CertificateException(
                "cannot verify a server certificate without its connection");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        // As in Go, a certificate request does not list the system roots.
        return trustedCertificates == null
                ? new X509Certificate[0]
                : trustedCertificates.toArray(X509Certificate[]::new);
    }

    /** Returns whether a chain is valid for a usage, whatever hosts it names. */
    public boolean accepts(X509Certificate[] chain, ChainVerifier.Usage usage) {
        try {
            verify(chain, usage, List.of());
            return true;
        } catch (CertificateException e) {
            return false;
        }
    }

    private void verify(X509Certificate[] chain, ChainVerifier.Usage usage, List<String> hosts)
            throws CertificateException {
        new ChainVerifier(trustedCertificates(), usage, Instant.now())
                .verify(List.of(chain), hosts);
        KeyUsage.checkForProvider(chain[0]);
    }

    /** Returns the SNI name and the connected host. The certificate may match either. */
    private List<String> expectedHosts(SSLParameters parameters, @Nullable SSLSession session)
            throws CertificateException {
        if (!alwaysVerifiesHost
                && !"HTTPS".equalsIgnoreCase(parameters.getEndpointIdentificationAlgorithm())) {
            return List.of();
        }
        List<String> hosts = new ArrayList<>();
        if (session instanceof ExtendedSSLSession extendedSession) {
            for (SNIServerName name : extendedSession.getRequestedServerNames()) {
                if (name.getType() != StandardConstants.SNI_HOST_NAME) continue;
                hosts.add(new String(name.getEncoded(), StandardCharsets.UTF_8));
            }
        }
        if (session != null && session.getPeerHost() != null) hosts.add(session.getPeerHost());
        if (hosts.isEmpty()) {
            throw new CertificateException(
                    "cannot verify the server certificate: the host name is unknown");
        }
        return hosts;
    }
}
