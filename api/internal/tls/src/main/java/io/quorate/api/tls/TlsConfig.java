package io.quorate.api.tls;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The files and rules of one side of a member, its client addresses or its peer addresses, as
 * etcd's flags give them (FL-56 to FL-71). Nothing is read yet.
 *
 * @param certificate chain to show to clients, and to servers when there is no {@code
 *     clientCertificate}
 * @param key of the certificate
 * @param clientCertificate chain to show to servers (TL-13)
 * @param clientKey of the client certificate
 * @param trustedCa whose signatures count; without it the system roots. Asks clients for a
 *     certificate, even where {@code clientCertAuth} is false (TL-03)
 * @param clientCertAuth asks clients for a certificate (TL-02)
 * @param crl revocation list, read at each connection (TL-10)
 * @param allowedCommonNames common names that a certificate may have; empty for any (TL-06)
 * @param allowedHosts hosts that a certificate may stand for; empty for any (TL-06)
 * @param skipClientSanVerification whether certificates of clients need not name their address
 *     (TL-05)
 * @param selfSigned whether this member made the certificate itself, so that nobody can check it:
 *     servers are then trusted without a look (TL-08)
 * @param serverName a name that servers' certificates may have instead of their host's: that of the
 *     domain whose records named them (DN-06)
 */
public record TlsConfig(
        Optional<Path> certificate,
        Optional<Path> key,
        Optional<Path> clientCertificate,
        Optional<Path> clientKey,
        Optional<Path> trustedCa,
        boolean clientCertAuth,
        Optional<Path> crl,
        List<String> allowedCommonNames,
        List<String> allowedHosts,
        boolean skipClientSanVerification,
        boolean selfSigned,
        Optional<String> serverName) {
    /** No TLS. */
    public static final TlsConfig NONE =
            new TlsConfig(
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    false,
                    Optional.empty(),
                    List.of(),
                    List.of(),
                    false,
                    false);

    public TlsConfig {
        allowedCommonNames = List.copyOf(allowedCommonNames);
        allowedHosts = List.copyOf(allowedHosts);
    }

    /** Servers are known by their hosts. */
    public TlsConfig(
            Optional<Path> certificate,
            Optional<Path> key,
            Optional<Path> clientCertificate,
            Optional<Path> clientKey,
            Optional<Path> trustedCa,
            boolean clientCertAuth,
            Optional<Path> crl,
            List<String> allowedCommonNames,
            List<String> allowedHosts,
            boolean skipClientSanVerification,
            boolean selfSigned) {
        this(
                certificate,
                key,
                clientCertificate,
                clientKey,
                trustedCa,
                clientCertAuth,
                crl,
                allowedCommonNames,
                allowedHosts,
                skipClientSanVerification,
                selfSigned,
                Optional.empty());
    }

    /** The same with a name that all servers may have. */
    public TlsConfig withServerName(String name) {
        return new TlsConfig(
                certificate,
                key,
                clientCertificate,
                clientKey,
                trustedCa,
                clientCertAuth,
                crl,
                allowedCommonNames,
                allowedHosts,
                skipClientSanVerification,
                selfSigned,
                Optional.of(name));
    }

    /** Certificates that the member made by itself; all other rules are dropped, as etcd does. */
    public static TlsConfig of(SelfSignedCertificates.CertificateFiles files) {
        return new TlsConfig(
                Optional.of(files.certificate()),
                Optional.of(files.key()),
                Optional.of(files.certificate()),
                Optional.of(files.key()),
                Optional.empty(),
                false,
                Optional.empty(),
                List.of(),
                List.of(),
                false,
                true);
    }

    /** Whether there is neither certificate nor key, and so no TLS. */
    public boolean isEmpty() {
        return certificate.isEmpty() && key.isEmpty();
    }

    /** In etcd's words, for the log. */
    @Override
    public String toString() {
        return "cert = %s, key = %s, client-cert=%s, client-key=%s, trusted-ca = %s, client-cert-auth = %s, crl-file = %s"
                .formatted(
                        pathOrEmpty(certificate),
                        pathOrEmpty(key),
                        pathOrEmpty(clientCertificate),
                        pathOrEmpty(clientKey),
                        pathOrEmpty(trustedCa),
                        clientCertAuth,
                        pathOrEmpty(crl));
    }

    private static String pathOrEmpty(Optional<Path> file) {
        return file.map(Path::toString).orElse("");
    }
}
