package io.quorate.etcd.config;

import io.quorate.api.common.GoFormat;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.Redaction;
import io.quorate.api.common.RotatingFile;
import io.quorate.api.http.server.ConfigException;
import io.quorate.api.tls.TlsConfig;
import io.quorate.api.tls.TlsPolicy;
import io.quorate.engine.auth.TokenConfig;
import io.quorate.engine.node.config.MaintenanceConfig;
import io.quorate.engine.node.config.MaintenanceConfig.AutoCompaction;
import io.quorate.engine.node.config.MaintenanceConfig.CompactionThrottle;
import io.quorate.engine.node.config.MaintenanceConfig.CorruptCheck;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.config.ServerConfig.Addresses;
import io.quorate.engine.server.config.ServerConfig.Audit;
import io.quorate.engine.server.config.ServerConfig.Auth;
import io.quorate.engine.server.config.ServerConfig.Bootstrap;
import io.quorate.engine.server.config.ServerConfig.Cluster;
import io.quorate.engine.server.config.ServerConfig.DiscoveryRegistry;
import io.quorate.engine.server.config.ServerConfig.HostOptions;
import io.quorate.engine.server.config.ServerConfig.Http;
import io.quorate.engine.server.config.ServerConfig.Limits;
import io.quorate.engine.server.config.ServerConfig.Policies;
import io.quorate.engine.server.config.ServerConfig.Raft;
import io.quorate.engine.server.config.ServerConfig.Security;
import io.quorate.engine.server.config.ServerConfig.Storage;
import io.quorate.engine.service.discovery.TokenLimits;
import io.quorate.engine.service.policy.RequestLimit;
import io.quorate.etcd.flags.AdmissionFlags;
import io.quorate.etcd.flags.BackupFlags;
import io.quorate.etcd.flags.ExperimentalFlags;
import io.quorate.etcd.flags.ExtensionFlags;
import io.quorate.etcd.flags.FeatureGates;
import io.quorate.etcd.flags.ObservabilityFlags;
import io.quorate.etcd.flags.ParsedFlags;
import io.quorate.etcd.flags.ServerFlag;
import io.quorate.etcd.flags.ServerFlag.Support;
import io.quorate.etcd.flags.ServerFlags;
import io.quorate.etcd.format.GoDurations;
import io.quorate.etcd.format.MemorySizes;
import io.quorate.etcd.logging.Log;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Builds a {@link ServerConfig} from flag values. Runs etcd's checks in etcd's order, so that both
 * report the same error first when a configuration has several.
 */
public final class ServerConfigFactory {
    private static final String DEFAULT_NAME = "default";
    private static final String DEFAULT_INITIAL_CLUSTER = "default=http://localhost:2380";

    private final ParsedFlags values;
    private final boolean fromFile;
    private final Log log;

    private ServerConfigFactory(ParsedFlags values, boolean fromFile, Log log) {
        this.values = values;
        this.fromFile = fromFile;
        this.log = log;
    }

    /**
     * Configures logging, validates the values and builds the configuration.
     *
     * @param fromFile whether the values come from a configuration file rather than from flags and
     *     the environment
     * @param home the installation directory, whose {@code plugins} subdirectory is the default
     *     plugin directory
     * @throws ConfigException if the configuration is invalid; the message is meant for the
     *     operator
     */
    public static ServerConfig build(
            ParsedFlags values, boolean fromFile, Optional<Path> home, Log log) {
        return build(values, fromFile, home, log, List.of("etcd"));
    }

    /**
     * Builds the configuration, with the command line to publish at {@code /debug/vars}.
     *
     * @param commandLine the arguments, with secrets redacted
     */
    public static ServerConfig build(
            ParsedFlags values,
            boolean fromFile,
            Optional<Path> home,
            Log log,
            List<String> commandLine) {
        return new ServerConfigFactory(values, fromFile, log).build(home, commandLine);
    }

