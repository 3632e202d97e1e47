package io.quorate.proxy;

import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.connection.ClientTlsConfig;
import io.quorate.api.common.ByteStrings;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.dns.DnsException;
import io.quorate.api.dns.DnsResolver;
import io.quorate.api.http.grpc.server.GrpcServerSettings;
import io.quorate.api.http.server.ConfigException;
import io.quorate.api.tls.SelfSignedCertificates;
import io.quorate.api.tls.TlsConfig;
import io.quorate.api.tls.TlsContexts;
import io.quorate.api.tls.TlsPolicy;
import io.quorate.api.tls.x509.CommonName;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagType;
import io.quorate.cli.flag.FlagValues;

import java.io.IOException;
import java.io.InputStream;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The flags of {@code etcd grpc-proxy start} and what they mean (GP-01 to GP-03, GP-19). */
final class ProxyFlags {
    private static final System.Logger LOG = System.getLogger("io.quorate.proxy");

    private static final int DEFAULT_MAX_SEND_BYTES = 1536 << 10;

    /** What grpc-go takes from a client when it is not told otherwise. */
    private static final int MAX_REQUEST_BYTES = 4 << 20;

    private static final Duration DIAL_TIMEOUT = Duration.ofSeconds(5);

    private static final String LEASING = "experimental-leasing-prefix";
    private static final String PPROF = "enable-pprof";

