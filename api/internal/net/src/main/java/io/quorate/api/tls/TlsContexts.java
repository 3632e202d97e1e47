package io.quorate.api.tls;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.api.common.Redaction;
import io.quorate.api.tls.PeerCertificatePolicy.AddressCheck;
import io.quorate.api.tls.x509.GoTrustManager;
import io.quorate.api.tls.x509.InsecureTrustManager;
import io.quorate.api.tls.x509.ReloadingCaFile;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyManagementException;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;

/**
 * Creates the TLS contexts for either the client or the peer traffic of a member. Each connection
 * gets a new context, built from the current content of the files. Renewed certificates and
 * revocations therefore apply immediately, and cannot be bypassed by session resumption.
 * Thread-safe.
 */
public final class TlsContexts {
    private static final System.Logger LOG = LogFields.logger("io.quorate.api.tls");

    /**
     * Slightly above etcd's ten seconds, which some clients need entirely
     * (findings/grpcio-reconnect-handshake-takes-ten-seconds.sh).
     */
    private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(12);

    private final TlsConfig config;
    private final TlsPolicy policy;
    private final ReloadingKeyPair serverKeyPair;
    private final ReloadingKeyPair clientKeyPair;
    private final Optional<ReloadingCaFile> caFile;
    private final AddressCheck addressCheck;

    /**
     * Validates the configuration and reads the files once, so that errors abort startup.
     *
     * @throws IllegalArgumentException with etcd's message, if the settings are inconsistent or a
     *     cipher suite is unknown
     * @throws IOException if a file cannot be read
     * @throws GeneralSecurityException if a certificate or key is invalid
     */
    public TlsContexts(TlsConfig config, TlsPolicy policy)
            throws IOException, GeneralSecurityException {
        policy.checkCipherSuites();
        requireCertificateAndKey(config);
        this.config = config;
        this.policy = policy;
        this.serverKeyPair =
                new ReloadingKeyPair(
                        config.certificate().get(), config.key().get(), config.keyPassphraseFile());
        if (config.clientCertificate().isPresent() != config.clientKey().isPresent()) {
            throw new IllegalArgumentException(
                    "ClientKeyFile and ClientCertFile must both be present or both absent: key: %s, cert: %s]"
                            .formatted(
                                    pathOrEmpty(config.clientKey()),
                                    pathOrEmpty(config.clientCertificate())));
        }
        this.clientKeyPair =
                config.clientCertificate().isPresent()
                        ? new ReloadingKeyPair(
                                clientCertificate(), clientKey(), config.keyPassphraseFile())
                        : serverKeyPair;
        if (!config.allowedCommonNames().isEmpty() && !config.allowedHosts().isEmpty()) {
            throw new IllegalArgumentException(
                    "AllowedCNs and AllowedHostnames are mutually exclusive (cns=%s, hostnames=%s)"
                            .formatted(
                                    formatQuotedList(config.allowedCommonNames()),
                                    formatQuotedList(config.allowedHosts())));
        }
        this.caFile =
                config.trustedCa().isPresent()
                        ? Optional.of(new ReloadingCaFile(config.trustedCa().get()))
                        : Optional.empty();
        this.addressCheck = AddressCheck.NONE;
        policy.warnAboutUnsupportedSuites();
    }

    private TlsContexts(TlsContexts original, AddressCheck addressCheck) {
        this.config = original.config;
        this.policy = original.policy;
        this.serverKeyPair = original.serverKeyPair;
        this.clientKeyPair = original.clientKeyPair;
        this.caFile = original.caFile;
        this.addressCheck = addressCheck;
    }

    /**
     * Returns a copy whose {@link #listenerContext} also matches a client certificate against the
     * client's IP address, as etcd's metrics listeners do, unless {@link
     * TlsConfig#skipClientSanVerification} is set. The peer host of each engine must be an IP
     * address, or its peer port -1 for a Unix domain socket.
     */
    public TlsContexts withClientAddressCheck() {
        return new TlsContexts(this, AddressCheck.TCP);
    }

    private static void requireCertificateAndKey(TlsConfig config) {
        if (config.certificate().isPresent() && config.key().isPresent()) return;
        throw new IllegalArgumentException(
                "KeyFile and CertFile must both be present[key: %s, cert: %s]"
                        .formatted(pathOrEmpty(config.key()), pathOrEmpty(config.certificate())));
    }

    private static String pathOrEmpty(Optional<Path> file) {
        return file.map(Path::toString).map(Redaction::maskUrlCredentials).orElse("");
    }

    private static String formatQuotedList(Iterable<String> values) {
        StringBuilder list = new StringBuilder("[");
        for (String value : values) {
            list.append(list.length() == 1 ? "" : " ").append('"').append(value).append('"');
        }
        return list.append(']').toString();
    }

    /** Returns whether clients must present a certificate. */
    public boolean requiresClientAuth() {
        return config.clientCertAuth() || config.trustedCa().isPresent();
    }