    private ServerConfig build(Optional<Path> home, List<String> commandLine) {
        configureLogging();
        for (ServerFlag flag : ExperimentalFlags.translate(values)) {
            log.warn("flag is deprecated", "flag-name", flag.name(), "hint", flag.help());
        }
        Addresses addresses = buildAddresses();
        DiscoverySelection.validateFlags(values);
        Raft raft = buildRaftConfig();
        if (isAdvertiseClientUrlMissing()) {
            throw new ConfigException(
                    "--advertise-client-urls is required when --listen-client-urls is set"
                            + " explicitly");
        }
        checkCompactionFlags();
        rejectUnsupportedFlags();
        rejectPublishedCredentials();
        String name = values.string("name");
        warnIfDefaultName(name);
        TlsPolicy tlsPolicy = tlsPolicy();
        warnAboutIgnoredFlags();
        Addresses effectiveAddresses = advertiseDefaultHost(addresses);
        return new ServerConfig(
                name,
                dataDir(name),
                pathValue("wal-dir"),
                effectiveAddresses,
                buildBootstrapConfig(name, effectiveAddresses),
                raft,
                buildLimits(),
                buildMaintenanceConfig(),
                buildStorageConfig(home),
                buildClusterConfig(),
                new Http(
                        corsOrigins(),
                        new HashSet<>(values.list("host-whitelist")),
                        values.bool("enable-grpc-gateway"),
                        ExtensionFlags.of(values, DistributionDefaults.read(home)),
                        discoveryRegistry(),
                        commandLine),
                buildSecurityConfig(tlsPolicy),
                buildAuthConfig(),
                new HostOptions(
                        values.bool("socket-reuse-port"),
                        values.bool("memory-mlock"),
                        values.integer("bootstrap-defrag-threshold-megabytes"),
                        memoryLimitBytes()),
                new Policies(
                        buildAuditConfig(),
                        requestLimits(),
                        AdmissionFlags.of(values),
                        ObservabilityFlags.tracing(values, log)),
                BackupFlags.of(values),
                FeatureGates.list(featureGates()));
    }

    /**
     * Returns the memory limit for which {@code bin/etcd} has sized the JVM, or 0 if there is none.
     * The script reads {@code --memory-limit} itself, with a much simpler parser.
     */
    private long memoryLimitBytes() {
        long appliedBytes = Long.getLong("quorate.memory.limit", 0);
        long configuredBytes = MemorySizes.parse(values.string("memory-limit"));
        if (configuredBytes > 0 && (appliedBytes == 0 || appliedBytes > configuredBytes)) {
            throw new ConfigException(
                    "the JVM was not sized for --memory-limit; start the server with bin/etcd, and"
                            + " in a configuration file, which must be a regular file, write the"
                            + " setting on one line as \"memory-limit: 512MiB\"");
        }
        return appliedBytes;
    }

    /**
     * Returns the CORS origins. The flag defaults to {@code *}, as in etcd, but only an explicit
     * {@code *} allows all origins.
     */
    private Set<String> corsOrigins() {
        Set<String> origins = new HashSet<>(values.list("cors"));
        if (!values.isSet("cors")) origins.remove("*");
        return origins;
    }

    private void configureLogging() {
        switch (values.string("logger")) {
            case "zap" -> {}
            case "capnslog" -> throw new ConfigException("--logger=capnslog is removed in v3.5");
            default ->
                    throw new ConfigException(
                            "unknown logger option \"" + values.string("logger") + "\"");
        }
        Log.Settings settings =
                new Log.Settings(
                        Log.Level.parse(values.string("log-level")),
                        Log.Format.parse(values.string("log-format")));
        Optional<RotatingFile.RotationConfig> rotation = Optional.empty();
        if (values.bool("enable-log-rotation")) {
            checkRotationOutputs(values.list("log-outputs"));
            rotation = Optional.of(rotationConfig("log-rotation-config-json"));
        }
        log.configure(settings, values.list("log-outputs"), rotation);
    }

    private RotatingFile.RotationConfig rotationConfig(String flag) {
        try {
            return RotatingFile.RotationConfig.parse(values.string(flag));
        } catch (IllegalArgumentException e) {
            throw new ConfigException(String.valueOf(e.getMessage()), e);
        }
    }

    /**
     * Checks that the outputs include exactly one file to rotate, or consist of several standard
     * streams and no file.
     */
    private static void checkRotationOutputs(List<String> outputs) {
        Set<String> standardStreams = Set.of("default", "stderr", "stdout", "systemd/journal");
        long fileCount =
                outputs.stream().filter(output -> !standardStreams.contains(output)).count();
        if (fileCount == 1 || fileCount == 0 && outputs.size() > 1) return;
        throw new ConfigException(
                "--log-outputs requires a single file path when --log-rotate-config-json is"
                        + " defined");
    }

