package io.quorate.proxy;

import io.quorate.api.client.ClientConfig;
import io.quorate.api.client.Tls;
import io.quorate.api.dns.DnsException;
import io.quorate.api.dns.Resolver;
import io.quorate.api.grpc.ConnectionSettings;
import io.quorate.api.listener.ConfigException;
import io.quorate.api.text.BadValue;
import io.quorate.api.text.Bytes;
import io.quorate.api.text.LogFields;
import io.quorate.api.text.MemberUrl;
import io.quorate.api.tls.CommonName;
import io.quorate.api.tls.SelfSigned;
import io.quorate.api.tls.TlsContexts;
import io.quorate.api.tls.TlsFiles;
import io.quorate.api.tls.TlsRange;
import io.quorate.cli.Flag;
import io.quorate.cli.FlagType;
import io.quorate.cli.FlagValues;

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

    private static final int SEND_BYTES = 1536 << 10;

    /** What grpc-go takes from a client when it is not told otherwise. */
    private static final int REQUEST_BYTES_MAX = 4 << 20;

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
        Flag.toggle("auto-tls", "serve TLS with a certificate made on the spot"),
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
        Flag.toggle("insecure-discovery", "take members without TLS from SRV records too"),
        duration(
                "endpoints-auto-sync-interval", "0s", "how often to ask for the members; 0: never"),
        text("cert", "", "certificate that the proxy shows to members; without a common name"),
        text("key", "", "key of that certificate"),
        text("cacert", "", "members must have a certificate of this authority"),
        Flag.toggle("insecure-skip-tls-verify", "trust any member; for tests only"),
        duration("dial-keepalive-time", "0s", "silence after which a member is pinged; 0: never"),
        duration("dial-keepalive-timeout", "20s", "how long to wait for its answer"),
        Flag.toggle("permit-without-stream", "ping members even while no call is open"),
        Flag.of("max-send-bytes", FlagType.INT, "" + SEND_BYTES, "largest request for a member"),
        Flag.of(
                "max-recv-bytes",
                FlagType.INT,
                "" + Integer.MAX_VALUE,
                "largest answer taken from a member"),
        text("namespace", "", "prefix that the keys of this proxy's clients have at the members"),
        Flag.toggle(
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
        Flag.toggle("experimental-enable-grpc-logging", "log every call"),
        Flag.toggle(PPROF, "accepted; the JVM has tools of its own"),
        Flag.toggle("debug", "log what happens in detail"),
    };

    private final FlagValues values;

    private ProxyFlags(FlagValues values) {
        this.values = values;
    }

    private static Flag text(String name, String initial, String usage) {
        return Flag.of(name, FlagType.STRING, initial, usage);
    }

    private static Flag duration(String name, String initial, String usage) {
        return Flag.of(name, FlagType.DURATION, initial, usage);
    }

    /**
     * The configuration that the flags describe. Reads certificates, and makes one for {@code
     * --auto-tls}.
     *
     * @throws ConfigException in etcd's words where etcd has some
     */
    static ProxyConfig read(FlagValues values) {
        ProxyFlags flags = new ProxyFlags(values);
        try {
            Optional<ProxyConfig.Registry> registry = flags.registry();
            flags.checkRest();
            return new ProxyConfig(
                    flags.front(flags.tlsRange()),
                    new ProxyConfig.Back(
                            flags.members(),
                            values.duration("endpoints-auto-sync-interval"),
                            flags.text("namespace"),
                            values.on("experimental-serializable-ordering")),
                    flags.text("advertise-client-url"),
                    registry);
        } catch (NoSuchFileException e) {
            throw new ConfigException("open " + e.getFile() + ": no such file or directory", e);
        } catch (IOException | GeneralSecurityException | IllegalArgumentException | BadValue e) {
            throw new ConfigException(String.valueOf(e.getMessage()), e);
        }
    }

    /** Where the proxy registers itself for resolvers, if it is to (GP-19). */
    private Optional<ProxyConfig.Registry> registry() {
        String prefix = text("resolver-prefix");
        long ttl = values.number("resolver-ttl");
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

    private void checkRest() {
        if (!text(LEASING).isEmpty()) {
            throw new ConfigException(
                    "--" + LEASING + " is not supported; leave it out: all reads go to members");
        }
        if (values.on(PPROF)) {
            LOG.log(
                    Level.WARNING,
                    "flag has no effect in this release",
                    LogFields.of("flag", "--" + PPROF));
        }
    }

    // ---- clients

    private TlsRange tlsRange() {
        String oldest = text("tls-min-version");
        String newest = text("tls-max-version");
        if (values.on("auto-tls") && values.number("self-signed-cert-validity") == 0) {
            throw new ConfigException(
                    "selfSignedCertValidity is invalid,it should be greater than 0");
        }
        checkVersion("tls-min-version", oldest);
        checkVersion("tls-max-version", newest);
        return new TlsRange(oldest, newest, values.list("listen-cipher-suites"));
    }

    private static void checkVersion(String flag, String version) {
        try {
            new TlsRange(version, "", List.of());
        } catch (IllegalArgumentException e) {
            throw new ConfigException(flag + " is invalid: " + e.getMessage(), e);
        }
    }

    private ProxyConfig.Front front(TlsRange range) throws IOException, GeneralSecurityException {
        String address = text("listen-addr");
        if (address.startsWith(":")) {
            address = "0.0.0.0" + address;
        }
        TlsFiles files = listenFiles(address);
        Optional<TlsContexts> tls =
                files.isEmpty() ? Optional.empty() : Optional.of(new TlsContexts(files, range));
        List<MemberUrl> metrics = MemberUrl.parseList(text("metrics-addr"));
        if (tls.isEmpty() && metrics.stream().anyMatch(MemberUrl::secure)) {
            throw new ConfigException(
                    "--metrics-addr "
                            + text("metrics-addr")
                            + " needs a certificate: give --cert-file and --key-file, or"
                            + " --auto-tls");
        }
        return new ProxyConfig.Front(
                MemberUrl.parse((tls.isPresent() ? "https://" : "http://") + address),
                metrics,
                tls,
                ConnectionSettings.DEFAULTS
                        .withMaxMessageBytes(REQUEST_BYTES_MAX)
                        .withMaxConcurrentStreams(streams())
                        .withKeepAlive(
                                values.duration("grpc-keepalive-min-time"),
                                values.duration("grpc-keepalive-interval"),
                                values.duration("grpc-keepalive-timeout")),
                values.on("experimental-enable-grpc-logging"));
    }

    private long streams() {
        long given = values.number("max-concurrent-streams");
        return given <= 0 || given > ConnectionSettings.UNLIMITED_STREAMS
                ? ConnectionSettings.UNLIMITED_STREAMS
                : given;
    }

    private TlsFiles listenFiles(String address) throws IOException, GeneralSecurityException {
        Optional<Path> certificate = file("cert-file");
        Optional<Path> key = file("key-file");
        Optional<Path> trustedCa = file("trusted-ca-file");
        boolean given = certificate.isPresent() || key.isPresent() || trustedCa.isPresent();
        if (!given && values.on("auto-tls")) {
            Path folder = Path.of(text("data-dir"), "fixtures", "proxy");
            String host = MemberUrl.parse("https://" + address).host();
            return TlsFiles.of(
                    SelfSigned.in(
                            folder, List.of(host), values.number("self-signed-cert-validity")));
        }
        if (given && (certificate.isEmpty() || key.isEmpty())) {
            throw keyWithoutCertificate(text("key-file"), text("cert-file"));
        }
        return new TlsFiles(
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

    private ClientConfig members() throws IOException, GeneralSecurityException {
        ClientConfig config =
                ClientConfig.of("127.0.0.1:2379")
                        .withTimeouts(DIAL_TIMEOUT, Duration.ZERO)
                        .withKeepAlive(
                                values.duration("dial-keepalive-time"),
                                values.duration("dial-keepalive-timeout"))
                        .withKeepAliveWithoutCalls(values.on("permit-without-stream"))
                        .withLimits(
                                limit("max-send-bytes", 2 << 20),
                                limit("max-recv-bytes", Integer.MAX_VALUE));
        Optional<Tls> tls = memberTls();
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
            List<String> found = discovered(domain);
            if (!found.isEmpty()) {
                return found;
            }
            if (!values.given("endpoints")) {
                throw new ConfigException(
                        "no SRV record of "
                                + domain
                                + " is secure; accept the others with --insecure-discovery, or"
                                + " name members with --endpoints");
            }
        }
        return values.list("endpoints").stream().map(Bytes::toText).map(String::strip).toList();
    }

    /** What DNS tells of the members; without TLS only where that is wanted. */
    private List<String> discovered(String domain) throws DnsException {
        List<String> found =
                Resolver.SYSTEM.services("etcd-client", text("discovery-srv-name"), domain).stream()
                        .filter(service -> service.secure() || values.on("insecure-discovery"))
                        .map(service ->
                                service.scheme()
                                        + "://"
                                        + MemberUrl.hostPort(service.hostName(), service.port()))
                        .toList();
        LOG.log(
                Level.INFO,
                "discovered cluster from SRV",
                LogFields.of("srv-server", domain, "endpoints", found));
        return found;
    }

    private int limit(String flag, int otherwise) {
        long given = values.number(flag);
        return given <= 0 ? otherwise : (int) Math.min(given, Integer.MAX_VALUE);
    }

    private Optional<Tls> memberTls() throws IOException, GeneralSecurityException {
        Optional<Path> certificate = file("cert");
        Optional<Path> key = file("key");
        Optional<Path> trustedCa = file("cacert");
        boolean trustsAnybody = values.on("insecure-skip-tls-verify");
        if (certificate.isEmpty() && key.isEmpty() && trustedCa.isEmpty() && !trustsAnybody) {
            return Optional.empty();
        }
        if (certificate.isPresent() != key.isPresent()) {
            throw keyWithoutCertificate(text("key"), text("cert"));
        }
        if (certificate.isPresent()) {
            refuseCommonName(certificate.get());
        }
        return Optional.of(new Tls(trustedCa, certificate, key, trustsAnybody, Optional.empty()));
    }

    /** Members would take all clients without a token for the user of that name (GP-12). */
    private static void refuseCommonName(Path certificate)
            throws IOException, GeneralSecurityException {
        try (InputStream in = Files.newInputStream(certificate)) {
            X509Certificate own =
                    (X509Certificate)
                            CertificateFactory.getInstance("X.509").generateCertificate(in);
            Optional<String> name = CommonName.of(own);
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

    private static ConfigException keyWithoutCertificate(String key, String certificate) {
        return new ConfigException(
                "KeyFile and CertFile must both be present[key: %s, cert: %s]"
                        .formatted(key, certificate));
    }

    private String text(String name) {
        return Bytes.toText(values.text(name));
    }

    private Optional<Path> file(String name) {
        String path = text(name);
        return path.isEmpty() ? Optional.empty() : Optional.of(Path.of(path));
    }
}
