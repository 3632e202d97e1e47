package io.quorate.etcd.flags;

import io.quorate.etcd.flags.ServerFlag.Section;
import io.quorate.etcd.flags.ServerFlag.Support;
import io.quorate.etcd.flags.ServerFlag.Type;

import java.util.List;
import java.util.Map;
import java.util.Set;

/** Flags that older releases of etcd had. */
final class LegacyFlags {
    /** Flags of etcd 0.x and 2.0 that etcd still takes and drops (FX-07). */
    static final Set<String> IGNORED =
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

    /** Flags that etcd 3.7 no longer has and that work here (FX-03), in the order of the help. */
    static final List<ServerFlag> SUPPORTED =
            List.of(
                    ServerFlag.of(
                            "discovery",
                            Section.LEGACY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "URL at which the members of a new cluster meet.",
                            "A token of a registry, or a directory of any server with the keys of"
                                    + " the v2 API."),
                    ServerFlag.of(
                            "discovery-proxy",
                            Section.LEGACY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "HTTP proxy on the way to that URL.",
                            ""));

    /** What to tell users of flags that etcd 3.7 no longer has (FX-01 to FX-10). */
    static final Map<String, String> REMOVED =
            Map.ofEntries(
                    Map.entry("proxy", "the v2 proxy ended with etcd 3.5"),
                    Map.entry("proxy-failure-wait", "the v2 proxy ended with etcd 3.5"),
                    Map.entry("proxy-refresh-interval", "the v2 proxy ended with etcd 3.5"),
                    Map.entry("proxy-dial-timeout", "the v2 proxy ended with etcd 3.5"),
                    Map.entry("proxy-write-timeout", "the v2 proxy ended with etcd 3.5"),
                    Map.entry("proxy-read-timeout", "the v2 proxy ended with etcd 3.5"),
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
