package io.quorate.api.tls;

import io.quorate.api.tls.x509.ChainVerifier.Usage;
import io.quorate.api.tls.x509.GoTrustManager;
import io.quorate.api.tls.x509.HostNameMatcher;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Keeps the certificates of applications off a peer port that has no list of allowed names. A
 * member is also a server, so its certificate names a host and allows server authentication, unless
 * it has a separate certificate for the connections that it dials. Thread-safe.
 *
 * @param peerCas the CAs of the peer port
 * @param clientCas the current CAs of the client port, if that has a CA file
 * @param ownClientCertificate this member's {@code --peer-client-cert-file}
 */
record MemberCertificateCheck(
        GoTrustManager peerCas,
        Optional<Supplier<GoTrustManager>> clientCas,
        Optional<X509Certificate> ownClientCertificate) {
    /** Checks the chain of a client, which the CAs of the peer port have already accepted. */
    void check(X509Certificate[] chain) throws CertificateException {
        if (namesHost(chain[0]) && peerCas.accepts(chain, Usage.SERVER)) return;
        if (ownClientCertificate.filter(own -> resembles(chain[0], own)).isPresent()) return;
        boolean caIsOnlyForPeers =
                clientCas
                        .map(cas -> !cas.get().accepts(chain, Usage.CLIENT))
                        .orElse(ownClientCertificate.isPresent());
        if (caIsOnlyForPeers) return;
        throw new CertificateException(
                "the certificate \"%s\" is valid only for a client; if it belongs to a member, allow it with --peer-cert-allowed-cn or --peer-cert-allowed-hostname"
                        .formatted(chain[0].getSubjectX500Principal().getName()));
    }

    /** A certificate that names a host is also matched against the address of the connection. */
    private static boolean resembles(X509Certificate other, X509Certificate own) {
        return namesHost(own)
                ? namesHost(other)
                : other.getSubjectX500Principal().equals(own.getSubjectX500Principal());
    }

    private static boolean namesHost(X509Certificate certificate) {
        return !HostNameMatcher.dnsNames(certificate).isEmpty()
                || !HostNameMatcher.ipAddresses(certificate).isEmpty();
    }
}
