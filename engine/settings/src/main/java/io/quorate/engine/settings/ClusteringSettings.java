package io.quorate.engine.settings;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.GoDurations;
import io.quorate.api.common.GoFormat;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.Product;
import io.quorate.engine.settings.Setting.Support;
import io.quorate.engine.settings.Setting.Trait;

import java.time.Duration;
import java.util.List;

/** Settings for cluster bootstrap, discovery, reconfiguration and auto-compaction. */
public final class ClusteringSettings {
    static final Section CLUSTERING = new Section("Clustering");

    public static final Setting<List<MemberUrl>> INITIAL_ADVERTISE_PEER_URLS =
            CLUSTERING
                    .urls(
                            "initial-advertise-peer-urls",
                            "http://localhost:" + Product.CURRENT.peerPort())
                    .check((urls, _) ->
                            requireHosts(
                                    urls,
                                    "--initial-advertise-peer-urls \"%s\" must be \"host:port\""))
                    .trait(Trait.IGNORABLE)
                    .help("Peer URLs that this member advertises to the other members.");

    public static final Setting<String> INITIAL_CLUSTER =
            CLUSTERING
                    .string(
                            "initial-cluster",
                            "default=http://localhost:" + Product.CURRENT.peerPort())
                    .trait(Trait.EMPTY_IS_NOT_ABSENT)
                    .help("Initial cluster membership, as comma-separated name=peer-URL pairs.");

    public static final Setting<String> INITIAL_CLUSTER_STATE =
            CLUSTERING
                    .text("initial-cluster-state", SettingType.CLUSTER_STATE, "new")
                    .trait(Trait.IGNORABLE)
                    .trait(Trait.EMPTY_IS_NOT_ABSENT)
                    .help(
                            "Whether to bootstrap a new cluster (new) or join a running one"
                                    + " (existing).",
                            "Ignored once the data directory is initialized.");