    private Addresses buildAddresses() {
        Addresses addresses =
                new Addresses(
                        urlsValue("listen-peer-urls"),
                        urlsValue("listen-client-urls"),
                        urlsValue("listen-client-http-urls"),
                        urlsValue("listen-metrics-urls"),
                        urlsValue("initial-advertise-peer-urls"),
                        isAdvertiseClientUrlMissing()
                                ? List.of()
                                : urlsValue("advertise-client-urls"));
        if (addresses.listenClientHttp().isEmpty()) {
            log.warn(
                    "Running http and grpc server on single port. This is not recommended for"
                            + " production.");
        }
        return addresses;
    }

    /** Returns the URLs of a flag, or its default if the value is empty. */
    private List<MemberUrl> urlsValue(String flag) {
        String text = values.string(flag);
        try {
            return MemberUrl.parseList(
                    text.isEmpty() ? ServerFlags.get(flag).defaultValue() : text);
        } catch (InvalidValueException e) {
            throw new ConfigException(String.valueOf(e.getMessage()), e);
        }
    }

    /**
     * Returns whether {@code --listen-client-urls} is set without {@code --advertise-client-urls}.
     * Always false for a configuration file, where that combination is allowed.
     */
    private boolean isAdvertiseClientUrlMissing() {
        return !fromFile
                && values.isSet("listen-client-urls")
                && !values.isSet("advertise-client-urls");
    }

    private Raft buildRaftConfig() {
        return new Raft(
                values.integer("snapshot-count"),
                values.integer("snapshot-catchup-entries"),
                Duration.ofMillis(values.integer("heartbeat-interval")),
                Duration.ofMillis(values.integer("election-timeout")),
                values.bool("pre-vote"),
                FeatureGates.isEnabled("LeaseCheckpoint", featureGates()));
    }

    private String featureGates() {
        return FeatureGates.normalize(values.string("feature-gates"));
    }

    private void checkCompactionFlags() {
        String mode = values.string("auto-compaction-mode");
        if (mode.isEmpty()) throw new ConfigException("undefined auto-compaction-mode");
        if (!mode.equals("periodic") && !mode.equals("revision")) {
            throw new ConfigException("unknown auto-compaction-mode \"" + mode + "\"");
        }
        if (values.duration("compact-hash-check-time").compareTo(Duration.ZERO) <= 0) {
            throw new ConfigException(
                    "--compact-hash-check-time must be >0 (set to "
                            + GoDurations.format(values.duration("compact-hash-check-time"))
                            + ")");
        }
    }

    /** Rejects non-default values for etcd flags that this release does not implement. */
    private void rejectUnsupportedFlags() {
        FeatureGates.validate(featureGates());
        for (String name : values.explicitFlagNames()) {
            ServerFlag flag = ServerFlags.get(name);
            if (flag.support() != Support.DEFAULT_ONLY || flag.isDefault(values.string(name))) {
                continue;
            }
            String defaultValue =
                    flag.displayedDefault().isEmpty() ? "empty" : flag.displayedDefault();
            throw new ConfigException(
                    "flag --%s supports only its default (%s). %s"
                            .formatted(name, defaultValue, flag.note()));
        }
    }

    /**
     * Rejects credentials in URLs that are published to clients, for example in the member list.
     */
    private void rejectPublishedCredentials() {
        for (String name :
                List.of(
                        "advertise-client-urls",
                        "initial-advertise-peer-urls",
                        "initial-cluster",
                        "discovery-service-url")) {
            String text = values.string(name);
            if (Redaction.maskUrlCredentials(text).equals(text)) continue;
            throw new ConfigException(
                    "--"
                            + name
                            + " is published to clients; remove the user name and password from"
                            + " it");
        }
    }

    private void warnAboutIgnoredFlags() {
        for (String gate : FeatureGates.ignored(featureGates())) {
            log.warn("feature gate has no effect in this release", "feature-gate", gate);
        }
        if (values.isSet("max-snapshots")) {
            log.warn("--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8.");
        }
        if (values.isSet("v2-deprecation")) {
            log.warn(
                    "--v2-deprecation is deprecated and scheduled for removal in v3.8. The default"
                            + " value is enforced, ignoring user input.");
        }
        for (String name : values.explicitFlagNames()) {
            ServerFlag flag = ServerFlags.get(name);
            if (flag.type() == ServerFlag.Type.IGNORED) {
                log.warn("flag is no longer supported - ignoring", "flag-name", name);
            } else if (flag.support() == Support.NO_EFFECT
                    && !flag.isDefault(values.string(name))) {
                log.warn(
                        "flag has no effect in this release",
                        "flag-name",
                        name,
                        "reason",
                        flag.note());
            }
        }
    }

