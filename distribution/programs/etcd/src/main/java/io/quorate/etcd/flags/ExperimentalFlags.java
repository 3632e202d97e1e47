package io.quorate.etcd.flags;

import io.quorate.etcd.flags.ServerFlag.Section;
import io.quorate.etcd.flags.ServerFlag.Support;
import io.quorate.etcd.flags.ServerFlag.Type;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The {@code --experimental-*} flags of etcd 3.5 and 3.6, which etcd 3.7 replaced with stable flags
 * and feature gates. They are accepted so that a deployment of those releases starts unchanged.
 */
public final class ExperimentalFlags {
    private static final String PREFIX = "experimental-";
    private static final String GATES_FLAG = "feature-gates";

    /** Flags that had the prefix in an earlier release. */
    private static final List<String> PROMOTED =
            List.of(
                    "bootstrap-defrag-threshold-megabytes",
                    "compact-hash-check-time",
                    "compaction-batch-limit",
                    "compaction-sleep-interval",
                    "corrupt-check-time",
                    "distributed-tracing-address",
                    "distributed-tracing-instance-id",
                    "distributed-tracing-sampling-rate",
                    "distributed-tracing-service-name",
                    "downgrade-check-time",
                    "enable-distributed-tracing",
                    "max-learners",
                    "memory-mlock",
                    "peer-skip-client-san-verification",
                    "snapshot-catchup-entries",
                    "warning-apply-duration",
                    "warning-unary-request-duration",
                    "watch-progress-notify-interval");

    /** Feature gates, by the name of the flag that they replaced, without the prefix. */
    private static final Map<String, String> GATES =
            new TreeMap<>(
                    Map.of(
                            "compact-hash-check-enabled", "CompactHashCheck",
                            "enable-lease-checkpoint", "LeaseCheckpoint",
                            "enable-lease-checkpoint-persist", "LeaseCheckpointPersist",
                            "initial-corrupt-check", "InitialCorruptCheck",
                            "stop-grpc-service-on-defrag", "StopGRPCServiceOnDefrag",
                            "txn-mode-write-with-shared-buffer", "TxnModeWriteWithSharedBuffer"));

    private ExperimentalFlags() {}

    /** Defines the flags, with the types and defaults of their replacements in {@code stable}. */
    static List<ServerFlag> define(List<ServerFlag> stable) {
        List<ServerFlag> flags = new ArrayList<>();
        for (ServerFlag flag : stable) {
            if (PROMOTED.contains(flag.name())) {
                flags.add(alias(flag.name(), flag.type(), flag.defaultValue(), flag.name()));
            }
        }
        GATES.forEach((name, gate) -> {
            String defaultValue = String.valueOf(FeatureGates.isEnabled(gate, ""));
            flags.add(alias(name, Type.BOOL, defaultValue, GATES_FLAG + "=" + gate + "=true"));
        });
        return flags;
    }

    private static ServerFlag alias(
            String name, Type type, String defaultValue, String replacement) {
        return ServerFlag.of(
                PREFIX + name,
                Section.LEGACY,
                type,
                defaultValue,
                "",
                Support.SUPPORTED,
                "Deprecated; use --" + replacement + ".",
                "");
    }

    /**
     * Copies the value of each experimental flag that is set to its replacement, unless the
     * replacement is set too.
     *
     * @return the experimental flags that are set
     */
    public static List<ServerFlag> translate(ParsedFlags values) {
        List<ServerFlag> translated = new ArrayList<>();
        for (String name : PROMOTED) {
            if (!values.isSet(PREFIX + name)) continue;
            translated.add(ServerFlags.get(PREFIX + name));
            if (!values.isSet(name)) {
                values.set(ServerFlags.get(name), values.string(PREFIX + name));
            }
        }
        GATES.forEach((name, gate) -> {
            if (!values.isSet(PREFIX + name)) return;
            translated.add(ServerFlags.get(PREFIX + name));
            if (values.list(GATES_FLAG).stream().noneMatch(pair -> pair.contains(gate + "="))) {
                values.set(ServerFlags.get(GATES_FLAG), gate + "=" + values.bool(PREFIX + name));
            }
        });
        return translated;
    }
}