    static final Flag[] ALL = {
        // Clients.
        text("listen-addr", "127.0.0.1:23790", "where clients connect"),
        text("metrics-addr", "", "one more URL for /metrics and /health"),
        text("cert-file", "", "certificate that the proxy shows its clients"),
        text("key-file", "", "key of that certificate"),
        text("trusted-ca-file", "", "clients must have a certificate of this authority"),
        text("client-crl-file", "", "clients' certificates that were revoked"),
        Flag.bool("auto-tls", "serve TLS with a certificate made on the spot"),
        Flag.of("self-signed-cert-validity", FlagType.UINT, "1", "years that such a one is valid"),
        Flag.of(
                "listen-cipher-suites",
                FlagType.STRINGS,
                "",
                "cipher suites for clients, in Go's names; without any the JVM chooses"),
        text("tls-min-version", "TLS1.2", "oldest TLS version for clients: TLS1.2 or TLS1.3"),
        text("tls-max-version", "", "newest TLS version for clients; empty for no limit"),
        duration("grpc-keepalive-min-time", "5s", "least time between two pings of a client"),
        duration("grpc-keepalive-interval", "2h0m0s", "silence after which a client is pinged"),
        duration("grpc-keepalive-timeout", "20s", "how long to wait for its answer"),
        Flag.of(
                "max-concurrent-streams",
                FlagType.UINT,
                "4294967295",
                "calls that may be open on one connection"),
        text("data-dir", "default.proxy", "where --auto-tls keeps its certificate"),
        // The cluster.
        Flag.of("endpoints", FlagType.STRINGS, "127.0.0.1:2379", "members of the cluster"),
        text("discovery-srv", "", "domain whose SRV records name the members"),
        text("discovery-srv-name", "", "name of one cluster among several of that domain"),
        Flag.bool("insecure-discovery", "take members without TLS from SRV records too"),
        duration(
                "endpoints-auto-sync-interval", "0s", "how often to ask for the members; 0: never"),
        text("cert", "", "certificate that the proxy shows to members; without a common name"),
        text("key", "", "key of that certificate"),
        text("cacert", "", "members must have a certificate of this authority"),
        Flag.bool("insecure-skip-tls-verify", "trust any member; for tests only"),
        duration("dial-keepalive-time", "0s", "silence after which a member is pinged; 0: never"),
        duration("dial-keepalive-timeout", "20s", "how long to wait for its answer"),
        Flag.bool("permit-without-stream", "ping members even while no call is open"),
        Flag.of(
                "max-send-bytes",
                FlagType.INT,
                "" + DEFAULT_MAX_SEND_BYTES,
                "largest request for a member"),
        Flag.of(
                "max-recv-bytes",
                FlagType.INT,
                "" + Integer.MAX_VALUE,
                "largest answer taken from a member"),
        text("namespace", "", "prefix that the keys of this proxy's clients have at the members"),
        Flag.bool(
                "experimental-serializable-ordering",
                "serializable reads never go back, whichever member answers"),
        text(LEASING, "", "not supported"),
        // The proxy itself.
        text("advertise-client-url", "127.0.0.1:23790", "address of the proxy for its clients"),
        text("resolver-prefix", "", "where the proxies of a cluster register"),
        Flag.of(
                "resolver-ttl",
                FlagType.INT,
                "0",
                "seconds that a proxy which was killed stays registered"),
        Flag.bool("experimental-enable-grpc-logging", "log every call"),
        Flag.bool(PPROF, "accepted; the JVM has tools of its own"),
        Flag.bool("debug", "log what happens in detail"),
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
     * The configuration that the flags describe. Reads certificates, and makes one for {@code
     * --auto-tls}.
     *
     * @throws ConfigException in etcd's words where etcd has some
     */
    static ProxyConfig toConfig(FlagValues values) {
        ProxyFlags flags = new ProxyFlags(values);
        try {
            Optional<ProxyConfig.Registry> registry = flags.registry();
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
        } catch (NoSuchFileException e) {
            throw new ConfigException("open " + e.getFile() + ": no such file or directory", e);
        } catch (IOException
                | GeneralSecurityException
                | IllegalArgumentException
                | InvalidValueException e) {
            throw new ConfigException(String.valueOf(e.getMessage()), e);
        }
    }

    /** Where the proxy registers itself for resolvers, if it is to (GP-19). */
    private Optional<ProxyConfig.Registry> registry() {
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
        if (!text(LEASING).isEmpty()) {
            throw new ConfigException(
                    "--" + LEASING + " is not supported; leave it out: all reads go to members");
        }
        if (values.getBoolean(PPROF)) {
            LOG.log(
                    Level.WARNING,
                    "flag has no effect in this release",
                    LogFields.of("flag", "--" + PPROF));
        }
    }

    // ---- clients

    private TlsPolicy tlsPolicy() {
        String minVersion = text("tls-min-version");
        String maxVersion = text("tls-max-version");
        if (values.getBoolean("auto-tls") && values.getLong("self-signed-cert-validity") == 0) {
            throw new ConfigException(
                    "selfSignedCertValidity is invalid,it should be greater than 0");
        }
        checkVersion("tls-min-version", minVersion);
        checkVersion("tls-max-version", maxVersion);
        return new TlsPolicy(minVersion, maxVersion, values.getList("listen-cipher-suites"));
    }

    private static void checkVersion(String flag, String version) {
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
        TlsConfig files = listenFiles(address);
        Optional<TlsContexts> tls =
                files.isEmpty() ? Optional.empty() : Optional.of(new TlsContexts(files, policy));
        List<MemberUrl> metrics = MemberUrl.parseList(text("metrics-addr"));
        if (tls.isEmpty() && metrics.stream().anyMatch(MemberUrl::isSecure)) {
            throw new ConfigException(
                    "--metrics-addr "
                            + text("metrics-addr")
                            + " needs a certificate: give --cert-file and --key-file, or"
                            + " --auto-tls");
        }
        return new ProxyConfig.ListenerConfig(
                MemberUrl.parse((tls.isPresent() ? "https://" : "http://") + address),
                metrics,
                tls,
                GrpcServerSettings.DEFAULTS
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

    private TlsConfig listenFiles(String address) throws IOException, GeneralSecurityException {
        Optional<Path> certificate = file("cert-file");
        Optional<Path> key = file("key-file");
        Optional<Path> trustedCa = file("trusted-ca-file");
        boolean hasFiles = certificate.isPresent() || key.isPresent() || trustedCa.isPresent();
        if (!hasFiles && values.getBoolean("auto-tls")) {
            Path directory = Path.of(text("data-dir"), "fixtures", "proxy");
            String host = MemberUrl.parse("https://" + address).host();
            return TlsConfig.of(
                    SelfSignedCertificates.loadOrGenerate(
                            directory, List.of(host), values.getLong("self-signed-cert-validity")));
        }
        if (hasFiles && (certificate.isEmpty() || key.isEmpty())) {
            throw incompleteKeyPair(text("key-file"), text("cert-file"));
        }
        return new TlsConfig(
                certificate,
                key,
                Optional.empty(),
                Optional.empty(),
                trustedCa,
                false,
                file("client-crl-file"),
                List.of(),
                List.of(),
                false,
                false);
    }

    // ---- the cluster

    private ClientConfig clientConfig() throws IOException, GeneralSecurityException {
        ClientConfig config =
                ClientConfig.of("127.0.0.1:2379")
                        .withTimeouts(DIAL_TIMEOUT, Duration.ZERO)
                        .withKeepAlive(
                                values.getDuration("dial-keepalive-time"),
                                values.getDuration("dial-keepalive-timeout"))
                        .withKeepAliveWithoutCalls(values.getBoolean("permit-without-stream"))
                        .withLimits(
                                limit("max-send-bytes", 2 << 20),
                                limit("max-recv-bytes", Integer.MAX_VALUE));
        Optional<ClientTlsConfig> tls = memberTls();
        if (tls.isPresent()) {
            // Read now, so that a mistake ends the start and not the first call.
            tls.get().context();
            config = config.withTls(tls.get());
        }
        return config.withEndpoints(endpoints());
    }

    private List<String> endpoints() throws DnsException {
        String domain = text("discovery-srv");
        if (!domain.isEmpty()) {
            List<String> endpoints = discover(domain);
            if (!endpoints.isEmpty()) {
                return endpoints;
            }
            if (!values.isSet("endpoints")) {
                throw new ConfigException(
                        "no SRV record of "
                                + domain
                                + " is secure; accept the others with --insecure-discovery, or"
                                + " name members with --endpoints");
            }
        }
        return values.getList("endpoints").stream()
                .map(ByteStrings::decodeUtf8)
                .map(String::strip)
                .toList();
    }

    /** What DNS tells of the members; without TLS only where that is wanted. */
    private List<String> discover(String domain) throws DnsException {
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

    private int limit(String flag, int defaultLimit) {
        long value = values.getLong(flag);
        return value <= 0 ? defaultLimit : (int) Math.min(value, Integer.MAX_VALUE);
    }

    private Optional<ClientTlsConfig> memberTls() throws IOException, GeneralSecurityException {
        Optional<Path> certificate = file("cert");
        Optional<Path> key = file("key");
        Optional<Path> trustedCa = file("cacert");
        boolean skipVerify = values.getBoolean("insecure-skip-tls-verify");
        if (certificate.isEmpty() && key.isEmpty() && trustedCa.isEmpty() && !skipVerify) {
            return Optional.empty();
        }
        if (certificate.isPresent() != key.isPresent()) {
            throw incompleteKeyPair(text("key"), text("cert"));
        }
        if (certificate.isPresent()) {
            rejectCommonName(certificate.get());
        }
        return Optional.of(
                new ClientTlsConfig(trustedCa, certificate, key, skipVerify, Optional.empty()));
    }

    /** Members would take all clients without a token for the user of that name (GP-12). */
    private static void rejectCommonName(Path certificate)
            throws IOException, GeneralSecurityException {
        try (InputStream in = Files.newInputStream(certificate)) {
            X509Certificate parsed =
                    (X509Certificate)
                            CertificateFactory.getInstance("X.509").generateCertificate(in);
            Optional<String> name = CommonName.of(parsed);
            if (name.isPresent()) {
                throw new ConfigException(
                        "cert has non empty Common Name ("
                                + name.get()
                                + "): "
                                + certificate
                                + "; members would take every client of the proxy for that user");
            }
        }
    }

    private static ConfigException incompleteKeyPair(String key, String certificate) {
        return new ConfigException(
                "KeyFile and CertFile must both be present[key: %s, cert: %s]"
                        .formatted(key, certificate));
    }

    private String text(String name) {
        return ByteStrings.decodeUtf8(values.getString(name));
    }

    private Optional<Path> file(String name) {
        String path = text(name);
        return path.isEmpty() ? Optional.empty() : Optional.of(Path.of(path));
    }
}
