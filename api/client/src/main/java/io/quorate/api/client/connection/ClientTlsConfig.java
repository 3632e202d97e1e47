package io.quorate.api.client.connection;

import io.quorate.api.tls.ClientSslContexts;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Objects;
import java.util.Optional;

import javax.net.ssl.SSLContext;

/**
 * The TLS configuration of a client, as PEM files like those that etcd's tools take. The files are
 * reread for each new connection, so renewed certificates take effect without a restart.
 *
 * @param trustedCa the CA certificates for verifying the server. If empty, the system roots are
 *     located as in Go ({@code SSL_CERT_FILE}, {@code SSL_CERT_DIR}, the operating system's
 *     bundle), unless {@code javax.net.ssl.trustStore} is set
 * @param certificate the client certificate chain, for mutual TLS
 * @param key the private key of that certificate, in PKCS #8, PKCS #1 or SEC 1 format, or a {@code
 *     pkcs11:} URI (RFC 7512). A URI is experimental, and needs {@code quorate-engine-pkcs11}
 * @param insecureSkipVerify disables verification of the server certificate; for tests only
 * @param serverName the name that the server certificate must match, if it differs from the
 *     endpoint's host
 * @param keyPassphraseFile the file whose first line is the passphrase of an encrypted PKCS #8 key
 */
public record ClientTlsConfig(
        Optional<Path> trustedCa,
        Optional<Path> certificate,
        Optional<Path> key,
        boolean insecureSkipVerify,
        Optional<String> serverName,
        Optional<Path> keyPassphraseFile) {

    public ClientTlsConfig {
        Objects.requireNonNull(trustedCa, "trustedCa");
        Objects.requireNonNull(serverName, "serverName");
        if (certificate.isPresent() != key.isPresent()) {
            throw new IllegalArgumentException(
                    "the client certificate and key must be specified together");
        }
    }

    /** Creates a configuration without a passphrase. */
    public ClientTlsConfig(
            Optional<Path> trustedCa,
            Optional<Path> certificate,
            Optional<Path> key,
            boolean insecureSkipVerify,
            Optional<String> serverName) {
        this(trustedCa, certificate, key, insecureSkipVerify, serverName, Optional.empty());
    }

    /** Returns a configuration that trusts the CA certificates in the given file. */
    public static ClientTlsConfig forCaFile(Path caFile) {
        return new ClientTlsConfig(
                Optional.of(caFile), Optional.empty(), Optional.empty(), false, Optional.empty());
    }

    /**
     * Returns a configuration for mutual TLS that trusts {@code caFile} and presents the given
     * client certificate.
     */
    public static ClientTlsConfig forMutualTls(Path caFile, Path certificate, Path key) {
        return new ClientTlsConfig(
                Optional.of(caFile),
                Optional.of(certificate),
                Optional.of(key),
                false,
                Optional.empty());
    }

    /**
     * Creates an {@link SSLContext} from these files, for example for HTTP requests to a member.
     *
     * @throws IOException if a file cannot be read
     * @throws GeneralSecurityException if a certificate or key is invalid
     */
    public SSLContext context() throws IOException, GeneralSecurityException {
        return contexts().create();
    }

    /**
     * Returns a new source of contexts, for a caller that opens many connections. It loads the
     * private key again only when the files change.
     */
    public ClientSslContexts contexts() {
        return new ClientSslContexts(
                trustedCa, certificate, key, keyPassphraseFile, insecureSkipVerify);
    }
}
