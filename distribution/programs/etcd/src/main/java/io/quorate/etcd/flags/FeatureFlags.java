package io.quorate.etcd.flags;

import io.quorate.etcd.flags.ServerFlag.Section;
import io.quorate.etcd.flags.ServerFlag.Support;
import io.quorate.etcd.flags.ServerFlag.Type;

import java.util.List;

/** Flags of single features, and of those that give up safety. */
final class FeatureFlags {
    /** In the order of the help. */
    static final List<ServerFlag> ALL =
            List.of(
                    ServerFlag.of(
                            "corrupt-check-time",
                            Section.FEATURES,
                            Type.DURATION,
                            "0s",
                            "",
                            Support.SUPPORTED,
                            "Time between two comparisons of the members' states; 0 is off.",
                            ""),
                    ServerFlag.of(
                            "compact-hash-check-time",
                            Section.FEATURES,
                            Type.DURATION,
                            "1m",
                            "",
                            Support.SUPPORTED,
                            "Time between two comparisons of compaction hashes.",
                            "Used with the gate CompactHashCheck only."),
                    ServerFlag.of(
                            "compaction-batch-limit",
                            Section.FEATURES,
                            Type.INTEGER,
                            "1000",
                            "",
                            Support.SUPPORTED,
                            "Revisions that one step of a compaction deletes.",
                            ""),
                    ServerFlag.of(
                            "compaction-sleep-interval",
                            Section.FEATURES,
                            Type.DURATION,
                            "10ms",
                            "",
                            Support.SUPPORTED,
                            "Pause between two steps of a compaction.",
                            "At least eight times the step while no other compaction waits."
                                    + " Negative for none."),
                    ServerFlag.of(
                            "peer-skip-client-san-verification",
                            Section.FEATURES,
                            Type.BOOL,
                            "false",
                            "",
                            Support.SUPPORTED,
                            "Members may connect from addresses that their certificates do not"
                                    + " name.",
                            ""),
                    ServerFlag.of(
                            "watch-progress-notify-interval",
                            Section.FEATURES,
                            Type.DURATION,
                            "10m",
                            "",
                            Support.SUPPORTED,
                            "Time between two progress notifications of a watch.",
                            "Below 100ms counts as 100ms."),
                    ServerFlag.of(
                            "warning-apply-duration",
                            Section.FEATURES,
                            Type.DURATION,
                            "100ms",
                            "",
                            Support.SUPPORTED,
                            "A request whose apply takes longer is logged.",
                            ""),
                    ServerFlag.of(
                            "bootstrap-defrag-threshold-megabytes",
                            Section.FEATURES,
                            Type.UNSIGNED,
                            "0",
                            "",
                            Support.SUPPORTED,
                            "Defragments at the start when that frees this much; 0 is off.",
                            "In MiB, before the member serves."),
                    ServerFlag.of(
                            "max-learners",
                            Section.FEATURES,
                            Type.INTEGER,
                            "1",
                            "",
                            Support.SUPPORTED,
                            "Learners that the cluster may have.",
                            ""),
                    ServerFlag.of(
                            "downgrade-check-time",
                            Section.FEATURES,
                            Type.DURATION,
                            "5s",
                            "",
                            Support.NO_EFFECT,
                            "Time between two looks at a downgrade.",
                            "Members act as soon as one is asked for."),
                    ServerFlag.of(
                            "snapshot-catchup-entries",
                            Section.FEATURES,
                            Type.UNSIGNED,
                            "5000",
                            "",
                            Support.SUPPORTED,
                            "Log entries kept behind a checkpoint for slow members.",
                            ""),
                    ServerFlag.of(
                            "force-new-cluster",
                            Section.UNSAFE,
                            Type.BOOL,
                            "false",
                            "",
                            Support.SUPPORTED,
                            "Makes a cluster of one from the data of a member.",
                            ""),
                    ServerFlag.of(
                            "unsafe-no-fsync",
                            Section.UNSAFE,
                            Type.BOOL,
                            "false",
                            "",
                            Support.NO_EFFECT,
                            "Lets acknowledged writes be lost for speed.",
                            "Nothing is made unsafe: this server forces all the same."));

    private FeatureFlags() {}
}