    private void warnIfDefaultName(String name) {
        if (!name.equals(DEFAULT_NAME)) return;
        log.warn(
                "it isn't recommended to use default name, please set a value for --name. Note that"
                        + " etcd might run into issue when multiple members have the same default"
                        + " name",
                "name",
                name);
    }

    private TlsPolicy tlsPolicy() {
        try {
            return new TlsPolicy(
                    values.string("tls-min-version"),
                    values.string("tls-max-version"),
                    values.list("cipher-suites"));
        } catch (IllegalArgumentException e) {
            throw new ConfigException(String.valueOf(e.getMessage()), e);
        }
    }

    private Security buildSecurityConfig(TlsPolicy tlsPolicy) {
        long validityYears = values.integer("self-signed-cert-validity");
        return new Security(
                tlsConfig(
                        "",
                        "client-crl-file",
                        List.of(),
                        "client-cert-allowed-hostname",
                        values.bool(ServerFlags.CLIENT_SKIP_SAN_VERIFICATION.name())),
                values.bool("auto-tls"),
                peerTlsConfig(),
                values.bool("peer-auto-tls"),
                fromFile && validityYears == 0 ? 1 : validityYears,
                tlsPolicy);
    }

    private TlsConfig peerTlsConfig() {
        TlsConfig config =
                tlsConfig(
                        "peer-",
                        "peer-crl-file",
                        values.list("peer-cert-allowed-cn"),
                        "peer-cert-allowed-hostname",
                        values.bool("peer-skip-client-san-verification"));
        String domain = values.string("discovery-srv");
        // Without a dedicated CA, a peer's certificate must at least be valid for the discovery
        // domain.
        boolean verifyDomain = !domain.isEmpty() && config.trustedCa().isEmpty();
        return verifyDomain ? config.withServerName(domain) : config;
    }

    private TlsConfig tlsConfig(
            String prefix,
            String crlFlag,
            List<String> allowedCommonNames,
            String allowedHostsFlag,
            boolean skipClientSan) {
        return new TlsConfig(
                pathValue(prefix + "cert-file"),
                pathValue(prefix + "key-file"),
                pathValue(prefix + "client-cert-file"),
                pathValue(prefix + "client-key-file"),
                pathValue(prefix + "trusted-ca-file"),
                values.bool(prefix + "client-cert-auth"),
                pathValue(crlFlag),
                allowedCommonNames,
                values.list(allowedHostsFlag),
                skipClientSan,
                false);
    }

    /**
     * Replaces default advertised URLs with the default-route address if the member listens on
     * 0.0.0.0, because other hosts cannot reach localhost.
     */
    private Addresses advertiseDefaultHost(Addresses addresses) {
        boolean replacePeerUrls =
                isDefaultUrlList(addresses.advertisePeer(), "initial-advertise-peer-urls")
                        && listensOnAllInterfaces(addresses.listenPeer());
        boolean replaceClientUrls =
                isDefaultUrlList(addresses.advertiseClient(), "advertise-client-urls")
                        && listensOnAllInterfaces(addresses.listenClient());
        if (!replacePeerUrls && !replaceClientUrls) return addresses;
        Optional<String> host = DefaultHost.detect();
        if (host.isEmpty()) {
            log.info("failed to detect default host");
            return addresses;
        }
        log.info("detected default host for advertise", "host", host.get());
        return new Addresses(
                addresses.listenPeer(),
                addresses.listenClient(),
                addresses.listenClientHttp(),
                addresses.listenMetrics(),
                replacePeerUrls
                        ? withHost(host.get(), addresses.listenPeer())
                        : addresses.advertisePeer(),
                replaceClientUrls
                        ? withHost(host.get(), addresses.listenClient())
                        : addresses.advertiseClient());
    }

    private static boolean isDefaultUrlList(List<MemberUrl> urls, String flag) {
        return MemberUrl.toStrings(urls).equals(List.of(ServerFlags.get(flag).defaultValue()));
    }

    private static boolean listensOnAllInterfaces(List<MemberUrl> urls) {
        return urls.getFirst().host().equals("0.0.0.0");
    }

