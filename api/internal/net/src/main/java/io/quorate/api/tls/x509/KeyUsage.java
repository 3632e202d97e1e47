package io.quorate.api.tls.x509;

import java.security.Security;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;

/**
 * Explains a rule of Bouncy Castle's FIPS TLS provider 2.1.25, which rejects a certificate whose
 * key usage lacks {@code digitalSignature}, and reports only {@code internal_error(80)}.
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