    /**
     * Creates the context for one inbound connection. If {@link #requiresClientAuth}, the handshake
     * fails unless the connection needs client authentication.
     *
     * @throws IOException if the certificate or key is no longer usable; the failure has been
     *     logged
     */
    public SSLContext newServerContext() throws IOException {
        try {
            return createContext(serverKeyPair.currentKeyManager(), createTrustManager());
        } catch (IOException | GeneralSecurityException e) {
            throw logAndWrapLoadFailure("peer", config.certificate().get(), config.key().get(), e);
        }
    }

    /**
     * Creates the context for one outbound connection. It verifies the server's host, unless the
     * certificates are self-signed.
     *
     * @throws IOException if the certificate or key is no longer usable; the failure has been
     *     logged
     */
    public SSLContext newClientContext() throws IOException {
        try {
            TrustManager trustManager =
                    config.selfSigned() ? new InsecureTrustManager() : createTrustManager();
            return createContext(clientKeyPair.currentKeyManager(), trustManager);
        } catch (IOException | GeneralSecurityException e) {
            throw logAndWrapLoadFailure("client", clientCertificate(), clientKey(), e);
        }
    }

    /**
     * Returns the protocol versions, cipher suites and client authentication setting for inbound
     * connections.
     */
    public SSLParameters serverParameters() {
        SSLParameters parameters = policy.parameters();
        parameters.setNeedClientAuth(requiresClientAuth());
        return parameters;
    }

    /** Returns the protocol versions, cipher suites and server name for outbound connections. */
    public SSLParameters clientParameters() {
        SSLParameters parameters = policy.parameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        // The JDK accepts a certificate for this name as well as one for the host.
        config.serverName().ifPresent(name -> parameters.setServerNames(ServerNames.of(name)));
        return parameters;
    }

    /**
     * Returns a long-lived context for a listener that cannot switch contexts. Each engine is
     * created from {@link #newServerContext} with {@link #serverParameters} and a handshake timeout
     * of 12 seconds. The context must not be used to create sockets.
     *
     * @param rejectionMessage the log message for a failed handshake
     */
    public SSLContext listenerContext(String rejectionMessage) {
        return listenerContext(rejectionMessage, HANDSHAKE_TIMEOUT);
    }

    SSLContext listenerContext(String rejectionMessage, Duration timeout) {
        return ReloadingSslContext.of(this, rejectionMessage, timeout);
    }

    /**
     * Returns a factory whose sockets each use a new {@link #newClientContext} context and {@link
     * #clientParameters}.
     */
    public SSLSocketFactory clientSocketFactory() {
        return new ReloadingSslSocketFactory(this::newClientContext, clientParameters());
    }

    /**
     * Returns a context for a transport's inbound connections. Each engine and socket has a new
     * {@link #newServerContext} and the {@link #serverParameters}. A client certificate must match
     * the client's IP address, which must be the peer host of an engine, unless {@link
     * TlsConfig#skipClientSanVerification} is set.
     *
     * @throws IOException if the certificate or key is no longer usable
     */
    public SSLContext peerServerContext() throws IOException {
        var strict = new TlsContexts(this, AddressCheck.ALL);
        return PeerSslContext.of(strict::newServerContext, serverParameters());
    }

    /**
     * Returns a context for a transport's outbound connections. Each engine and socket has a new
     * {@link #newClientContext} and the {@link #clientParameters}.
     *
     * @throws IOException if the certificate or key is no longer usable
     */
    public SSLContext peerClientContext() throws IOException {
        var strict = new TlsContexts(this, AddressCheck.ALL);
        return PeerSslContext.of(strict::newClientContext, clientParameters());
    }

    private Path clientCertificate() {
        return config.clientCertificate().or(config::certificate).get();
    }

    private Path clientKey() {
        return config.clientCertificate().isPresent()
                ? config.clientKey().get()
                : config.key().get();
    }

    private PeerCertificatePolicy createTrustManager()
            throws IOException, GeneralSecurityException {
        GoTrustManager trustManager =
                caFile.isPresent()
                        ? caFile.get().currentTrustManager()
                        : GoTrustManager.load(Optional.empty());
        return new PeerCertificatePolicy(trustManager.withHostVerification(), config, addressCheck);
    }

    private SSLContext createContext(X509ExtendedKeyManager keyManager, TrustManager trustManager)
            throws NoSuchAlgorithmException, KeyManagementException {
        SSLContext context = SSLContext.getInstance("TLS");
        KeyManager guarded = requiresClientAuth() ? new ClientAuthGuard(keyManager) : keyManager;
        context.init(new KeyManager[] {guarded}, new TrustManager[] {trustManager}, null);
        return context;
    }

    private static IOException logAndWrapLoadFailure(
            String role, Path certificate, Path key, Exception e) {
        boolean fileMissing = String.valueOf(e.getMessage()).endsWith("no such file or directory");
        LOG.log(
                WARNING,
                fileMissing
                        ? "failed to find " + role + " cert files"
                        : "failed to create " + role + " certificate",
                Map.of(
                        "cert-file",
                        certificate.toString(),
                        "key-file",
                        key.toString(),
                        "error",
                        String.valueOf(e.getMessage())));
        return e instanceof IOException io ? io : new IOException(e.getMessage(), e);
    }
}
