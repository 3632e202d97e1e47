package io.quorate.engine.settings;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.settings.Setting.Trait;

import java.time.Duration;

/** Settings for continuous backup. etcd has no equivalents. */
public final class BackupSettings {
    static final Section BACKUP = new Section("Continuous backup (Quorate)");

    public static final Setting<String> BACKUP_URL =
            BACKUP.string("backup-url", "")
                    .check(BackupSettings::rejectUnusedSettings)
                    .help(
                            "Location to which snapshots and the log are uploaded continuously: file:///DIR or s3://BUCKET/PREFIX.",
                            "Set it on every member. s3:// needs the plugin s3.");

    public static final Setting<PluginOptions> BACKUP_SETTING =
            BACKUP.pluginOptions("backup-setting")
                    .help(
                            "Setting of the backup store, for example s3.region=eu-west-1. Can be repeated.",
                            "In the configuration file, use a map from URL scheme to a map of settings.");

    public static final Setting<Duration> BACKUP_SNAPSHOT_INTERVAL =
            BACKUP.duration("backup-snapshot-interval", "1h0m0s")
                    .usedIf(config -> config.hasValue(BACKUP_URL))
                    .require(interval -> interval.toSeconds() >= 1, "must be at least 1s")
                    .trait(Trait.APPLIES_BESIDE_FILE)
                    .help(
                            "Time between snapshots in the backup. A restore replays the log since the last one.",
                            "No snapshot is taken if nothing has changed. One is taken earlier if the log since the last exceeds both 1 GiB and four times the size of the data.");

    public static final Setting<Duration> BACKUP_RETENTION =
            BACKUP.duration("backup-retention", "168h0m0s")
                    .usedIf(config -> config.hasValue(BACKUP_URL))
                    // In a configuration file, 168 means nanoseconds, and would expire almost the
                    // whole backup.
                    .require(
                            retention -> retention.toSeconds() >= 1,
                            "must be at least 1s; write a unit, as in 168h")
                    .trait(Trait.APPLIES_BESIDE_FILE)
                    .help(
                            "How far back every revision stays restorable. Older snapshots and their log are deleted.",
                            "The newest complete snapshot is always kept. Histories that the cluster no longer continues are never deleted.");

    public static final Setting<Long> BACKUP_MAX_LOG_SIZE =
            BACKUP.size("backup-max-log-size", "512MiB")
                    // Below this, the size of the log's files rather than its entries would reach
                    // the limit.
                    .require(bytes -> bytes >= 256L << 20, "must be at least 256MiB")
                    .trait(Trait.APPLIES_BESIDE_FILE)
                    .help(
                            "Size up to which the Raft log keeps entries while the backup store is unavailable. A longer outage leaves a gap in the backup.",
                            "At least 256MiB. The log also keeps at most about one entry per KiB of heap.");

    private BackupSettings() {}

    private static void rejectUnusedSettings(String url, Configuration config) {
        if (!url.isEmpty()) return;
        for (Setting<?> setting : BACKUP.settings()) {
            if (!config.hasValue(setting)) continue;
            throw new ConfigException(
                    setting + " has no effect without --backup-url; set both or neither");
        }
    }
}
