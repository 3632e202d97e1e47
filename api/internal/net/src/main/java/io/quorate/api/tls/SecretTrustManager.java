package io.quorate.api.tls;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;

import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Trusts only the public key of a {@link SecretKeyPair}. The handshake proves that the other end
 * has the private key, so names, dates and issuers do not matter. Thread-safe.
 */
final class SecretTrustManager extends X509ExtendedTrustManager {
    private final byte[] publicKey;

    SecretTrustManager(X509Certificate own) {
        this.publicKey = own.getPublicKey().getEncoded();
    }

    private void check(X509Certificate[] chain) throws CertificateException {
        if (Arrays.equals(publicKey, chain[0].getPublicKey().getEncoded())) return;
        throw new CertificateException(
                "the peer does not have this member's membership secret; give all members the same secret, and no --peer-cert-file or --peer-auto-tls");
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType)
            throws CertificateException {
        check(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        check(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        check(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType)
            throws CertificateException {
        check(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        check(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        check(chain);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
