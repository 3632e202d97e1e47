package io.quorate.api.tls;

import static java.lang.System.Logger.Level.WARNING;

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

/**
 * Keys and trust of one side of a member. Every connection gets a context of its own, made from the
 * files as they are at that moment: renewed certificates and revocations count at once, without a
 * restart, and no connection skips them by resuming an older one (TL-09).
 *
 * <p>Any thread.
 */
public final class TlsContexts {
    private static final System.Logger LOG = System.getLogger("io.quorate.api.tls");
    private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(10);

    private final TlsConfig config;
    private final TlsPolicy policy;
    private final Optional<ReloadingCaFile> caFile;

    /**
     * Reads all files once, so that mistakes end the start.
     *
     * @throws IllegalArgumentException in etcd's words for files and rules that do not go together,
     *     and for cipher suites that do not exist
     * @throws IOException for a file that cannot be read
     * @throws GeneralSecurityException for one that cannot be used
     */
    public TlsContexts(TlsConfig config, TlsPolicy policy)
            throws IOException, GeneralSecurityException {
        policy.checkCipherSuites();
        requireCertificateAndKey(config);
        this.config = config;
        this.policy = policy;
        SingleCertificateKeyManager.read(config.certificate().get(), config.key().get());
        if (config.clientCertificate().isPresent() != config.clientKey().isPresent()) {
            throw new IllegalArgumentException(
                    "ClientKeyFile and ClientCertFile must both be present or both absent: key: %s, cert: %s]"
                            .formatted(
                                    pathOrEmpty(config.clientKey()),
                                    pathOrEmpty(config.clientCertificate())));
        }
        clientKeyManager();
        if (!config.allowedCommonNames().isEmpty() && !config.allowedHosts().isEmpty()) {
            throw new IllegalArgumentException(
                    "AllowedCNs and AllowedHostnames are mutually exclusive (cns=%s, hostnames=%s)"
                            .formatted(
                                    quoted(config.allowedCommonNames()),
                                    quoted(config.allowedHosts())));
        }
        this.caFile =
                config.trustedCa().isPresent()
                        ? Optional.of(new ReloadingCaFile(config.trustedCa().get()))
                        : Optional.empty();
        policy.warnAboutUnsupportedSuites();
    }

    private static void requireCertificateAndKey(TlsConfig config) {
        if (config.certificate().isPresent() && config.key().isPresent()) return;
        throw new IllegalArgumentException(
                "KeyFile and CertFile must both be present[key: %s, cert: %s]"
                        .formatted(pathOrEmpty(config.key()), pathOrEmpty(config.certificate())));
    }

    private static String pathOrEmpty(Optional<Path> file) {
        return file.map(Path::toString).orElse("");
    }

    private static String quoted(Iterable<String> values) {
        StringBuilder list = new StringBuilder("[");
        for (String value : values) {
            list.append(list.length() == 1 ? "" : " ").append('"').append(value).append('"');
        }
        return list.append(']').toString();
    }

    /** Whether clients must show a certificate. */
    public boolean requiresClientAuth() {
        return config.clientCertAuth() || config.trustedCa().isPresent();
    }

    /**
     * For one connection that comes in.
     *
     * @throws IOException when certificate or key cannot be used any more, which has been logged
     */
    public SSLContext server() throws IOException {
        try {
            return context(
                    SingleCertificateKeyManager.read(
                            config.certificate().get(), config.key().get()),
                    trustManager());
        } catch (IOException | GeneralSecurityException e) {
            throw logUnusableFiles("peer", config.certificate().get(), config.key().get(), e);
        }
    }

    /**
     * For one connection that goes out.
     *
     * @throws IOException as {@link #server} does
     */
    public SSLContext client() throws IOException {
        try {
            TrustManager trust = config.selfSigned() ? new InsecureTrustManager() : trustManager();
            return context(clientKeyManager(), trust);
        } catch (IOException | GeneralSecurityException e) {
            throw logUnusableFiles("client", clientCertificate(), clientKey(), e);
        }
    }

    /** What connections that come in may speak, and whether they must show a certificate. */
    public SSLParameters serverParameters() {
        SSLParameters parameters = policy.parameters();
        parameters.setNeedClientAuth(requiresClientAuth());
        return parameters;
    }

    /** What connections that go out may speak, and whom they ask for. */
    public SSLParameters clientParameters() {
        SSLParameters parameters = policy.parameters();
        // The JDK takes a certificate for this name as well as one for the host.
        config.serverName().ifPresent(name -> parameters.setServerNames(ServerNames.of(name)));
        return parameters;
    }

    /**
     * One context for a listener that wants no other: its engines are each made as {@link #server}
     * says, with {@link #serverParameters}, and a handshake may take ten seconds (TL-18). Sockets
     * cannot be made of it.
     *
     * @param rejectionMessage what to log for a handshake that fails (TL-20)
     */
    public SSLContext listenerContext(String rejectionMessage) {
        return listenerContext(rejectionMessage, HANDSHAKE_TIMEOUT);
    }

    SSLContext listenerContext(String rejectionMessage, Duration timeout) {
        return ReloadingSslContext.of(this, rejectionMessage, timeout);
    }

    /** Sockets to servers, each as {@link #client} and {@link #clientParameters} say. */
    public SSLSocketFactory clientSocketFactory() {
        return new ReloadingSslSocketFactory(this);
    }

    private Path clientCertificate() {
        return config.clientCertificate().or(config::certificate).get();
    }

    private Path clientKey() {
        return config.clientCertificate().isPresent()
                ? config.clientKey().get()
                : config.key().get();
    }

    private SingleCertificateKeyManager clientKeyManager()
            throws IOException, GeneralSecurityException {
        return SingleCertificateKeyManager.read(clientCertificate(), clientKey());
    }

    private PeerCertificatePolicy trustManager() throws IOException, GeneralSecurityException {
        GoTrustManager trust =
                caFile.isPresent() ? caFile.get().current() : GoTrustManager.load(Optional.empty());
        return new PeerCertificatePolicy(trust, config);
    }

    private static SSLContext context(KeyManager keys, TrustManager trust)
            throws NoSuchAlgorithmException, KeyManagementException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(new KeyManager[] {keys}, new TrustManager[] {trust}, null);
        return context;
    }

    private static IOException logUnusableFiles(
            String role, Path certificate, Path key, Exception e) {
        boolean missing = String.valueOf(e.getMessage()).endsWith("no such file or directory");
        LOG.log(
                WARNING,
                missing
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
