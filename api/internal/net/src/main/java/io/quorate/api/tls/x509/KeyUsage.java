package io.quorate.api.tls.x509;

import java.security.Security;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;

/**
 * Explains a rule of Bouncy Castle's TLS provider, which reports a violation only as {@code
 * internal_error(80)} (findings/bctls-reports-key-usage-as-internal-error.sh).
 */
public final class KeyUsage {
    private KeyUsage() {}

    /**
     * Fails if the TLS provider is Bouncy Castle's, and would reject the key usage of a leaf
     * certificate.
     */
    public static void checkForProvider(X509Certificate leaf) throws CertificateException {
        boolean[] usage = leaf.getKeyUsage();
        if (usage == null || usage[ /* digitalSignature */0]) return;
        if (!Security.getProviders("SSLContext.TLS")[0].getName().equals("BCJSSE")) return;
        throw new InvalidCertificateException(
                "the TLS provider BCJSSE requires the key usage digitalSignature; issue the certificate again with that usage",
                leaf);
    }
}