    private static List<MemberUrl> withHost(String host, List<MemberUrl> listenUrls) {
        return List.of(MemberUrl.of("http", host, listenUrls.getFirst().port()));
    }

    /**
     * Returns the bootstrap settings. A member with a name but no {@code --initial-cluster} forms a
     * single-member cluster.
     */
    private Bootstrap buildBootstrapConfig(String name, Addresses addresses) {
        String initialCluster = values.string("initial-cluster");
        if (!name.equals(DEFAULT_NAME) && initialCluster.equals(DEFAULT_INITIAL_CLUSTER)) {
            String memberName = name.isEmpty() ? DEFAULT_NAME : name;
            StringBuilder pairs = new StringBuilder();
            for (MemberUrl url : addresses.advertisePeer()) {
                pairs.append(pairs.isEmpty() ? "" : ",").append(memberName).append('=').append(url);
            }
            initialCluster = pairs.toString();
        }
        DiscoverySelection discovery = DiscoverySelection.of(values, initialCluster);
        return new Bootstrap(
                discovery.plugin(),
                discovery.settings(),
                values.string("initial-cluster-state").equals("existing"),
                values.string("initial-cluster-token"));
    }

    private Optional<DiscoveryRegistry> discoveryRegistry() {
        String path = values.string("discovery-service-path");
        if (path.isEmpty()) return Optional.empty();
        try {
            TokenLimits limits =
                    new TokenLimits(
                            values.duration("discovery-service-max-age"),
                            intValue("discovery-service-rate"));
            return Optional.of(
                    new DiscoveryRegistry(path, values.string("discovery-service-url"), limits));
        } catch (IllegalArgumentException e) {
            throw new ConfigException(
                    "--discovery-service-max-age must be at least 1s, and"
                            + " --discovery-service-rate must be at least 1",
                    e);
        }
    }

    private Cluster buildClusterConfig() {
        String transport = values.string("transport");
        return new Cluster(
                transport,
                values.pluginSettings(transport, "transport-setting", "transport", "transport"),
                values.bool("strict-reconfig-check"),
                intValue("max-learners"),
                values.bool("force-new-cluster"),
                values.bool("initial-election-tick-advance"));
    }

    private Audit buildAuditConfig() {
        String mode = values.string("audit-log-calls");
        if (!mode.equals("writes") && !mode.equals("all")) {
            throw new ConfigException(
                    "invalid --audit-log-calls \"" + mode + "\"; must be writes or all");
        }
        String plugin = values.string("audit-plugin");
        return new Audit(
                mode.equals("all"),
                pathValue("audit-log"),
                rotationConfig("audit-log-rotation-config-json"),
                plugin.isEmpty() ? Optional.empty() : Optional.of(plugin),
                values.pluginSettings(plugin, "audit-setting", "audit plugin", "audit-plugin"));
    }

    private List<RequestLimit> requestLimits() {
        try {
            return values.list("limits").stream().map(RequestLimit::parse).toList();
        } catch (IllegalArgumentException e) {
            throw new ConfigException("--limits: " + e.getMessage(), e);
        }
    }

    private Auth buildAuthConfig() {
        try {
            return new Auth(
                    TokenConfig.parse(
                            values.string("auth-token"),
                            Duration.ofSeconds(values.integer("auth-token-ttl")),
                            ServerConfigFactory::parseTokenTtl),
                    intValue("bcrypt-cost"),
                    ExternalAuthFactory.create(values));
        } catch (IllegalArgumentException e) {
            throw new ConfigException(String.valueOf(e.getMessage()));
        }
    }

    private static Duration parseTokenTtl(String text) {
        try {
            return GoDurations.parse(text);
        } catch (InvalidValueException e) {
            throw new IllegalArgumentException(TokenConfig.INVALID_OPTIONS, e);
        }
    }

    private Limits buildLimits() {
        return new Limits(
                intValue("max-request-bytes"),
                intValue("max-txn-ops"),
                values.integer("max-concurrent-streams"),
                values.duration("grpc-keepalive-min-time"),
                values.duration("grpc-keepalive-interval"),
                values.duration("grpc-keepalive-timeout"),
                values.duration("warning-unary-request-duration"),
                values.duration("watch-progress-notify-interval"),
                values.string("metrics").equals("extensive"));
    }

