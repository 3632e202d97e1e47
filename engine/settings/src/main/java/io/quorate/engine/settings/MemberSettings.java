package io.quorate.engine.settings;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.Product;
import io.quorate.engine.settings.Setting.Support;
import io.quorate.engine.settings.Setting.Trait;

import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Settings of a single member: storage locations, listen addresses and request limits. */
public final class MemberSettings {
    static final Section MEMBER = new Section("Member");

    public static final Setting<String> NAME =
            MEMBER.string("name", "default")
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Human-readable name of this member, which identifies it in"
                                    + " --initial-cluster.");

    public static final Setting<Optional<Path>> DATA_DIR =
            MEMBER.path("data-dir")
                    .displayedDefault("${name}.etcd")
                    .help("Path of the data directory.");

    public static final Setting<Optional<Path>> WAL_DIR =
            MEMBER.path("wal-dir")
                    .help(
                            "Path of a separate directory for the write-ahead log (WAL), typically"
                                    + " on a dedicated disk.",
                            "Defaults to member/log in the data directory.");

    public static final Setting<Long> SNAPSHOT_COUNT =
            MEMBER.number("snapshot-count", SettingType.UNSIGNED, 10_000)
                    .require(count -> count > 0, "must be >0 (set to %s)")
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Number of applied entries between checkpoints of the state store.",
                            "A checkpoint is deferred until these entries total 32 MiB or their"
                                    + " number reaches twenty times this value. It happens earlier if"
                                    + " applying them has taken 5 seconds.");

    public static final Setting<Duration> HEARTBEAT_INTERVAL =
            MEMBER.number("heartbeat-interval", SettingType.UNSIGNED, 100)
                    .map(Duration::ofMillis)
                    .require(Duration::isPositive, "must be >0 (set to 0ms)")
                    .trait(Trait.IGNORABLE)
                    .help("Interval between leader heartbeats, in milliseconds.");

    public static final Setting<Duration> ELECTION_TIMEOUT =
            MEMBER.number("election-timeout", SettingType.UNSIGNED, 1000)
                    .map(Duration::ofMillis)
                    .require(Duration::isPositive, "must be >0 (set to 0ms)")
                    .check(MemberSettings::checkElectionTimeout)
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Time without a leader after which a member starts an election, in"
                                    + " milliseconds.",
                            "Must be at least five heartbeat intervals and at most 50000.");

    public static final Setting<Boolean> INITIAL_ELECTION_TICK_ADVANCE =
            MEMBER.bool("initial-election-tick-advance", true)
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Shorten the first election timeout to two heartbeat intervals once two"
                                    + " other members are connected.",
                            "A single-member cluster never waits.");

    public static final Setting<List<MemberUrl>> LISTEN_PEER_URLS =
            MEMBER.listenUrls("listen-peer-urls", "http://localhost:" + Product.CURRENT.peerPort())
                    .trait(Trait.IGNORABLE)
                    .help(
                            "URLs on which to listen for peer traffic.",
                            "Use http or https with an IP address or localhost, or unix://PATH or"
                                    + " unixs://PATH.");

    public static final Setting<List<MemberUrl>> LISTEN_CLIENT_URLS =
            MEMBER.optionalUrls(
                            "listen-client-urls",
                            "http://localhost:" + Product.CURRENT.clientPort())
                    .check((urls, _) -> urls.forEach(Section::requireBindable))
                    .trait(Trait.IGNORABLE)
                    .trait(Trait.EMPTY_IS_NOT_ABSENT)
                    .help(
                            "URLs on which to listen for client traffic, both gRPC and HTTP.",
                            "Use http or https with an IP address or localhost, or unix://PATH or"
                                    + " unixs://PATH. Requires --advertise-client-urls. With none, only in-process clients are served.");

    public static final Setting<List<MemberUrl>> LISTEN_CLIENT_HTTP_URLS =
            MEMBER.listenUrls("listen-client-http-urls", "")
                    .check(MemberSettings::rejectSharedSocket)
                    .trait(Trait.IGNORABLE)
                    .help(
                            "URLs on which to listen for HTTP client traffic only;"
                                    + " --listen-client-urls then serves only gRPC.",
                            "Same syntax as --listen-client-urls; the two must not share an"
                                    + " address.");

    public static final Setting<Long> MAX_SNAPSHOTS =
            MEMBER.number("max-snapshots", SettingType.UNSIGNED, 5)
                    .support(Support.NO_EFFECT)
                    .help(
                            "Maximum number of snapshot files to retain (0 is unlimited).",
                            "The storage plugin manages its own retention.");

    public static final Setting<Long> MAX_WALS =
            MEMBER.number("max-wals", SettingType.UNSIGNED, 5)
                    .support(Support.NO_EFFECT)
                    .help(
                            "Maximum number of WAL files to retain (0 is unlimited).",
                            "The storage plugin manages its own retention.");

    public static final Setting<Boolean> MEMORY_MLOCK =
            MEMBER.bool("memory-mlock", false)
                    .trait(Trait.FORMERLY_EXPERIMENTAL)
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Lock the server's memory to prevent swapping.",
                            "Linux only. Locks the whole process, so the limit on locked memory"
                                    + " must be lifted (LimitMEMLOCK=infinity). An embedded member rejects it.");

    public static final Setting<Long> QUOTA_BACKEND_BYTES =
            MEMBER.number("quota-backend-bytes", SettingType.INTEGER, 0)
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Storage quota in bytes, above which writes are rejected; 0 means 2"
                                    + " GiB.");

    public static final Setting<String> BACKEND_BBOLT_FREELIST_TYPE =
            MEMBER.string("backend-bbolt-freelist-type", "map")
                    .support(Support.NO_EFFECT)
                    .help(
                            "Freelist type of etcd's bbolt backend.",
                            "This server does not store its data in bbolt.");

    public static final Setting<Duration> BACKEND_BATCH_INTERVAL =
            MEMBER.duration("backend-batch-interval", "")
                    .support(Support.NO_EFFECT)
                    .help(
                            "Maximum time for which etcd's bbolt backend batches writes.",
                            "This server does not store its data in bbolt.");

    public static final Setting<Long> BACKEND_BATCH_LIMIT =
            MEMBER.number("backend-batch-limit", SettingType.INTEGER, 0)
                    .support(Support.NO_EFFECT)
                    .help(
                            "Maximum number of writes that etcd's bbolt backend batches.",
                            "This server does not store its data in bbolt.");

    public static final Setting<Integer> MAX_TXN_OPS =
            MEMBER.smallNumber("max-txn-ops", SettingType.UNSIGNED, 128)
                    .trait(Trait.IGNORABLE)
                    .help("Maximum number of operations in a transaction.");

    public static final Setting<Integer> MAX_REQUEST_BYTES =
            MEMBER.smallNumber("max-request-bytes", SettingType.UNSIGNED, 1_572_864)
                    .trait(Trait.IGNORABLE)
                    .help("Maximum size of a client request, in bytes.");

    public static final Setting<Long> MAX_CONCURRENT_STREAMS =
            MEMBER.number("max-concurrent-streams", SettingType.UNSIGNED_32, 4_294_967_295L)
                    .displayedDefault("math.MaxUint32")
                    .trait(Trait.IGNORABLE)
                    .help("Maximum number of concurrent streams per client connection.");

    public static final Setting<Duration> GRPC_KEEPALIVE_MIN_TIME =
            MEMBER.duration("grpc-keepalive-min-time", "5s")
                    .trait(Trait.IGNORABLE)
                    .help("Minimum interval that a client must leave between keepalive pings.");

    public static final Setting<Duration> GRPC_KEEPALIVE_INTERVAL =
            MEMBER.duration("grpc-keepalive-interval", "2h")
                    .trait(Trait.IGNORABLE)
                    .help("Idle time after which the server pings a client (0 disables pings).");

    public static final Setting<Duration> GRPC_KEEPALIVE_TIMEOUT =
            MEMBER.duration("grpc-keepalive-timeout", "20s")
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Time to wait for the response to a keepalive ping before closing the"
                                    + " connection (0 disables pings).");

    public static final Setting<Boolean> SOCKET_REUSE_PORT =
            MEMBER.bool("socket-reuse-port", false)
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Set SO_REUSEPORT, so that several processes can listen on the same"
                                    + " port.",
                            "Applies to client, metrics and peer listeners.");

    public static final Setting<Boolean> SOCKET_REUSE_ADDRESS =
            MEMBER.bool("socket-reuse-address", false)
                    .support(Support.NO_EFFECT)
                    .help(
                            "Set SO_REUSEADDR, so that a port in the TIME_WAIT state can be bound.",
                            "This server always sets it.");

    public static final Setting<Boolean> ENABLE_GRPC_GATEWAY =
            MEMBER.bool("enable-grpc-gateway", true)
                    .trait(Trait.APPLIES_BESIDE_FILE)
                    .help(
                            "Serve the v3 API as JSON over HTTP under /v3.",
                            "If false, --enable-console and --enable-v2 default to false too.");

    public static final Setting<Boolean> ENABLE_V2 =
            MEMBER.bool("enable-v2", true)
                    .trait(Trait.APPLIES_BESIDE_FILE)
                    .help(
                            "Serve the v2 API under /v2.",
                            "Can be disabled for Kubernetes, which does not use it.");

    public static final Setting<Duration> RAFT_READ_TIMEOUT =
            MEMBER.duration("raft-read-timeout", "5s")
                    .support(Support.NO_EFFECT)
                    .trait(Trait.COMMAND_LINE_ONLY)
                    .help(
                            "Read timeout of peer connections.",
                            "The transport plugin has its own timeout settings.");

    public static final Setting<Duration> RAFT_WRITE_TIMEOUT =
            MEMBER.duration("raft-write-timeout", "5s")
                    .support(Support.NO_EFFECT)
                    .trait(Trait.COMMAND_LINE_ONLY)
                    .help(
                            "Write timeout of peer connections.",
                            "The transport plugin has its own timeout settings.");

    public static final Setting<Set<FeatureGate>> FEATURE_GATES =
            MEMBER.text("feature-gates", SettingType.FEATURE_GATES, "")
                    .map(FeatureGate::enabledBy)
                    .check((gates, _) -> checkFeatureGates(gates))
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Feature gates for experimental features, for example A=true,B=false.",
                            "CompactHashCheck, InitialCorruptCheck, LeaseCheckpoint and"
                                    + " LeaseCheckpointPersist are supported; etcd's other gates"
                                    + " are accepted and have no effect.");

    public static final Setting<String> CONFIG_FILE =
            MEMBER.string("config-file", "")
                    .trait(Trait.COMMAND_LINE_ONLY)
                    .trait(Trait.REPLACEABLE)
                    .help(
                            "Path of a YAML configuration file. It replaces other flags and environment variables.",
                            "It never drops a critical setting.");

    public static final Setting<Boolean> VERSION =
            MEMBER.bool("version", false)
                    .trait(Trait.COMMAND_LINE_ONLY)
                    .trait(Trait.IGNORABLE)
                    .help("Print the version and exit.");

    private static final long DEFAULT_QUOTA_BYTES = 2L << 30;
    private static final long MAX_ELECTION_MILLIS = 50_000;

    private MemberSettings() {}

    /** Returns the storage quota in bytes, or a negative number if there is none. */
    public static long effectiveQuotaBytes(Configuration config) {
        long bytes = config.get(QUOTA_BACKEND_BYTES);
        return bytes == 0 ? DEFAULT_QUOTA_BYTES : bytes;
    }

    /** Returns whether only this host can connect to a listen URL. */
    public static boolean isLocal(MemberUrl url) {
        if (url.isUnixSocket()) return true;
        InetAddress address = url.address().getAddress();
        return address != null && address.isLoopbackAddress();
    }

    private static void checkElectionTimeout(Duration timeout, Configuration config) {
        long electionMillis = timeout.toMillis();
        long heartbeatMillis = config.get(HEARTBEAT_INTERVAL).toMillis();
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
    }

    private static void rejectSharedSocket(List<MemberUrl> httpUrls, Configuration config) {
        // As in etcd, an invalid metrics URL is reported before the conflict.
        config.validate(ObservabilitySettings.LISTEN_METRICS_URLS);
        for (MemberUrl url : httpUrls) {
            if (config.get(LISTEN_CLIENT_URLS).stream().noneMatch(url::isSameSocket)) continue;
            throw new ConfigException(
                    "cannot bind both --listen-client-urls and --listen-client-http-urls on the"
                            + " same url "
                            + url);
        }
    }

    private static void checkFeatureGates(Set<FeatureGate> gates) {
        if (gates.contains(FeatureGate.LEASE_CHECKPOINT_PERSIST)
                && !gates.contains(FeatureGate.LEASE_CHECKPOINT)) {
            throw new ConfigException(
                    "enabling feature gate LeaseCheckpointPersist requires enabling feature gate"
                            + " LeaseCheckpoint");
        }
    }
}
