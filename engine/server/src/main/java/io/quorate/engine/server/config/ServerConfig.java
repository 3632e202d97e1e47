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
import io.quorate.engine.service.v3.service.ServiceSettings;

import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Everything a member is told when it starts. Immutable, and valid in itself: the constructors
 * refuse what can be refused without looking at the machine or at the data directory.
 *
 * @param name of the member (FL-01)
 * @param dataDir everything of the member lies below it (FL-02)
 * @param walDir directory of the Raft log when it has a disk of its own (FL-03)
 * @param maintenance quota, compaction by itself and corruption checks (FL-14, FL-53, FL-54, FL-92
 *     to FL-94, FL-97)
 * @param policies what holds for the calls of clients
 * @param features shown in the metrics; what they change stands in the other parts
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
        List<Feature> features) {
    public ServerConfig {
        features = List.copyOf(features);
    }

    /** A member that any browser and any host name may call. */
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
                List.of());
    }

    /** A member with etcd's defaults for its upkeep and for all that concerns other members. */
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

    /** Where the state and the log of the member lie. */
    public Path memberDir() {
        return dataDir.resolve("member");
    }

    public Path logDir() {
        return walDir.orElseGet(() -> logDir(dataDir));
    }

    public Path stateDir() {
        return stateDir(dataDir);
    }

    /** Where the log lies in a data directory. */
    public static Path logDir(Path dataDir) {
        return dataDir.resolve("member").resolve("log");
    }

    /** Where the state lies in a data directory. */
    public static Path stateDir(Path dataDir) {
        return dataDir.resolve("member").resolve("state");
    }

    /**
     * How users are told apart.
     *
     * @param tokens what they get for their password (FL-76, FL-78)
     * @param bcryptCost strength of the hashes of passwords (FL-77)
     */
    public record Auth(TokenConfig tokens, int bcryptCost) {
        /** etcd's defaults. */
        public static final Auth DEFAULT =
                new Auth(TokenConfig.DEFAULT, ServiceSettings.DEFAULT_BCRYPT_COST);
    }

    /**
     * What the member asks of the machine it runs on.
     *
     * @param reusePort whether other processes may listen on the same ports (FL-24)
     * @param lockMemory whether its memory must not be swapped (FL-13)
     * @param defragThresholdMegabytes disk space, in MiB, that must be won for a defragmentation at
     *     the start; 0 for none (FL-98)
     */
    public record HostOptions(
            boolean reusePort, boolean lockMemory, long defragThresholdMegabytes) {
        /** etcd's defaults. */
        public static final HostOptions DEFAULT = new HostOptions(false, false, 0);
    }

    /**
     * What holds for all calls of clients.
     *
     * @param limits on what some of them may do
     */
    public record Policies(Audit audit, List<RequestLimit> limits) {
        /** Nobody is told, and nobody is limited. */
        public static final Policies DEFAULT = new Policies(Audit.NONE, List.of());

        public Policies {
            limits = List.copyOf(limits);
        }
    }

    /**
     * Listeners that are told of calls.
     *
     * @param auditAll whether of all; else of those that change something, and of the refused
     * @param file of the audit log; empty for none
     * @param rotation of that file
     * @param plugin that is told too; empty for none
     * @param settings of that plugin
     */
    public record Audit(
            boolean auditAll,
            Optional<Path> file,
            RotatingFile.RotationConfig rotation,
            Optional<String> plugin,
            Map<String, String> settings) {
        /** Nobody. */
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

        /** Without the values of settings, for there may be passwords among them. */
        @Override
        public String toString() {
            return "Audit[all=%s, file=%s, plugin=%s, settings=%s]"
                    .formatted(auditAll, file, plugin, settings.keySet());
        }
    }

    /**
     * The callers that plain HTTP is open to, and the calls.
     *
     * @param corsOrigins origins that browsers may call from; {@code *} for all. If empty, other
     *     origins can only read the monitoring endpoints
     * @param hostWhitelist names that requests may have in their Host header; {@code *} for all
     *     (FL-74)
     * @param gateway whether the API is served as JSON (GW-01)
     * @param extensions what else is served, such as the v2 API (FX-01)
     * @param registry for members of new clusters, where there is one (DS-10)
     * @param commandLine what /debug/vars shows to anybody, so without secrets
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

        /** For a member without a command line. */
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
     * The parts of plain HTTP that a build may be without.
     *
     * @param enabled by name, true for one that must be there and false for one that is not served;
     *     the others are served if they are installed
     * @param changedFlags what they may show of the configuration: the flags that differ from their
     *     default, without secrets
     */
    public record Extensions(Map<String, Boolean> enabled, Map<String, String> changedFlags) {
        /** All that are there. */
        public static final Extensions INSTALLED = new Extensions(Map.of(), Map.of());

        public Extensions {
            enabled = Map.copyOf(enabled);
            changedFlags = Map.copyOf(changedFlags);
        }
    }

    /**
     * A registry where members of new clusters meet.
     *
     * @param path where it stands on the client addresses, {@code /} or one such as {@code
     *     /discovery}
     * @param url of it that clients are told; empty for the one that they ask by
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
     * Encryption of the client and of the peer addresses whose URLs ask for it.
     *
     * @param client keys of the client addresses (FL-56 to FL-61)
     * @param clientAuto whether the member makes them when there are none (FL-62)
     * @param peer keys of the peer addresses (FL-63 to FL-68, FL-70, FL-95)
     * @param peerAuto whether the member makes them when there are none (FL-69)
     * @param selfSignedYears how long keys that it makes are valid (FL-71)
     * @param tlsPolicy versions and cipher suites of both (FL-72, FL-75)
     */
    public record Security(
            TlsConfig client,
            boolean clientAuto,
            TlsConfig peer,
            boolean peerAuto,
            long selfSignedYears,
            TlsPolicy tlsPolicy) {
        /** No encryption; etcd's defaults. */
        public static final Security NONE =
                new Security(TlsConfig.NONE, false, TlsConfig.NONE, false, 1, TlsPolicy.DEFAULT);
    }

    /**
     * A feature gate as the metrics show it (FL-100).
     *
     * @param stage ALPHA or BETA
     */
    public record Feature(String name, String stage, boolean enabled) {}

    /**
     * URLs to bind and to tell others (FL-08 to FL-10, FL-32, FL-36, FL-81).
     *
     * @param listenPeer at least one, bound to an IP address or {@code localhost}
     * @param listenClient likewise, or sockets of the file system
     * @param listenClientHttp for HTTP alone; where there are any, the others have gRPC alone
     * @param listenMetrics may be empty
     * @param advertisePeer host names are allowed
     * @param advertiseClient host names are allowed; may be empty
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
                if (listenClient.stream().noneMatch(other -> sameSocket(url, other))) continue;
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

        /** gRPC and HTTP on the same ports. */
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

        /** Those for clients, be it for gRPC, HTTP or both. */
        public List<MemberUrl> allClientListenUrls() {
            return Stream.concat(listenClient.stream(), listenClientHttp.stream()).toList();
        }

        /** Refuses names, because the address that they stand for may change (CF-08). */
        private static void requireBindable(List<MemberUrl> urls) {
            for (MemberUrl url : urls) {
                if (url.isUnixSocket() || url.host().equals("localhost") || isAddress(url.host())) {
                    continue;
                }
                throw new ConfigException("expected IP in URL for binding (" + url.text() + ")");
            }
        }

        private static boolean sameSocket(MemberUrl first, MemberUrl second) {
            boolean fixedAddress = first.isUnixSocket() || first.port() != 0;
            return fixedAddress
                    && first.isUnixSocket() == second.isUnixSocket()
                    && first.hostPort().equals(second.hostPort());
        }

        private static boolean isAddress(String host) {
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
     * How a new data directory comes to its cluster; not read for one that has been used.
     *
     * @param discovery name of the plugin that finds the members to begin with
     * @param settings of that plugin
     * @param existing whether the cluster runs already (FL-34)
     * @param token FL-35
     */
    public record Bootstrap(
            String discovery, Map<String, String> settings, boolean existing, String token) {
        /** The plugin for members that the configuration lists. */
        public static final String STATIC = "static";

        private static final String INITIAL_CLUSTER_SETTING = "initial-cluster";

        public Bootstrap {
            settings = Map.copyOf(settings);
        }

        /**
         * Members that are listed.
         *
         * @param initialCluster {@code name=url} pairs separated by commas (FL-33)
         */
        public Bootstrap(String initialCluster, boolean existing, String token) {
            this(STATIC, Map.of(INITIAL_CLUSTER_SETTING, initialCluster), existing, token);
        }

        /** The members, where they are listed; else empty. */
        public String initialCluster() {
            return discovery.equals(STATIC)
                    ? settings.getOrDefault(INITIAL_CLUSTER_SETTING, "")
                    : "";
        }

        /** Without the values of settings, for there may be passwords among them. */
        @Override
        public String toString() {
            return "Bootstrap[discovery=%s, settings=%s, existing=%s, token=%s]"
                    .formatted(discovery, settings.keySet(), existing, token);
        }
    }

    /**
     * @param snapshotCount applied entries between two checkpoints of the state (FL-04)
     * @param catchUpEntries entries kept behind a checkpoint (FL-99)
     * @param heartbeat FL-05, positive
     * @param election FL-06, from five heartbeats to 50 s
     * @param preVote FL-52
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

        /** Heartbeats that go by without a leader before an election. */
        public int electionTicks() {
            return (int) (election.toMillis() / heartbeat.toMillis());
        }

        private static void requirePositive(String flag, long millis) {
            if (millis > 0) return;
            throw new ConfigException(flag + " must be >0 (set to " + millis + "ms)");
        }
    }

    /**
     * How the member lives with others.
     *
     * @param transport name of the plugin that carries messages between members
     * @param settings of that plugin
     * @param strictReconfigCheck whether membership changes that endanger the quorum are refused
     *     (FL-51)
     * @param maxLearners FL-98
     * @param forceNewCluster whether to go on alone with the data that is there (FL-101)
     * @param electionTickAdvance whether the first wait for a leader is shortened once the others
     *     are reached (FL-07)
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
     * What a client may ask for.
     *
     * @param maxRequestBytes FL-19
     * @param maxTxnOps FL-18
     * @param maxConcurrentStreams of one connection (FL-20)
     * @param keepaliveMinTime what a client must leave between two pings (FL-21); zero asks for
     *     nothing
     * @param keepaliveInterval silence of a client after which the server pings (FL-22); zero never
     *     pings
     * @param keepaliveTimeout what the server then waits for before it closes (FL-23)
     * @param slowRequestThreshold calls that take longer are logged (FL-88)
     * @param watchProgressInterval between two progress notifications of a quiet watch (FL-96)
     * @param extensiveMetrics whether the duration of every call is observed (FL-80)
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
     * @param log name of the plugin that holds the Raft log
     * @param state name of the plugin that holds the state
     * @param settings of plugins, by their name
     * @param plugins directory with one directory for each further plugin
     * @param required plugins that must be there, as {@code name} or {@code name:version}
     */
    public record Storage(
            String log,
            String state,
            Map<String, Map<String, String>> settings,
            Optional<Path> plugins,
            List<String> required) {
        public Storage(
                String log,
                String state,
                Map<String, Map<String, String>> settings,
                Optional<Path> plugins) {
            this(log, state, settings, plugins, List.of());
        }

        public Storage {
            required = List.copyOf(required);
            Map<String, Map<String, String>> copy = new HashMap<>();
            settings.forEach((plugin, values) -> copy.put(plugin, Map.copyOf(values)));
            settings = Map.copyOf(copy);
        }

        /** Both halves in one plugin, with its own defaults. */
        public static Storage of(String plugin) {
            return new Storage(plugin, plugin, Map.of(), Optional.empty());
        }
    }
}