    private MaintenanceConfig buildMaintenanceConfig() {
        boolean compactHashCheck = FeatureGates.isEnabled("CompactHashCheck", featureGates());
        return new MaintenanceConfig(
                values.integer("quota-backend-bytes"),
                autoCompaction(),
                new CorruptCheck(
                        FeatureGates.isEnabled("InitialCorruptCheck", featureGates()),
                        zeroIfNegative(values.duration("corrupt-check-time")),
                        compactHashCheck
                                ? values.duration("compact-hash-check-time")
                                : Duration.ZERO),
                compactionThrottle(),
                values.duration("warning-apply-duration"));
    }

    /**
     * Returns the compaction throttle. As in etcd, 0 selects the default and a negative interval
     * disables the pause.
     */
    private CompactionThrottle compactionThrottle() {
        int batchLimit = intValue("compaction-batch-limit");
        Duration pause = values.duration("compaction-sleep-interval");
        return new CompactionThrottle(
                batchLimit <= 0 ? CompactionThrottle.DEFAULT.batchLimit() : batchLimit,
                pause.isZero() ? CompactionThrottle.DEFAULT.pause() : zeroIfNegative(pause));
    }

    private static Duration zeroIfNegative(Duration duration) {
        return duration.isNegative() ? Duration.ZERO : duration;
    }

    /**
     * Parses the auto-compaction retention. A plain integer means hours in periodic mode and
     * revisions in revision mode.
     */
    private AutoCompaction autoCompaction() {
        String retention = values.string("auto-compaction-retention");
        boolean isRevisionMode = values.string("auto-compaction-mode").equals("revision");
        boolean isInteger = retention.matches("\\+?\\d{1,18}");
        Duration period;
        try {
            period =
                    isInteger
                            ? Duration.ofHours(Long.parseLong(retention))
                            : GoDurations.parse(retention);
        } catch (InvalidValueException | ArithmeticException e) {
            throw new ConfigException(
                    "error parsing CompactionRetention: time: invalid duration \""
                            + retention
                            + "\"; "
                            + GoFormat.durationAdvice(retention),
                    e);
        }
        if (period.isNegative()) {
            throw new ConfigException(
                    "--auto-compaction-retention must be >=0 (set to " + retention + ")");
        }
        if (period.isZero()) return new AutoCompaction.Off();
        if (!isRevisionMode) return new AutoCompaction.Periodic(period);
        // As in etcd, a duration in revision mode is read as its number of nanoseconds.
        return new AutoCompaction.Revisions(
                isInteger ? Long.parseLong(retention) : period.toNanos());
    }

    private int intValue(String flag) {
        long number = values.integer(flag);
        if (number <= Integer.MAX_VALUE) return (int) number;
        throw new ConfigException("--" + flag + " must be at most " + Integer.MAX_VALUE);
    }

    private Storage buildStorageConfig(Optional<Path> home) {
        Map<String, Map<String, String>> settings = values.settings("storage-setting");
        return new Storage(
                values.string("storage-log"),
                values.string("storage-state"),
                settings,
                pluginsDirectory(values, home),
                values.list("plugins"),
                values.string("storage-decorator"));
    }

    /**
     * Returns the plugin directory. The default directory may be absent, but an explicit one must
     * exist.
     */
    static Optional<Path> pluginsDirectory(ParsedFlags values, Optional<Path> home) {
        Optional<Path> explicitPath = pathValue(values, "plugins-dir");
        if (explicitPath.isPresent() && !Files.isDirectory(explicitPath.get())) {
            throw new ConfigException(
                    "--plugins-dir=" + explicitPath.get() + " is not a directory");
        }
        return explicitPath.or(() -> home.map(directory -> directory.resolve("plugins")));
    }

    private Path dataDir(String name) {
        Optional<Path> explicitPath = pathValue("data-dir");
        if (explicitPath.isPresent()) return explicitPath.get();
        String defaultDirectory = name + ".etcd";
        log.warn("'data-dir' was empty; using default", "data-dir", defaultDirectory);
        return Path.of(defaultDirectory);
    }

    private Optional<Path> pathValue(String flag) {
        return pathValue(values, flag);
    }

    private static Optional<Path> pathValue(ParsedFlags values, String flag) {
        String text = values.string(flag);
        if (text.indexOf('\0') >= 0) {
            throw new ConfigException("--" + flag + " contains a NUL character");
        }
        return text.isEmpty() ? Optional.empty() : Optional.of(Path.of(text));
    }
}
