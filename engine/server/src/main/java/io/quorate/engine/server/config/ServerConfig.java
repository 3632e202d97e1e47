package io.quorate.engine.server.config;

import io.quorate.api.common.IpLiteral;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.RotatingFile;
import io.quorate.api.http.server.ConfigException;
import io.quorate.api.tls.TlsConfig;
import io.quorate.api.tls.TlsPolicy;
import io.quorate.engine.auth.TokenConfig;
import io.quorate.engine.node.config.MaintenanceConfig;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.membership.ClusterSettings;
import io.quorate.engine.service.discovery.TokenLimits;
import io.quorate.engine.service.http.HttpRoutes;
import io.quorate.engine.service.policy.RequestLimit;
import io.quorate.engine.service.tracing.TracingConfig;
import io.quorate.engine.service.v3.config.ServiceSettings;

import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The complete configuration of a member. Immutable. The constructors perform all validation that
 * needs no access to the host or the data directory.
 *
 * @param name the member name ({@code --name})
 * @param dataDir the data directory ({@code --data-dir})
 * @param walDir a separate directory for the Raft log ({@code --wal-dir})
 * @param maintenance the storage quota, auto-compaction and corruption checks
 * @param policies audit logging and rate limits
 * @param backup the continuous backup, if any
 * @param features the feature gates, only for export as metrics; their effects are configured in
 *     the other components
 */
