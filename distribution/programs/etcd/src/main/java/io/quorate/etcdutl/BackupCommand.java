package io.quorate.etcdutl;

import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagType;
import io.quorate.cli.flag.FlagValues;
import io.quorate.engine.server.offline.MemberBackup;

import java.time.Clock;
import java.util.Map;

/**
 * The {@code backup} command of etcdutl 3.5 and earlier. The v2 {@code etcdctl backup} delegates to
 * it.
 */
final class BackupCommand {
    private static final String DATA_DIR = "data-dir";
    private static final String WAL_DIR = "wal-dir";
    private static final String BACKUP_DIR = "backup-dir";
    private static final String BACKUP_WAL_DIR = "backup-wal-dir";
    private static final String WITH_V3 = "with-v3";

    private BackupCommand() {}

    static Command command(Installation installation) {
        return Command.leaf(
                "backup",
                "[legacy] offline backup of etcd directory",
                RequiredArguments.flags(
                        invocation -> backup(invocation, installation), DATA_DIR, BACKUP_DIR),
                Flag.string(DATA_DIR, "Path to the etcd data dir"),
                Flag.string(WAL_DIR, "Path to the etcd wal dir"),
                Flag.string(BACKUP_DIR, "Path to the backup dir"),
                Flag.string(BACKUP_WAL_DIR, "Path to the backup wal dir"),
                Flag.of(WITH_V3, FlagType.BOOL, "true", "Backup v3 backend data"),
                StorageFlags.SETTING,
                StorageFlags.PLUGINS_DIR);
    }

    private static void backup(Invocation invocation, Installation installation) {
        FlagValues flags = invocation.flags();
        MemberBackup.Request request =
                new MemberBackup.Request(
                        SnapshotCommands.toPath(flags.getString(DATA_DIR)),
                        SnapshotCommands.optionalPath(flags, WAL_DIR),
                        SnapshotCommands.toPath(flags.getString(BACKUP_DIR)),
                        SnapshotCommands.optionalPath(flags, BACKUP_WAL_DIR),
                        flags.getBoolean(WITH_V3),
                        StorageFlags.forExistingData(flags, installation));
        StorageFlags.checkPlugins(invocation, installation);
        OfflineErrors.runAndTranslate(() -> {
            MemberBackup.Result result = MemberBackup.run(request);
            ConsoleLog consoleLog =
                    new ConsoleLog(invocation.terminal(), Clock.systemUTC(), "etcdutl/backup");
            if (result.v3Omitted()) {
                consoleLog.accept("v3 keys were not copied, because of --with-v3=false", Map.of());
            }
            consoleLog.accept(
                    "backup completed", Map.of("keys", result.keys(), "v2-index", result.index()));
        });
    }
}