    public static final Setting<String> INITIAL_CLUSTER_TOKEN =
            CLUSTERING
                    .string("initial-cluster-token", "etcd-cluster")
                    .trait(Trait.BOOTSTRAP_TOKEN)
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Token that distinguishes clusters bootstrapped with the same peer"
                                    + " URLs.");

    public static final Setting<List<MemberUrl>> ADVERTISE_CLIENT_URLS =
            CLUSTERING
                    .optionalUrls(
                            "advertise-client-urls",
                            "http://localhost:" + Product.CURRENT.clientPort())
                    .check((urls, _) ->
                            requireHosts(
                                    urls,
                                    "--advertise-client-urls \"%s\" must be in the format \"host:port\","
                                            + " \"unix:/path/to/socket\" or \"unixs:/path/to/socket\""))
                    .trait(Trait.IGNORABLE)
                    .help("Client URLs that this member advertises.");

    public static final Setting<String> DISCOVERY_TOKEN =
            CLUSTERING
                    .string("discovery-token", "")
                    .trait(Trait.BOOTSTRAP_TOKEN)
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Discovery v3: token of the cluster to bootstrap.",
                            "Members register under /_etcd/registry/TOKEN in a running cluster; the"
                                    + " key _config/size under that prefix holds the cluster size.");

    public static final Setting<List<String>> DISCOVERY_ENDPOINTS =
            CLUSTERING
                    .list("discovery-endpoints", SettingType.COMMA_SEPARATED, "")
                    .trait(Trait.SCHEMELESS_ADDRESS)
                    .help("Discovery v3: endpoints of the discovery service.");

    public static final Setting<Duration> DISCOVERY_DIAL_TIMEOUT =
            CLUSTERING
                    .duration("discovery-dial-timeout", "2s")
                    .trait(Trait.IGNORABLE)
                    .help("Discovery v3: connection timeout.");

    public static final Setting<Duration> DISCOVERY_REQUEST_TIMEOUT =
            CLUSTERING
                    .duration("discovery-request-timeout", "5s")
                    .trait(Trait.IGNORABLE)
                    .help("Discovery v3: request timeout.");

    public static final Setting<Duration> DISCOVERY_KEEPALIVE_TIME =
            CLUSTERING
                    .duration("discovery-keepalive-time", "2s")
                    .trait(Trait.IGNORABLE)
                    .help("Discovery v3: interval between keepalive pings.");

    public static final Setting<Duration> DISCOVERY_KEEPALIVE_TIMEOUT =
            CLUSTERING
                    .duration("discovery-keepalive-timeout", "6s")
                    .trait(Trait.IGNORABLE)
                    .help("Discovery v3: timeout of a keepalive ping.");

    public static final Setting<Boolean> DISCOVERY_INSECURE_TRANSPORT =
            CLUSTERING
                    .bool("discovery-insecure-transport", true)
                    .help("Discovery v3: disable TLS.");

    public static final Setting<Boolean> DISCOVERY_INSECURE_SKIP_TLS_VERIFY =
            CLUSTERING
                    .bool("discovery-insecure-skip-tls-verify", false)
                    .trait(Trait.IGNORABLE)
                    .help("Discovery v3: skip verification of the server certificate.");

    public static final Setting<String> DISCOVERY_CERT =
            CLUSTERING
                    .string("discovery-cert", "")
                    .help("Discovery v3: path of the client certificate.");

    public static final Setting<String> DISCOVERY_KEY =
            CLUSTERING
                    .string("discovery-key", "")
                    .help("Discovery v3: path of the client certificate's private key.");

    public static final Setting<String> DISCOVERY_CACERT =
            CLUSTERING
                    .string("discovery-cacert", "")
                    .help("Discovery v3: path of the trusted CA certificates.");

    public static final Setting<String> DISCOVERY_USER =
            CLUSTERING
                    .text("discovery-user", SettingType.USER, "")
                    .help("Discovery v3: user name, or user:password.");

    public static final Setting<String> DISCOVERY_PASSWORD =
            CLUSTERING
                    .text("discovery-password", SettingType.PASSWORD, "")
                    .help("Discovery v3: password.");

    public static final Setting<String> DISCOVERY_FALLBACK =
            CLUSTERING
                    .text("discovery-fallback", SettingType.DISCOVERY_FALLBACK, "exit")
                    .support(Support.NO_EFFECT)
                    .trait(Trait.COMMAND_LINE_ONLY)
                    .help(
                            "Behavior when discovery fails.",
                            "The member always exits, because there is no v2 proxy.");

    public static final Setting<String> DISCOVERY_SRV =
            CLUSTERING
                    .string("discovery-srv", "")
                    .help(
                            "DNS domain whose SRV records list the initial members.",
                            "Records under _etcd-server-ssl._tcp yield https URLs, and records"
                                    + " under _etcd-server._tcp yield http URLs.");

    public static final Setting<String> DISCOVERY_SRV_NAME =
            CLUSTERING
                    .string("discovery-srv-name", "")
                    .trait(Trait.IGNORABLE)
                    .help("Suffix of the SRV service name.");

    public static final Setting<Boolean> STRICT_RECONFIG_CHECK =
            CLUSTERING
                    .bool("strict-reconfig-check", true)
                    .trait(Trait.IGNORABLE)
                    .help("Reject membership changes that would cause a loss of quorum.");

    public static final Setting<Boolean> PRE_VOTE =
            CLUSTERING
                    .bool("pre-vote", true)
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Enable Raft pre-vote, so that a member increments its term only if it"
                                    + " can win the election.");

    public static final Setting<AutoCompaction> AUTO_COMPACTION_RETENTION =
            CLUSTERING
                    .string("auto-compaction-retention", "0")
                    .derive(ClusteringSettings::parseRetention)
                    .trait(Trait.IGNORABLE)
                    .trait(Trait.EMPTY_IS_NOT_ABSENT)
                    .help("History retained by auto-compaction; 0 disables auto-compaction.");

    public static final Setting<String> AUTO_COMPACTION_MODE =
            CLUSTERING
                    .string("auto-compaction-mode", "periodic")
                    .check((mode, _) -> checkCompactionMode(mode))
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Unit of --auto-compaction-retention: a duration (periodic), a number of revisions (revision), or a duration that is shortened when space runs low (bounded).");

    public static final Setting<String> V2_DEPRECATION =
            CLUSTERING
                    .text("v2-deprecation", SettingType.V2_DEPRECATION, "write-only")
                    .support(Support.NO_EFFECT)
                    .help("Deprecation stage of etcd's v2 store.", "etcd 3.7 ignores it too.");

    private ClusteringSettings() {}

    private static void requireHosts(List<MemberUrl> urls, String messageFormat) {
        for (MemberUrl url : urls) {
            if (!url.host().isEmpty()) continue;
            throw new ConfigException(
                    messageFormat.formatted(String.join(",", MemberUrl.toStrings(urls)))
                            + " (unexpected empty host ("
                            + url.text()
                            + "))");
        }
    }

    private static void checkCompactionMode(String mode) {
        if (mode.isEmpty()) throw new ConfigException("undefined auto-compaction-mode");
        if (!List.of("periodic", "revision", "bounded").contains(mode)) {
            throw new ConfigException("unknown auto-compaction-mode \"" + mode + "\"");
        }
    }

    /**
     * Parses the auto-compaction retention. A plain integer means revisions in revision mode, and
     * hours otherwise.
     */
    private static AutoCompaction parseRetention(String retention, Configuration config) {
        String mode = config.get(AUTO_COMPACTION_MODE);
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
        var periodic = new AutoCompaction.Periodic(period);
        if (mode.equals("bounded")) return new AutoCompaction.Bounded(periodic);
        if (!mode.equals("revision")) return periodic;
        // As in etcd, a duration in revision mode is read as its number of nanoseconds.
        return new AutoCompaction.Revisions(
                isInteger ? Long.parseLong(retention) : period.toNanos());
    }
}
