package io.quorate.etcd.flags;

import io.quorate.api.http.server.ConfigException;
import io.quorate.engine.backup.capture.BackupPolicy;
import io.quorate.engine.server.config.BackupConfig;
import io.quorate.etcd.flags.ServerFlag.Section;
import io.quorate.etcd.flags.ServerFlag.Support;
import io.quorate.etcd.flags.ServerFlag.Type;
import io.quorate.etcd.format.MemorySizes;

import java.util.List;
import java.util.Optional;

/** Flags for continuous backup. etcd has no equivalents. */
public final class BackupFlags {
    /** The flags, in the order of the help text. */
    static final List<ServerFlag> ALL =
            List.of(
                    ServerFlag.of(
                            "backup-url",
                            Section.BACKUP,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Location to which snapshots and the log are uploaded continuously: file:///DIR or s3://BUCKET/PREFIX.",
                            "Set it on every member. s3:// needs the plugin s3."),
                    ServerFlag.of(
                            "backup-setting",
                            Section.BACKUP,
                            Type.SETTINGS,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Setting of the backup store, for example s3.region=eu-west-1. Can be repeated.",
                            "In the configuration file, use a map from URL scheme to a map of settings."),
                    ServerFlag.of(
                            "backup-snapshot-interval",
                            Section.BACKUP,
                            Type.DURATION,
                            "1h0m0s",
                            "",
                            Support.SUPPORTED,
                            "Time between snapshots in the backup. A restore replays the log since the last one.",
                            "No snapshot is taken if nothing has changed. One is taken earlier if the log since the last exceeds both 1 GiB and four times the size of the data."),
                    ServerFlag.of(
                            "backup-retention",
                            Section.BACKUP,
                            Type.DURATION,
                            "168h0m0s",
                            "",
                            Support.SUPPORTED,
                            "How far back every revision stays restorable. Older snapshots and their log are deleted.",
                            "The newest complete snapshot is always kept. Histories that the cluster no longer continues are never deleted."),
                    ServerFlag.of(
                            "backup-max-log-size",
                            Section.BACKUP,
                            Type.SIZE,
                            "512MiB",
                            "",
                            Support.SUPPORTED,
                            "Size up to which the Raft log keeps entries while the backup store is unavailable. A longer outage leaves a gap in the backup.",
                            "At least 256MiB. The log also keeps at most about one entry per KiB of heap."));

    private BackupFlags() {}

    /**
     * Returns the backup that the flags configure, if any.
     *
     * @throws ConfigException if a value is out of range, or a flag is set without the URL
     */
    public static Optional<BackupConfig> of(ParsedFlags values) {
        String url = values.string("backup-url");
        if (url.isEmpty()) {
            for (ServerFlag flag : ALL) {
                String name = flag.name();
                boolean isSet =
                        flag.type() == Type.SETTINGS
                                ? !values.settings(name).isEmpty()
                                : values.isSet(name) && !values.string(name).isEmpty();
                if (isSet) {
                    throw new ConfigException(
                            "--%s has no effect without --backup-url; set both or neither"
                                    .formatted(name));
                }
            }
            return Optional.empty();
        }
        return Optional.of(
                new BackupConfig(
                        url,
                        values.settings("backup-setting"),
                        new BackupPolicy(
                                values.duration("backup-snapshot-interval"),
                                values.duration("backup-retention")),
                        MemorySizes.parse(values.string("backup-max-log-size"))));
    }
}
