package io.quorate.etcd.flags;

import io.quorate.etcd.flags.ServerFlag.Section;
import io.quorate.etcd.flags.ServerFlag.Support;
import io.quorate.etcd.flags.ServerFlag.Type;

import java.util.List;
import java.util.Map;
import java.util.Set;

/** Flags of earlier etcd releases. */
final class LegacyFlags {
    /** Flags of etcd 0.x and 2.0 that etcd still accepts and ignores. */
    static final Set<String> IGNORED_NAMES =
            Set.of(
                    "cluster-active-size",
                    "cluster-remove-delay",
                    "cluster-sync-interval",
                    "config",
                    "force",
                    "max-result-buffer",
                    "max-retry-attempts",
                    "peer-heartbeat-interval",
                    "peer-election-timeout",
                    "retry-interval",
                    "snapshot",
                    "v",
                    "vv",
                    "test.coverprofile",
                    "test.outputdir");

    /** Flags that etcd 3.7 has removed but this server supports, in help order. */
    static final List<ServerFlag> SUPPORTED =
            List.of(
                    ServerFlag.of(
                            "discovery",
                            Section.LEGACY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Discovery v2: URL used to bootstrap the cluster.",
                            "Either a token URL of a discovery registry or a key directory on any"
                                    + " server with the v2 API."),
                    ServerFlag.of(
                            "discovery-proxy",
                            Section.LEGACY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Discovery v2: HTTP proxy for the discovery URL.",
                            ""));

    /** Hints for flags that etcd 3.7 has removed, by flag name. */
    static final Map<String, String> REMOVED_FLAG_HINTS =
            Map.ofEntries(
                    Map.entry("proxy", "the v2 proxy was removed after etcd 3.5"),
                    Map.entry("proxy-failure-wait", "the v2 proxy was removed after etcd 3.5"),
                    Map.entry("proxy-refresh-interval", "the v2 proxy was removed after etcd 3.5"),
                    Map.entry("proxy-dial-timeout", "the v2 proxy was removed after etcd 3.5"),
                    Map.entry("proxy-write-timeout", "the v2 proxy was removed after etcd 3.5"),
                    Map.entry("proxy-read-timeout", "the v2 proxy was removed after etcd 3.5"),
                    Map.entry("ca-file", "use --trusted-ca-file and --client-cert-auth"),
                    Map.entry(
                            "peer-ca-file",
                            "use --peer-trusted-ca-file and --peer-client-cert-auth"),
                    Map.entry("debug", "use --log-level=debug"),
                    Map.entry("log-package-levels", "use --log-level"),
                    Map.entry("log-output", "use --log-outputs"),
                    Map.entry(
                            "experimental-initial-corrupt-check",
                            "use --feature-gates=InitialCorruptCheck=true"),
                    Map.entry(
                            "experimental-compact-hash-check-enabled",
                            "use --feature-gates=CompactHashCheck=true"),
                    Map.entry(
                            "experimental-enable-lease-checkpoint",
                            "use --feature-gates=LeaseCheckpoint=true"),
                    Map.entry(
                            "experimental-enable-lease-checkpoint-persist",
                            "use --feature-gates=LeaseCheckpointPersist=true"),
                    Map.entry(
                            "experimental-txn-mode-write-with-shared-buffer",
                            "use --feature-gates=TxnModeWriteWithSharedBuffer=true"),
                    Map.entry(
                            "experimental-stop-grpc-service-on-defrag",
                            "use --feature-gates=StopGRPCServiceOnDefrag=true"),
                    Map.entry(
                            "experimental-enable-distributed-tracing",
                            "use --enable-distributed-tracing"));

    private LegacyFlags() {}
}
