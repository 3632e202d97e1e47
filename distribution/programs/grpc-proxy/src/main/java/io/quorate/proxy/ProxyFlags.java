package io.quorate.proxy;

import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.connection.ClientTlsConfig;
import io.quorate.api.client.rpc.TlsSockets;
import io.quorate.api.common.ConfigException;
import io.quorate.api.common.GoUrl;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.Latin1Strings;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.Product;
import io.quorate.api.common.Redaction;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.dns.DnsException;
import io.quorate.api.dns.DnsResolver;
import io.quorate.api.http.grpc.server.GrpcServerSettings;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.tls.SelfSignedCertificates;
import io.quorate.api.tls.TlsConfig;
import io.quorate.api.tls.TlsContexts;
import io.quorate.api.tls.TlsPolicy;
import io.quorate.api.tls.pem.Pem;
import io.quorate.api.tls.x509.CommonName;
import io.quorate.cli.ProxyProvider.Cryptography;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagType;
import io.quorate.cli.flag.FlagValues;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

import javax.net.ssl.SSLContext;

/**
 * Defines the flags of {@code etcd grpc-proxy start} and converts them to a {@link ProxyConfig}.
 */
final class ProxyFlags {
    private static final System.Logger LOG = System.getLogger("io.quorate.proxy");

    private static final int DEFAULT_MAX_SEND_BYTES = 1536 << 10;

    /** The default receive limit of a grpc-go server. */
    private static final int MAX_REQUEST_BYTES = 4 << 20;

    private static final Duration DIAL_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration GRPC_KEEP_ALIVE_TIMEOUT = Duration.ofSeconds(20);

    /** As long as the 100 retries of etcd's client take, at 25 ms each. */
    private static final Duration RETRY_TIMEOUT = Duration.ofMillis(2_500);

    private static final int CLIENT_PORT = Product.CURRENT.clientPort();
    private static final String LEASING_FLAG = "experimental-leasing-prefix";
    private static final String PPROF_FLAG = "enable-pprof";

