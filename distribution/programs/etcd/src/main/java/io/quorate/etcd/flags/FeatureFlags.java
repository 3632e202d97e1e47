package io.quorate.etcd.flags;

import io.quorate.etcd.flags.ServerFlag.Section;
import io.quorate.etcd.flags.ServerFlag.Support;
import io.quorate.etcd.flags.ServerFlag.Type;

import java.util.List;

/** Flags for individual features, and unsafe flags. */
final class FeatureFlags {
    /** The flags, in the order of the help text. */
    static final List<ServerFlag> ALL =
            List.of(
                    ServerFlag.of(
                            "corrupt-check-time",
                            Section.FEATURES,
                            Type.DURATION,
                            "0s",
                            "",
                            Support.SUPPORTED,
                            "Interval between corruption checks, which compare the members' hashes;"
                                    + " 0 disables them.",
                            ""),
                    ServerFlag.of(
                            "compact-hash-check-time",
                            Section.FEATURES,
                            Type.DURATION,
                            "1m",
                            "",
                            Support.SUPPORTED,
                            "Interval between comparisons of the members' compaction hashes.",
                            "Only used with the CompactHashCheck feature gate."),
                    ServerFlag.of(
                            "compaction-batch-limit",
                            Section.FEATURES,
                            Type.INTEGER,
                            "1000",
                            "",
                            Support.SUPPORTED,
                            "Maximum number of revisions deleted in one compaction batch.",
                            ""),
                    ServerFlag.of(
                            "compaction-sleep-interval",
                            Section.FEATURES,
                            Type.DURATION,
                            "10ms",
                            "",
                            Support.SUPPORTED,
                            "Pause between compaction batches.",
                            "Unless another compaction is waiting, the pause is at least eight"
                                    + " times the duration of the batch. A member that is idle or"
                                    + " short of space does not pause. A negative value disables"
                                    + " it."),
                    ServerFlag.of(
                            "peer-skip-client-san-verification",
                            Section.FEATURES,
                            Type.BOOL,
                            "false",
                            "",
                            Support.SUPPORTED,
                            "Do not check a connecting peer's address against the SANs of its"
                                    + " certificate.",
                            ""),
                    ServerFlag.of(
                            "watch-progress-notify-interval",
                            Section.FEATURES,
                            Type.DURATION,
                            "10m",
                            "",
                            Support.SUPPORTED,
                            "Interval between watch progress notifications.",
                            "Values below 100ms are raised to 100ms."),
                    ServerFlag.of(
                            "warning-apply-duration",
                            Section.FEATURES,
                            Type.DURATION,
                            "100ms",
                            "",
                            Support.SUPPORTED,
                            "Log a warning for requests that take longer than this to apply.",
                            ""),
                    ServerFlag.of(
                            "bootstrap-defrag-threshold-megabytes",
                            Section.FEATURES,
                            Type.UNSIGNED,
                            "0",
                            "",
                            Support.SUPPORTED,
                            "Defragment at start-up if that frees at least this many MiB; 0"
                                    + " disables it.",
                            "Runs before the member serves requests."),
                    ServerFlag.of(
                            "max-learners",
                            Section.FEATURES,
                            Type.INTEGER,
                            "1",
                            "",
                            Support.SUPPORTED,
                            "Maximum number of learners in the cluster.",
                            ""),
                    ServerFlag.of(
                            "downgrade-check-time",
                            Section.FEATURES,
                            Type.DURATION,
                            "5s",
                            "",
                            Support.NO_EFFECT,
                            "Interval between downgrade status checks.",
                            "Members act on a downgrade request immediately."),
                    ServerFlag.of(
                            "snapshot-catchup-entries",
                            Section.FEATURES,
                            Type.UNSIGNED,
                            "5000",
                            "",
                            Support.SUPPORTED,
                            "Number of Raft log entries retained before a checkpoint, so that slow"
                                    + " followers can catch up.",
                            ""),
                    ServerFlag.of(
                            "force-new-cluster",
                            Section.UNSAFE,
                            Type.BOOL,
                            "false",
                            "",
                            Support.SUPPORTED,
                            "Start a new single-member cluster from this member's data.",
                            ""),
                    ServerFlag.of(
                            "unsafe-no-fsync",
                            Section.UNSAFE,
                            Type.BOOL,
                            "false",
                            "",
                            Support.NO_EFFECT,
                            "Disable fsync, at the risk of losing acknowledged writes.",
                            "This server always calls fsync."));

    private FeatureFlags() {}
}