public record ServerConfig(
        String name,
        Path dataDir,
        Optional<Path> walDir,
        Addresses addresses,
        Bootstrap bootstrap,
        Raft raft,
        Limits limits,
        MaintenanceConfig maintenance,
        Storage storage,
        Cluster cluster,
        Http http,
        Security security,
        Auth auth,
        HostOptions hostOptions,
        Policies policies,
        Optional<BackupConfig> backup,
        List<Feature> features) {
    public ServerConfig {
        features = List.copyOf(features);
    }

    /**
     * Creates a configuration with default HTTP, auth and host settings, and without TLS, auditing
     * or rate limits.
     */
    public ServerConfig(
            String name,
            Path dataDir,
            Optional<Path> walDir,
            Addresses addresses,
            Bootstrap bootstrap,
            Raft raft,
            Limits limits,
            MaintenanceConfig maintenance,
            Storage storage,
            Cluster cluster) {
        this(
                name,
                dataDir,
                walDir,
                addresses,
                bootstrap,
                raft,
                limits,
                maintenance,
                storage,
                cluster,
                Http.DEFAULT,
                Security.NONE,
                Auth.DEFAULT,
                HostOptions.DEFAULT,
                Policies.DEFAULT,
                Optional.empty(),
                List.of());
    }

    /**
     * Creates a configuration that also uses etcd's defaults for maintenance and cluster settings.
     */
    public ServerConfig(
            String name,
            Path dataDir,
            Optional<Path> walDir,
            Addresses addresses,
            Bootstrap bootstrap,
            Raft raft,
            Limits limits,
            Storage storage) {
        this(
                name,
                dataDir,
                walDir,
                addresses,
                bootstrap,
                raft,
                limits,
                MaintenanceConfig.DEFAULT,
                storage,
                Cluster.DEFAULT);
    }

    /** Returns the directory that contains the member's state and, by default, its log. */
    public Path memberDir() {
        return dataDir.resolve("member");
    }

    public Path logDir() {
        return walDir.orElseGet(() -> logDir(dataDir));
    }

    public Path stateDir() {
        return stateDir(dataDir);
    }

    /** Returns the default log directory within a data directory. */
    public static Path logDir(Path dataDir) {
        return dataDir.resolve("member").resolve("log");
    }

    /** Returns the state directory within a data directory. */
    public static Path stateDir(Path dataDir) {
        return dataDir.resolve("member").resolve("state");
    }

    /**
     * Authentication settings.
     *
     * @param tokens the type of token issued at login ({@code --auth-token})
     * @param bcryptCost the cost factor for password hashes ({@code --bcrypt-cost})
     * @param external the authentication plugins; empty if there are none
     */
    public record Auth(TokenConfig tokens, int bcryptCost, Optional<ExternalAuth> external) {
        /** etcd's defaults. */
        public static final Auth DEFAULT =
                new Auth(TokenConfig.DEFAULT, ServiceSettings.DEFAULT_BCRYPT_COST);

        /** Creates settings without authentication plugins. */
        public Auth(TokenConfig tokens, int bcryptCost) {
            this(tokens, bcryptCost, Optional.empty());
        }
    }

    /**
     * Operating-system options.
     *
     * @param reusePort whether to set {@code SO_REUSEPORT} on the listeners
     * @param lockMemory whether to lock the process's memory to prevent swapping
     * @param defragThresholdMegabytes the reclaimable disk space, in MiB, at which the state store
     *     is defragmented at start-up; 0 to disable
     * @param memoryLimitBytes the limit on the process's memory for which the JVM was sized; 0 if
     *     there is none
     */
    public record HostOptions(
            boolean reusePort,
            boolean lockMemory,
            long defragThresholdMegabytes,
            long memoryLimitBytes) {
        /** etcd's defaults. */
        public static final HostOptions DEFAULT = new HostOptions(false, false, 0, 0);
    }

    /**
     * The policies for all client requests.
     *
     * @param limits the rate and concurrency limits
     * @param admission the admission plugins
     * @param tracing empty if distributed tracing is disabled
     */
    public record Policies(
            Audit audit,
            List<RequestLimit> limits,
            Admission admission,
            Optional<TracingConfig> tracing) {
        /** No auditing, limits, admission control or tracing. */
        public static final Policies DEFAULT =
                new Policies(Audit.NONE, List.of(), Admission.NONE, Optional.empty());

        public Policies {
            limits = List.copyOf(limits);
        }
    }

    /**
     * Audit logging settings.
     *
     * @param auditAll whether to audit all requests, rather than only writes and denied requests
     * @param file the audit log file, if any
     * @param rotation the rotation policy of that file
     * @param plugin the name of an audit plugin, if any
     * @param settings the settings of that plugin
     */
    public record Audit(
            boolean auditAll,
            Optional<Path> file,
            RotatingFile.RotationConfig rotation,
            Optional<String> plugin,
            Map<String, String> settings) {
        /** Auditing disabled. */
        public static final Audit NONE =
                new Audit(
                        false,
                        Optional.empty(),
                        RotatingFile.RotationConfig.parse("{}"),
                        Optional.empty(),
                        Map.of());

        public Audit {
            settings = Map.copyOf(settings);
        }

        /** Omits the setting values, which may contain passwords. */
        @Override
        public String toString() {
            return "Audit[all=%s, file=%s, plugin=%s, settings=%s]"
                    .formatted(auditAll, file, plugin, settings.keySet());
        }
    }

    /**
     * Settings of the HTTP endpoints on the client listeners.
     *
     * @param corsOrigins the allowed CORS origins; {@code *} allows all. If empty, other origins
     *     can only read the monitoring endpoints
     * @param hostWhitelist the names allowed in the Host header; {@code *} allows all
     * @param gateway whether to serve the v3 API as JSON
     * @param extensions the optional HTTP APIs, such as the v2 API
     * @param registry the discovery registry to serve, if any
     * @param commandLine shown without authentication at {@code /debug/vars}, so secrets must be
     *     redacted
     */
    public record Http(
            Set<String> corsOrigins,
            Set<String> hostWhitelist,
            boolean gateway,
            Extensions extensions,
            Optional<DiscoveryRegistry> registry,
            List<String> commandLine) {
        /** etcd's defaults. */
        public static final Http DEFAULT =
                new Http(
                        HttpRoutes.NO_ORIGINS,
                        HttpRoutes.ANY_HOST,
                        true,
                        Extensions.INSTALLED,
                        Optional.empty());

        public Http {
            corsOrigins = Set.copyOf(corsOrigins);
            hostWhitelist = Set.copyOf(hostWhitelist);
            commandLine = List.copyOf(commandLine);
        }

        /** Creates the settings for a member that has no command line. */
        public Http(
                Set<String> corsOrigins,
                Set<String> hostWhitelist,
                boolean gateway,
                Extensions extensions,
                Optional<DiscoveryRegistry> registry) {
            this(corsOrigins, hostWhitelist, gateway, extensions, registry, List.of("etcd"));
        }
    }

    /**
     * The selection of optional HTTP extensions.
     *
     * @param enabled by extension name, true to require an extension and false to disable it;
     *     unlisted extensions are served if installed
     * @param changedFlags the non-default flags, with secrets redacted, for extensions to display
     * @param services the service plugins and their listeners
     * @param productName the name of the product, for extensions to display
     */
    public record Extensions(
            Map<String, Boolean> enabled,
            Map<String, String> changedFlags,
            ServicePluginConfig services,
            String productName) {
        /** The name of the standard distribution. */
        public static final String DEFAULT_PRODUCT_NAME = "Quorate";

        /** Serves all installed extensions. */
        public static final Extensions INSTALLED = new Extensions(Map.of(), Map.of());

        /** Creates a configuration of the standard distribution without service plugins. */
        public Extensions(Map<String, Boolean> enabled, Map<String, String> changedFlags) {
            this(enabled, changedFlags, ServicePluginConfig.NONE, DEFAULT_PRODUCT_NAME);
        }

        public Extensions {
            enabled = Map.copyOf(enabled);
            changedFlags = Map.copyOf(changedFlags);
        }
    }

    /**
     * A discovery registry for bootstrapping other clusters.
     *
     * @param path its path on the client listeners, such as {@code /} or {@code /discovery}
     * @param url its public URL; empty to derive it from each request
     */
    public record DiscoveryRegistry(String path, String url, TokenLimits limits) {
        public DiscoveryRegistry {
            if (!path.startsWith("/")) {
                throw new ConfigException(
                        "--discovery-service-path \"" + path + "\" must begin with a slash");
            }
        }
    }

    /**
     * TLS settings, used by the client and peer URLs that have a secure scheme.
     *
     * @param client the certificates for client connections
     * @param clientAuto whether to generate a self-signed client-facing certificate if none is
     *     configured
     * @param peer the certificates for peer connections
     * @param peerAuto whether to generate a self-signed peer certificate if none is configured
     * @param selfSignedYears the validity of generated certificates
     * @param tlsPolicy the protocol versions and cipher suites for both
     */
    public record Security(
            TlsConfig client,
            boolean clientAuto,
            TlsConfig peer,
            boolean peerAuto,
            long selfSignedYears,
            TlsPolicy tlsPolicy) {
        /** No TLS, as in etcd's defaults. */
        public static final Security NONE =
                new Security(TlsConfig.NONE, false, TlsConfig.NONE, false, 1, TlsPolicy.DEFAULT);
    }

    /**
     * A feature gate, as exported in the metrics.
     *
     * @param stage {@code ALPHA} or {@code BETA}
     */
    public record Feature(String name, String stage, boolean enabled) {}

    /**
     * The listen and advertised URLs.
     *
     * @param listenPeer at least one URL, with an IP address or {@code localhost}
     * @param listenClient likewise, or Unix domain sockets
     * @param listenClientHttp HTTP-only listeners; if there are any, {@code listenClient} serves
     *     only gRPC
     * @param listenMetrics may be empty
     * @param advertisePeer may use host names
     * @param advertiseClient may use host names; may be empty
     */
    public record Addresses(
            List<MemberUrl> listenPeer,
            List<MemberUrl> listenClient,
            List<MemberUrl> listenClientHttp,
            List<MemberUrl> listenMetrics,
            List<MemberUrl> advertisePeer,
            List<MemberUrl> advertiseClient) {
        public Addresses {
            listenPeer = List.copyOf(listenPeer);
            listenClient = List.copyOf(listenClient);
            listenClientHttp = List.copyOf(listenClientHttp);
            listenMetrics = List.copyOf(listenMetrics);
            advertisePeer = List.copyOf(advertisePeer);
            advertiseClient = List.copyOf(advertiseClient);
            requireBindable(listenPeer);
            requireBindable(listenClient);
            requireBindable(listenClientHttp);
            requireBindable(listenMetrics);
            for (MemberUrl url : listenClientHttp) {
                if (listenClient.stream().noneMatch(url::isSameSocket)) continue;
                throw new ConfigException(
                        "cannot bind both --listen-client-urls and --listen-client-http-urls on the"
                                + " same url "
                                + url);
            }
            requireHost(
                    advertisePeer, "--initial-advertise-peer-urls \"%s\" must be \"host:port\"");
            requireHost(
                    advertiseClient,
                    "--advertise-client-urls \"%s\" must be in the format \"host:port\","
                            + " \"unix:/path/to/socket\" or \"unixs:/path/to/socket\"");
        }

        /** Creates addresses on which gRPC and HTTP share the client listeners. */
        public Addresses(
                List<MemberUrl> listenPeer,
                List<MemberUrl> listenClient,
                List<MemberUrl> listenMetrics,
                List<MemberUrl> advertisePeer,
                List<MemberUrl> advertiseClient) {
            this(
                    listenPeer,
                    listenClient,
                    List.of(),
                    listenMetrics,
                    advertisePeer,
                    advertiseClient);
        }

        /** Returns the URLs of all client listeners, whether gRPC, HTTP or both. */
        public List<MemberUrl> allClientListenUrls() {
            return Stream.concat(listenClient.stream(), listenClientHttp.stream()).toList();
        }

        /** Rejects host names, because the address that they resolve to may change. */
        static void requireBindable(List<MemberUrl> urls) {
            for (MemberUrl url : urls) {
                if (url.isUnixSocket()
                        || url.host().equals("localhost")
                        || isIpLiteral(url.host())) {
                    continue;
                }
                throw new ConfigException("expected IP in URL for binding (" + url.text() + ")");
            }
        }

        private static boolean isIpLiteral(String host) {
            return IpLiteral.parse(IpLiteral.withoutZone(host)).isPresent();
        }

        private static void requireHost(List<MemberUrl> urls, String messageFormat) {
            for (MemberUrl url : urls) {
                if (!url.host().isEmpty()) continue;
                throw new ConfigException(
                        messageFormat.formatted(String.join(",", MemberUrl.toStrings(urls)))
                                + " (unexpected empty host ("
                                + url.text()
                                + "))");
            }
        }
    }

    /**
     * How a member with a new data directory finds its cluster. Ignored once the directory is
     * initialized.
     *
     * @param discovery the name of the discovery plugin
     * @param settings the settings of that plugin
     * @param existing whether to join a running cluster ({@code --initial-cluster-state})
     * @param token the cluster token ({@code --initial-cluster-token})
     */
    public record Bootstrap(
            String discovery, Map<String, String> settings, boolean existing, String token) {
        /** The discovery plugin for a static member list. */
        public static final String STATIC = "static";

        /** etcd's default for {@code --initial-cluster}. */
        public static final String DEFAULT_CLUSTER = "default=http://localhost:2380";

        private static final String INITIAL_CLUSTER_SETTING = "initial-cluster";

        public Bootstrap {
            settings = Map.copyOf(settings);
        }

        /**
         * Creates a bootstrap from a static member list.
         *
         * @param initialCluster comma-separated {@code name=url} pairs ({@code --initial-cluster})
         */
        public Bootstrap(String initialCluster, boolean existing, String token) {
            this(STATIC, Map.of(INITIAL_CLUSTER_SETTING, initialCluster), existing, token);
        }

        /** Returns the static member list, or an empty string for other discovery plugins. */
        public String initialCluster() {
            return discovery.equals(STATIC)
                    ? settings.getOrDefault(INITIAL_CLUSTER_SETTING, "")
                    : "";
        }

        /** Omits the setting values, which may contain passwords. */
        @Override
        public String toString() {
            return "Bootstrap[discovery=%s, settings=%s, existing=%s, token=%s]"
                    .formatted(discovery, settings.keySet(), existing, token);
        }
    }

    /**
     * Raft settings.
     *
     * @param snapshotCount the number of applied entries between checkpoints of the state store
     * @param catchUpEntries the number of log entries retained before a checkpoint for slow
     *     followers
     * @param heartbeat the heartbeat interval; must be positive
     * @param election the election timeout, from five heartbeat intervals to 50 seconds
     * @param preVote whether to use pre-vote
     * @param leaseCheckpoint whether the {@code LeaseCheckpoint} feature gate is enabled
     */
    public record Raft(
            long snapshotCount,
            long catchUpEntries,
            Duration heartbeat,
            Duration election,
            boolean preVote,
            boolean leaseCheckpoint) {
        private static final long MAX_ELECTION_MILLIS = 50_000;

        /** etcd's defaults. */
        public static final Raft DEFAULT =
                new Raft(
                        NodeConfig.DEFAULT_SNAPSHOT_COUNT,
                        NodeConfig.DEFAULT_CATCH_UP_ENTRIES,
                        NodeConfig.DEFAULT_TICK,
                        NodeConfig.DEFAULT_TICK.multipliedBy(NodeConfig.DEFAULT_ELECTION_TICKS),
                        true,
                        false);

        public Raft {
            long heartbeatMillis = heartbeat.toMillis();
            long electionMillis = election.toMillis();
            requirePositive("--heartbeat-interval", heartbeatMillis);
            requirePositive("--election-timeout", electionMillis);
            if (electionMillis / 5 < heartbeatMillis) {
                throw new ConfigException(
                        "--election-timeout[%dms] should be at least as 5 times as --heartbeat-interval[%dms]"
                                .formatted(electionMillis, heartbeatMillis));
            }
            if (electionMillis > MAX_ELECTION_MILLIS) {
                throw new ConfigException(
                        "--election-timeout[%dms] is too long, and should be set less than %dms"
                                .formatted(electionMillis, MAX_ELECTION_MILLIS));
            }
            if (snapshotCount < 1) {
                throw new ConfigException("--snapshot-count must be >0 (set to 0)");
            }
        }

        /** Returns the election timeout in heartbeat intervals. */
        public int electionTicks() {
            return (int) (election.toMillis() / heartbeat.toMillis());
        }

        private static void requirePositive(String flag, long millis) {
            if (millis > 0) return;
            throw new ConfigException(flag + " must be >0 (set to " + millis + "ms)");
        }
    }

    /**
     * Peer transport and membership settings.
     *
     * @param transport the name of the transport plugin
     * @param settings the settings of that plugin
     * @param strictReconfigCheck whether to reject membership changes that would endanger the
     *     quorum
     * @param maxLearners the maximum number of learners, at least 1
     * @param forceNewCluster whether to restart as a single-member cluster with the existing data
     * @param electionTickAdvance whether to shorten the first election timeout once peers are
     *     connected
     */
    public record Cluster(
            String transport,
            Map<String, String> settings,
            boolean strictReconfigCheck,
            int maxLearners,
            boolean forceNewCluster,
            boolean electionTickAdvance) {
        public static final String DEFAULT_TRANSPORT = "tcp";

        /** etcd's defaults. */
        public static final Cluster DEFAULT =
                new Cluster(
                        DEFAULT_TRANSPORT,
                        Map.of(),
                        true,
                        ClusterSettings.DEFAULT_MAX_LEARNERS,
                        false,
                        true);

        public Cluster {
            settings = Map.copyOf(settings);
            if (maxLearners < 1) {
                throw new ConfigException("--max-learners must be >0 (set to " + maxLearners + ")");
            }
        }
    }

    /**
     * Limits and timeouts for client requests.
     *
     * @param maxRequestBytes the maximum request size
     * @param maxTxnOps the maximum number of operations in a transaction
     * @param maxConcurrentStreams the maximum number of streams per connection
     * @param keepaliveMinTime the minimum interval between a client's pings; zero for no minimum
     * @param keepaliveInterval the idle time after which the server pings a client; zero disables
     *     pings
     * @param keepaliveTimeout how long to wait for the ping response before closing the connection
     * @param slowRequestThreshold unary requests that take longer are logged
     * @param watchProgressInterval the interval between progress notifications for an idle watch
     * @param extensiveMetrics whether to record a latency histogram for every method
     */
    public record Limits(
            int maxRequestBytes,
            int maxTxnOps,
            long maxConcurrentStreams,
            Duration keepaliveMinTime,
            Duration keepaliveInterval,
            Duration keepaliveTimeout,
            Duration slowRequestThreshold,
            Duration watchProgressInterval,
            boolean extensiveMetrics) {
        /** etcd's defaults. */
        public static final Limits DEFAULT =
                new Limits(
                        NodeConfig.DEFAULT_MAX_REQUEST_BYTES,
                        128,
                        0xffff_ffffL,
                        Duration.ofSeconds(5),
                        Duration.ofHours(2),
                        Duration.ofSeconds(20),
                        Duration.ofMillis(300),
                        Duration.ofMinutes(10),
                        false);
    }

    /**
     * Storage and plugin settings.
     *
     * @param log the name of the plugin for the Raft log
     * @param state the name of the plugin for the state store
     * @param settings storage settings, by plugin name
     * @param plugins the directory with one subdirectory per additional plugin
     * @param required plugins that must be installed, as {@code name} or {@code name:version}
     * @param decorator the name of the storage decorator. If empty, decorated data is rejected;
     *     {@link #NO_DECORATOR} converts it
     */
    public record Storage(
            String log,
            String state,
            Map<String, Map<String, String>> settings,
            Optional<Path> plugins,
            List<String> required,
            String decorator) {
        /** The decorator name that explicitly removes a member's decorator. */
        public static final String NO_DECORATOR = "none";

        public Storage(
                String log,
                String state,
                Map<String, Map<String, String>> settings,
                Optional<Path> plugins) {
            this(log, state, settings, plugins, List.of(), "");
        }

        public Storage {
            required = List.copyOf(required);
            Map<String, Map<String, String>> copy = new HashMap<>();
            settings.forEach((plugin, values) -> copy.put(plugin, Map.copyOf(values)));
            settings = Map.copyOf(copy);
        }

        /** Uses one plugin, with its default settings, for both the log and the state store. */
        public static Storage of(String plugin) {
            return new Storage(plugin, plugin, Map.of(), Optional.empty());
        }

        /** Names the storage backend for display, such as {@code file}. */
        public String backendName() {
            return log.equals(state) ? state : state + " (log: " + log + ")";
        }
    }
}