    static final Flag[] ALL = {
        // Client-facing flags.
        text("listen-addr", "127.0.0.1:23790", "host:port on which the proxy accepts clients"),
        text(
                "metrics-addr",
                "",
                "additional URL that serves only the metrics and health endpoints"),
        text("cert-file", "", "TLS certificate that the proxy presents to clients"),
        text("key-file", "", "private key for --cert-file"),
        text("key-passphrase-file", "", "file with the passphrase of --key-file and --key"),
        text(
                "trusted-ca-file",
                "",
                "CA bundle for client certificates; if set, clients must present one"),
        text("client-crl-file", "", "revocation lists (CRLs) checked against client certificates"),
        Flag.bool("auto-tls", "serve TLS with a generated self-signed certificate"),
        Flag.of(
                "self-signed-cert-validity",
                FlagType.UINT,
                "1",
                "lifetime of the --auto-tls certificate, in years"),
        Flag.of(
                "listen-cipher-suites",
                FlagType.STRINGS,
                "",
                "TLS cipher suites offered to clients, by Go name; empty for the JVM's defaults"),
        text(
                "tls-min-version",
                "TLS1.2",
                "lowest TLS version accepted from clients: TLS1.2 or TLS1.3"),
        text(
                "tls-max-version",
                "",
                "highest TLS version accepted from clients; empty for no limit"),
        duration(
                "grpc-keepalive-min-time",
                "5s",
                "shortest allowed interval between a client's keep-alive pings"),
        duration(
                "grpc-keepalive-interval",
                "2h0m0s",
                "idle time after which the proxy pings a client"),
        duration(
                "grpc-keepalive-timeout",
                "20s",
                "time to wait for a client's ping acknowledgement before disconnecting"),
        Flag.of(
                "max-concurrent-streams",
                FlagType.UINT,
                "4294967295",
                "limit on open HTTP/2 streams per client connection"),
        text("data-dir", "default.proxy", "directory in which --auto-tls stores its certificate"),
        // Cluster-facing flags.
        Flag.of(
                "endpoints",
                FlagType.STRINGS,
                "127.0.0.1:" + Product.CURRENT.clientPort(),
                "client addresses of the cluster's members, comma-separated"),
        text("discovery-srv", "", "domain whose DNS SRV records list the members"),
        text(
                "discovery-srv-name",
                "",
                "SRV service name suffix that selects one of the domain's clusters"),
        Flag.bool("insecure-discovery", "also use SRV records of members without TLS"),
        duration(
                "endpoints-auto-sync-interval",
                "0s",
                "interval for refreshing the endpoints from the member list; 0 disables it"),
        text(
                "cert",
                "",
                "TLS client certificate that the proxy presents to members; must not have a Common"
                        + " Name"),
        text("key", "", "private key for --cert"),
        text("cacert", "", "CA bundle for the members' server certificates"),
        Flag.bool(
                "insecure-skip-tls-verify",
                "do not verify the members' certificates; for testing only"),
        duration(
                "dial-keepalive-time",
                "0s",
                "idle time after which the proxy pings a member; 0 disables pings"),
        duration(
                "dial-keepalive-timeout",
                "20s",
                "time to wait for a member's ping acknowledgement before disconnecting"),
        Flag.bool("permit-without-stream", "ping members even when no RPC is active"),
        Flag.of(
                "max-send-bytes",
                FlagType.INT,
                "" + DEFAULT_MAX_SEND_BYTES,
                "size limit for requests sent to members, in bytes"),
        Flag.of(
                "max-recv-bytes",
                FlagType.INT,
                "" + Integer.MAX_VALUE,
                "size limit for responses received from members, in bytes"),
        text("namespace", "", "key prefix to which the proxy's clients are confined"),
        Flag.bool(
                "experimental-serializable-ordering",
                "keep serializable reads monotonic across members"),
        text(LEASING_FLAG, "", "not supported"),
        // Registration and diagnostics.
        text(
                "advertise-client-url",
                "127.0.0.1:23790",
                "proxy address that clients receive in the member list"),
        text(
                "resolver-prefix",
                "",
                "key prefix under which the proxies of a cluster register themselves"),
        Flag.of("resolver-ttl", FlagType.INT, "0", "TTL of the proxy's registration, in seconds"),
        Flag.bool("experimental-enable-grpc-logging", "log every RPC"),
        Flag.bool(PPROF_FLAG, "ignored; profile the proxy with JDK Flight Recorder instead"),
        Flag.string(
                "crypto-plugin",
                "plugin that supplies the JCA and JSSE providers, such as conscrypt or fips"),
        Flag.string(
                "plugins-dir",
                "directory that contains the --crypto-plugin (default: plugins in the installation"
                        + " directory)"),
        Flag.bool("debug", "log at debug level"),
    };

    private final FlagValues values;

    private ProxyFlags(FlagValues values) {
        this.values = values;
    }

    private static Flag text(String name, String defaultValue, String usage) {
        return Flag.of(name, FlagType.STRING, defaultValue, usage);
    }

    private static Flag duration(String name, String defaultValue, String usage) {
        return Flag.of(name, FlagType.DURATION, defaultValue, usage);
    }

    /**
     * Installs the cryptography plugin that the flags select.
     *
     * @throws ConfigException if the plugin or its directory is missing
     */
    static void installCryptography(FlagValues values, Cryptography cryptography) {
        ProxyFlags flags = new ProxyFlags(values);
        Optional<Path> directory = flags.optionalPath("plugins-dir");
        if (directory.isPresent() && !Files.isDirectory(directory.get())) {
            throw new ConfigException("--plugins-dir=" + directory.get() + " is not a directory");
        }
        cryptography.install(
                Optional.of(flags.text("crypto-plugin")).filter(name -> !name.isEmpty()),
                directory);
    }

