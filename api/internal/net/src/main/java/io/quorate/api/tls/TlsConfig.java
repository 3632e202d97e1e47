package io.quorate.api.tls;

import io.quorate.api.common.Redaction;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The TLS settings for either the client or the peer traffic of a member, corresponding to etcd's
 * flags. The files are not read here.
 *
 * @param certificate the chain presented to clients, and also to servers if there is no {@code
 *     clientCertificate}
 * @param key the private key of {@code certificate}: a file, or a {@code pkcs11:} URI, which must
 *     not be resolved against a directory
 * @param clientCertificate the chain presented to servers
 * @param clientKey the private key of {@code clientCertificate}
 * @param trustedCa the CA certificates; if empty, the system roots. Setting it requires client
 *     certificates even if {@code clientCertAuth} is false
 * @param clientCertAuth whether clients must present a certificate
 * @param crl the file of certificate revocation lists, reread for each connection
 * @param allowedCommonNames the accepted common names; empty to accept any
 * @param allowedHosts the hosts of which a certificate must match at least one; empty to accept any
 * @param skipClientSanVerification whether to skip matching a client certificate against the
 *     client's address
 * @param selfSigned whether the member generated a self-signed certificate. Such certificates
 *     cannot be validated, so servers are not verified
 * @param serverName a name that server certificates may match instead of their host: the domain
 *     used for DNS SRV discovery
 * @param keyPassphraseFile the file with the passphrase of encrypted keys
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
        Optional<String> serverName,
        Optional<Path> keyPassphraseFile) {
    /** The settings that disable TLS. */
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

    /** Creates settings without an alternative server name. */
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
                Optional.empty(),
                Optional.empty());
    }

    /** Returns a copy that also accepts server certificates for the given name. */
    public TlsConfig withServerName(String name) {
        return with(Optional.of(name), keyPassphraseFile);
    }

    /** Returns a copy that decrypts its keys with the passphrase in the given file. */
    public TlsConfig withKeyPassphraseFile(Optional<Path> file) {
        return with(serverName, file);
    }

    private TlsConfig with(Optional<String> name, Optional<Path> passphraseFile) {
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
                name,
                passphraseFile);
    }

    /**
     * Returns the settings for a self-signed certificate. As in etcd, all other TLS settings are
     * dropped.
     */
    public static TlsConfig forSelfSigned(SelfSignedCertificates.CertificateFiles files) {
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

    /** Returns whether neither a certificate nor a key is set, which disables TLS. */
    public boolean isEmpty() {
        return certificate.isEmpty() && key.isEmpty();
    }

    /** Returns the settings in the format that etcd logs. */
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
        return file.map(Path::toString).map(Redaction::maskUrlCredentials).orElse("");
    }
}
