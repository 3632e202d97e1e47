package io.quorate.api.client.connection;

import io.quorate.api.tls.ClientSslContexts;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Optional;

import javax.net.ssl.SSLContext;

/**
 * The TLS configuration of a client: an {@link SSLContext}, or PEM files like those that etcd's
 * tools take. The files are read again for each new connection, so renewed certificates take effect
 * without a restart. Immutable.
 */
public final class ClientTlsConfig {
    private final @Nullable SSLContext sslContext;
    private final @Nullable Path trustedCa;
    private final @Nullable Path certificate;
    private final @Nullable Path key;
    private final @Nullable Path keyPassphraseFile;
    private final @Nullable String serverName;
    private final boolean insecureSkipVerify;

    private ClientTlsConfig(Builder builder) {
        sslContext = builder.sslContext;
        trustedCa = builder.trustedCa;
        certificate = builder.certificate;
        key = builder.key;
        keyPassphraseFile = builder.keyPassphraseFile;
        serverName = builder.serverName;
        insecureSkipVerify = builder.insecureSkipVerify;
    }

    /** Returns a builder whose defaults trust the system's roots and present no certificate. */
    public static Builder builder() {
        return new Builder();
    }

    /** Returns a configuration that trusts the CA certificates in the given file. */
    public static ClientTlsConfig forCaFile(Path caFile) {
        return builder().trustedCa(caFile).build();
    }

    /** Returns a configuration that trusts {@code caFile} and presents a client certificate. */
    public static ClientTlsConfig forMutualTls(Path caFile, Path certificate, Path key) {
        return builder().trustedCa(caFile).certificate(certificate).key(key).build();
    }

    /** Returns the value of {@link Builder#sslContext}. */
    public Optional<SSLContext> sslContext() {
        return Optional.ofNullable(sslContext);
    }

    /** Returns the value of {@link Builder#trustedCa}. */
    public Optional<Path> trustedCa() {
        return Optional.ofNullable(trustedCa);
    }

    /** Returns the value of {@link Builder#certificate}. */
    public Optional<Path> certificate() {
        return Optional.ofNullable(certificate);
    }

    /** Returns the value of {@link Builder#key}. */
    public Optional<Path> key() {
        return Optional.ofNullable(key);
    }

    /** Returns the value of {@link Builder#keyPassphraseFile}. */
    public Optional<Path> keyPassphraseFile() {
        return Optional.ofNullable(keyPassphraseFile);
    }

    /** Returns the value of {@link Builder#serverName}. */
    public Optional<String> serverName() {
        return Optional.ofNullable(serverName);
    }

    /** Returns the value of {@link Builder#insecureSkipVerify}. */
    public boolean insecureSkipVerify() {
        return insecureSkipVerify;
    }

    /**
     * Returns the configured context, or creates one from the files, for example for HTTP requests
     * to a member.
     *
     * @throws IOException if a file cannot be read
     * @throws GeneralSecurityException if a certificate or key is invalid
     */
    public SSLContext context() throws IOException, GeneralSecurityException {
        if (sslContext != null) return sslContext;
        return new ClientSslContexts(
                        trustedCa(), certificate(), key(), keyPassphraseFile(), insecureSkipVerify)
                .create();
    }

    /** Collects the settings of a {@link ClientTlsConfig}. Null clears one. Not thread-safe. */
    public static final class Builder {
        private @Nullable SSLContext sslContext;
        private @Nullable Path trustedCa;
        private @Nullable Path certificate;
        private @Nullable Path key;
        private @Nullable Path keyPassphraseFile;
        private @Nullable String serverName;
        private boolean insecureSkipVerify;

        private Builder() {}

        /**
         * Uses the key stores of an initialized context in place of files. The client still checks
         * that the server's certificate is for the endpoint's host, or for {@link #serverName}.
         */
        public Builder sslContext(@Nullable SSLContext context) {
            try {
                if (context != null) context.getSocketFactory();
            } catch (IllegalStateException e) {
                throw new IllegalArgumentException("call init on the SSLContext first", e);
            }
            sslContext = context;
            return this;
        }

        /**
         * Sets the CA certificates for verifying the server. By default, the system's roots are
         * located as in Go ({@code SSL_CERT_FILE}, {@code SSL_CERT_DIR}, the operating system's
         * bundle), unless {@code javax.net.ssl.trustStore} is set.
         */
        public Builder trustedCa(@Nullable Path file) {
            trustedCa = file;
            return this;
        }

        /** Sets the client's certificate chain, for mutual TLS. */
        public Builder certificate(@Nullable Path file) {
            certificate = file;
            return this;
        }

        /**
         * Sets the private key of the certificate, in PKCS #8, PKCS #1 or SEC 1 format. A {@code
         * pkcs11:} URI (RFC 7512) is experimental, and needs {@code quorate-engine-pkcs11}.
         */
        public Builder key(@Nullable Path file) {
            key = file;
            return this;
        }

        /** Sets the file whose first line is the passphrase of an encrypted PKCS #8 key. */
        public Builder keyPassphraseFile(@Nullable Path file) {
            keyPassphraseFile = file;
            return this;
        }

        /** Sets the name that the server's certificate must match, in place of the host. */
        public Builder serverName(@Nullable String name) {
            serverName = name;
            return this;
        }

        /** Disables the verification of the server's certificate. For tests only. */
        public Builder insecureSkipVerify(boolean skip) {
            insecureSkipVerify = skip;
            return this;
        }

        /**
         * Returns the configuration. Does not read the files.
         *
         * @throws IllegalArgumentException if there is a certificate without a key or the reverse,
         *     or if a context is combined with a setting that it would override
         */
        public ClientTlsConfig build() {
            if ((certificate == null) != (key == null)) {
                throw new IllegalArgumentException(
                        "the client certificate and key must be specified together");
            }
            if (sslContext != null && (trustedCa != null || key != null || insecureSkipVerify)) {
                throw new IllegalArgumentException(
                        "an SSLContext has its own keys and trust; remove the TLS files and"
                                + " insecureSkipVerify, or remove the context");
            }
            return new ClientTlsConfig(this);
        }
    }
}
