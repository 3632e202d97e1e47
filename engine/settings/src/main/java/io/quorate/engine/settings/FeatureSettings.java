package io.quorate.engine.settings;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.GoDurations;
import io.quorate.engine.settings.Setting.Support;
import io.quorate.engine.settings.Setting.Trait;

import java.time.Duration;

/** Settings of individual features, and unsafe settings. */
public final class FeatureSettings {
    static final Section FEATURES = new Section("Features");
    static final Section UNSAFE = new Section("Unsafe feature");

    public static final Setting<Duration> CORRUPT_CHECK_TIME =
            FEATURES.duration("corrupt-check-time", "0s")
                    .trait(Trait.FORMERLY_EXPERIMENTAL)
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Interval between corruption checks, which compare the members' hashes;"
                                    + " 0 disables them.");

    public static final Setting<Duration> COMPACT_HASH_CHECK_TIME =
            FEATURES.duration("compact-hash-check-time", "1m")
                    .check((period, _) -> checkHashCheckPeriod(period))
                    .trait(Trait.FORMERLY_EXPERIMENTAL)
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Interval between comparisons of the members' compaction hashes.",
                            "Only used with the CompactHashCheck feature gate.");

    public static final Setting<Integer> COMPACTION_BATCH_LIMIT =
            FEATURES.smallNumber("compaction-batch-limit", SettingType.INTEGER, 1000)
                    .trait(Trait.FORMERLY_EXPERIMENTAL)
                    .trait(Trait.IGNORABLE)
                    .help("Maximum number of revisions deleted in one compaction batch.");

    public static final Setting<Duration> COMPACTION_SLEEP_INTERVAL =
            FEATURES.duration("compaction-sleep-interval", "10ms")
                    .trait(Trait.FORMERLY_EXPERIMENTAL)
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Pause between compaction batches.",
                            "A member that applies no writes, is short of space or has another compaction waiting does not pause. A negative value disables"
                                    + " it.");

    public static final Setting<Boolean> PEER_SKIP_CLIENT_SAN_VERIFICATION =
            FEATURES.bool("peer-skip-client-san-verification", false)
                    .trait(Trait.FORMERLY_EXPERIMENTAL)
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Do not check a connecting peer's address against the SANs of its"
                                    + " certificate.");

    public static final Setting<Duration> WATCH_PROGRESS_NOTIFY_INTERVAL =
            FEATURES.duration("watch-progress-notify-interval", "10m")
                    .trait(Trait.FORMERLY_EXPERIMENTAL)
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Interval between watch progress notifications.",
                            "Values below 100ms are raised to 100ms.");

    public static final Setting<Duration> WARNING_APPLY_DURATION =
            FEATURES.duration("warning-apply-duration", "100ms")
                    .trait(Trait.FORMERLY_EXPERIMENTAL)
                    .trait(Trait.IGNORABLE)
                    .help("Log a warning for requests that take longer than this to apply.");

    public static final Setting<Long> BOOTSTRAP_DEFRAG_THRESHOLD_MEGABYTES =
            FEATURES.number("bootstrap-defrag-threshold-megabytes", SettingType.UNSIGNED, 0)
                    .trait(Trait.FORMERLY_EXPERIMENTAL)
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Defragment at start-up if that frees at least this many MiB; 0"
                                    + " disables it.",
                            "Runs before the member serves requests.");

    public static final Setting<Integer> MAX_LEARNERS =
            FEATURES.smallNumber("max-learners", SettingType.INTEGER, 1)
                    .require(count -> count > 0, "must be >0 (set to %s)")
                    .trait(Trait.FORMERLY_EXPERIMENTAL)
                    .trait(Trait.IGNORABLE)
                    .help("Maximum number of learners in the cluster.");

    public static final Setting<Duration> DOWNGRADE_CHECK_TIME =
            FEATURES.duration("downgrade-check-time", "5s")
                    .support(Support.NO_EFFECT)
                    .trait(Trait.FORMERLY_EXPERIMENTAL)
                    .help(
                            "Interval between downgrade status checks.",
                            "Members act on a downgrade request immediately.");

    public static final Setting<Long> SNAPSHOT_CATCHUP_ENTRIES =
            FEATURES.number("snapshot-catchup-entries", SettingType.UNSIGNED, 5000)
                    .trait(Trait.FORMERLY_EXPERIMENTAL)
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Number of Raft log entries retained before a checkpoint, so that slow"
                                    + " followers can catch up.");

    public static final Setting<Boolean> FORCE_NEW_CLUSTER =
            UNSAFE.bool("force-new-cluster", false)
                    .trait(Trait.IGNORABLE)
                    .help("Start a new single-member cluster from this member's data.");

    public static final Setting<Boolean> UNSAFE_NO_FSYNC =
            UNSAFE.bool("unsafe-no-fsync", false)
                    .support(Support.NO_EFFECT)
                    .help(
                            "Disable fsync, at the risk of losing acknowledged writes.",
                            "This server always calls fsync.");

    private FeatureSettings() {}

    private static void checkHashCheckPeriod(Duration period) {
        if (period.isPositive()) return;
        throw new ConfigException(
                "--compact-hash-check-time must be >0 (set to " + GoDurations.format(period) + ")");
    }
}