    /**
     * Returns the configuration that the flags describe. Loads certificates, and generates one for
     * {@code --auto-tls}.
     *
     * @throws ConfigException if a flag is invalid, with etcd's message where it has one
     */
    static ProxyConfig toConfig(FlagValues values) {
        ProxyFlags flags = new ProxyFlags(values);
        try {
            Optional<ProxyConfig.Registry> registry = flags.registryConfig();
            flags.checkUnsupportedFlags();
            return new ProxyConfig(
                    flags.listenerConfig(flags.tlsPolicy()),
                    new ProxyConfig.UpstreamConfig(
                            flags.clientConfig(),
                            values.getDuration("endpoints-auto-sync-interval"),
                            flags.text("namespace"),
                            values.getBoolean("experimental-serializable-ordering")),
                    flags.text("advertise-client-url"),
                    registry);
        } catch (IOException
                | GeneralSecurityException
                | IllegalArgumentException
                | InvalidValueException e) {
            throw new ConfigException(String.valueOf(e.getMessage()), e);
        }
    }

    /** Returns the registration settings, or empty if {@code --resolver-prefix} is not set. */
    private Optional<ProxyConfig.Registry> registryConfig() {
        String prefix = text("resolver-prefix");
        long ttl = values.getLong("resolver-ttl");
        if (!prefix.isEmpty() && ttl < 1) {
            throw new ConfigException("invalid resolver-ttl " + ttl);
        }
        if (prefix.isEmpty() && ttl > 0) {
            throw new ConfigException("invalid resolver-prefix \"\"");
        }
        if (!prefix.isEmpty() && text("advertise-client-url").isEmpty()) {
            throw new ConfigException("invalid advertise-client-url \"\"");
        }
        return prefix.isEmpty()
                ? Optional.empty()
                : Optional.of(new ProxyConfig.Registry(prefix, ttl));
    }

    private void checkUnsupportedFlags() {
        if (!text(LEASING_FLAG).isEmpty()) {
            throw new ConfigException("--" + LEASING_FLAG + " is not supported; remove the flag");
        }
        if (values.getBoolean(PPROF_FLAG)) {
            LOG.log(
                    Level.WARNING,
                    "flag has no effect in this release",
                    LogFields.of("flag", "--" + PPROF_FLAG));
        }
    }

    // ---- listener

    private TlsPolicy tlsPolicy() {
        String minVersion = text("tls-min-version");
        String maxVersion = text("tls-max-version");
        if (values.getBoolean("auto-tls") && values.getLong("self-signed-cert-validity") == 0) {
            throw new ConfigException(
                    "selfSignedCertValidity is invalid,it should be greater than 0");
        }
        checkTlsVersion("tls-min-version", minVersion);
        checkTlsVersion("tls-max-version", maxVersion);
        return new TlsPolicy(minVersion, maxVersion, values.getList("listen-cipher-suites"));
    }

    private static void checkTlsVersion(String flag, String version) {
        try {
            new TlsPolicy(version, "", List.of());
        } catch (IllegalArgumentException e) {
            throw new ConfigException(flag + " is invalid: " + e.getMessage(), e);
        }
    }

    private ProxyConfig.ListenerConfig listenerConfig(TlsPolicy policy)
            throws IOException, GeneralSecurityException {
        String address = text("listen-addr");
        if (address.startsWith(":")) {
            address = "0.0.0.0" + address;
        }
        TlsConfig tlsConfig = listenerTlsConfig(address);
        Optional<TlsContexts> tls =
                tlsConfig.isEmpty()
                        ? Optional.empty()
                        : Optional.of(new TlsContexts(tlsConfig, policy));
        List<MemberUrl> metricsUrls = MemberUrl.parseList(text("metrics-addr"));
        if (tls.isEmpty() && metricsUrls.stream().anyMatch(MemberUrl::isSecure)) {
            throw new ConfigException(
                    "--metrics-addr "
                            + text("metrics-addr")
                            + " requires a certificate; set --cert-file and --key-file, or"
                            + " --auto-tls");
        }
        return new ProxyConfig.ListenerConfig(
                MemberUrl.parse((tls.isPresent() ? "https://" : "http://") + address),
                metricsUrls,
                tls,
                GrpcServerSettings.DEFAULTS
                        .withMemory(
                                new ServerMemory(
                                        MemoryBudget.ofMaxHeap(), new ProxyRequestClassifier()))
                        .withMaxMessageBytes(MAX_REQUEST_BYTES)
                        .withMaxConcurrentStreams(maxConcurrentStreams())
                        .withKeepAlive(
                                values.getDuration("grpc-keepalive-min-time"),
                                values.getDuration("grpc-keepalive-interval"),
                                values.getDuration("grpc-keepalive-timeout")),
                values.getBoolean("experimental-enable-grpc-logging"));
    }

    private long maxConcurrentStreams() {
        long value = values.getLong("max-concurrent-streams");
        return value <= 0 || value > GrpcServerSettings.UNLIMITED_STREAMS
                ? GrpcServerSettings.UNLIMITED_STREAMS
                : value;
    }

    private TlsConfig listenerTlsConfig(String address)
            throws IOException, GeneralSecurityException {
        Optional<Path> certificate = optionalPath("cert-file");
        Optional<Path> key = optionalPath("key-file");
        Optional<Path> trustedCa = optionalPath("trusted-ca-file");
        boolean hasTlsFiles = certificate.isPresent() || key.isPresent() || trustedCa.isPresent();
        if (!hasTlsFiles && values.getBoolean("auto-tls")) {
            Path directory = Path.of(text("data-dir"), "fixtures", "proxy");
            String host = MemberUrl.parse("https://" + address).host();
            return TlsConfig.forSelfSigned(
                    SelfSignedCertificates.loadOrGenerate(
                            directory, List.of(host), values.getLong("self-signed-cert-validity")));
        }
        if (hasTlsFiles && (certificate.isEmpty() || key.isEmpty())) {
            throw incompleteKeyPairError(text("key-file"), text("cert-file"));
        }
        return new TlsConfig(
                        certificate,
                        key,
                        Optional.empty(),
                        Optional.empty(),
                        trustedCa,
                        false,
                        optionalPath("client-crl-file"),
                        List.of(),
                        List.of(),
                        false,
                        false)
                .withKeyPassphraseFile(optionalPath("key-passphrase-file"));
    }

    // ---- upstream

    private ClientConfig clientConfig() throws IOException, GeneralSecurityException {
        Duration pingTimeout = values.getDuration("dial-keepalive-timeout");
        ClientConfig.Builder config =
                ClientConfig.builder()
                        .connectTimeout(DIAL_TIMEOUT)
                        .retryTimeout(RETRY_TIMEOUT)
                        .keepAlive(
                                values.getDuration("dial-keepalive-time"),
                                pingTimeout.isZero() ? GRPC_KEEP_ALIVE_TIMEOUT : pingTimeout)
                        .keepAliveWithoutCalls(values.getBoolean("permit-without-stream"))
                        .maxSendBytes(limitOrDefault("max-send-bytes", 2 << 20))
                        .maxReceiveBytes(limitOrDefault("max-recv-bytes", Integer.MAX_VALUE));
        Optional<ClientTlsConfig> tls = upstreamTlsConfig();
        if (tls.isPresent()) {
            // Load the files now, so that an error fails the start rather than the first RPC.
            tls.get().context();
            config.tls(tls.get());
        }
        return config.endpoints(endpoints()).build();
    }

    private List<String> endpoints() throws DnsException {
        String domain = text("discovery-srv");
        if (!domain.isEmpty()) {
            List<String> endpoints = discoverEndpoints(domain);
            if (!endpoints.isEmpty()) {
                return endpoints;
            }
            if (!values.isSet("endpoints")) {
                throw new ConfigException(
                        domain
                                + " has no secure SRV records; use --insecure-discovery to accept"
                                + " insecure ones, or set --endpoints");
            }
        }
        return values.getList("endpoints").stream()
                .map(Latin1Strings::decodeUtf8)
                .map(endpoint -> GoUrl.withDefaultPort(endpoint.strip(), CLIENT_PORT))
                .toList();
    }

    /**
     * Returns the endpoints in the domain's SRV records. Those without TLS require {@code
     * --insecure-discovery}.
     */
    private List<String> discoverEndpoints(String domain) throws DnsException {
        List<String> endpoints =
                DnsResolver.SYSTEM
                        .lookupServices("etcd-client", text("discovery-srv-name"), domain)
                        .stream()
                        .filter(service ->
                                service.secure() || values.getBoolean("insecure-discovery"))
                        .map(service ->
                                service.scheme()
                                        + "://"
                                        + MemberUrl.hostPort(service.hostName(), service.port()))
                        .toList();
        LOG.log(
                Level.INFO,
                "discovered cluster from SRV",
                LogFields.of("srv-server", domain, "endpoints", endpoints));
        return endpoints;
    }

    private int limitOrDefault(String flag, int defaultLimit) {
        long value = values.getLong(flag);
        return value <= 0 ? defaultLimit : (int) Math.min(value, Integer.MAX_VALUE);
    }

    private Optional<ClientTlsConfig> upstreamTlsConfig()
            throws IOException, GeneralSecurityException {
        Optional<Path> certificate = optionalPath("cert");
        Optional<Path> key = optionalPath("key");
        Optional<Path> trustedCa = optionalPath("cacert");
        boolean skipVerify = values.getBoolean("insecure-skip-tls-verify");
        if (certificate.isEmpty() && key.isEmpty() && trustedCa.isEmpty() && !skipVerify) {
            return Optional.empty();
        }
        if (certificate.isPresent() != key.isPresent()) {
            throw incompleteKeyPairError(text("key"), text("cert"));
        }
        ClientTlsConfig files =
                ClientTlsConfig.builder()
                        .trustedCa(trustedCa.orElse(null))
                        .certificate(certificate.orElse(null))
                        .key(key.orElse(null))
                        .insecureSkipVerify(skipVerify)
                        .keyPassphraseFile(optionalPath("key-passphrase-file").orElse(null))
                        .build();
        if (certificate.isEmpty()) return Optional.of(files);
        Path file = certificate.get();
        try {
            rejectCommonName(Pem.certificates(file).getFirst(), file);
        } catch (CertificateException e) {
            throw new ConfigException(String.valueOf(e.getMessage()), e);
        }
        // Reports an unusable key at the start.
        var _ = files.context();
        // The file is read again for each connection.
        SSLContext context =
                TlsSockets.contextsOf(files).reloading(leaf -> checkReloaded(leaf, file));
        return Optional.of(ClientTlsConfig.builder().sslContext(context).build());
    }

    private static void checkReloaded(X509Certificate certificate, Path file)
            throws CertificateException {
        try {
            rejectCommonName(certificate, file);
        } catch (CertificateException e) {
            LOG.log(
                    Level.WARNING,
                    "not connecting to a member; replace the certificate",
                    LogFields.of("error", String.valueOf(e.getMessage())));
            throw e;
        }
    }

    /**
     * Rejects a client certificate with a Common Name, because members would authenticate every
     * anonymous client of the proxy as that user.
     */
    private static void rejectCommonName(X509Certificate certificate, Path file)
            throws CertificateException {
        Optional<String> commonName = CommonName.of(certificate);
        if (commonName.isPresent()) {
            throw new CertificateException(
                    "cert has non empty Common Name ("
                            + commonName.get()
                            + "): "
                            + file
                            + "; members would authenticate every client of the proxy as that user");
        }
    }

    private static ConfigException incompleteKeyPairError(String key, String certificate) {
        return new ConfigException(
                "KeyFile and CertFile must both be present[key: %s, cert: %s]"
                        .formatted(Redaction.maskUrlCredentials(key), certificate));
    }

    private String text(String name) {
        return Latin1Strings.decodeUtf8(values.getString(name));
    }

    private Optional<Path> optionalPath(String name) {
        String path = text(name);
        return path.isEmpty() ? Optional.empty() : Optional.of(Path.of(path));
    }
}
