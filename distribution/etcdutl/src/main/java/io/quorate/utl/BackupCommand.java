package io.quorate.utl;

import io.quorate.cli.Command;
import io.quorate.cli.Flag;
import io.quorate.cli.FlagType;
import io.quorate.cli.FlagValues;
import io.quorate.cli.Invocation;
import io.quorate.engine.server.MemberBackup;

import java.time.Clock;
import java.util.Map;

/**
 * {@code backup} (UT-10), as etcdutl had it up to 3.5 and, with other defaults, the etcdctl of the
 * v2 API (C2-20).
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
                Required.flags(call -> backup(call, installation), DATA_DIR, BACKUP_DIR),
                Flag.text(DATA_DIR, "Path to the etcd data dir"),
                Flag.text(WAL_DIR, "Path to the etcd wal dir"),
                Flag.text(BACKUP_DIR, "Path to the backup dir"),
                Flag.text(BACKUP_WAL_DIR, "Path to the backup wal dir"),
                Flag.of(WITH_V3, FlagType.BOOL, "true", "Backup v3 backend data"),
                StorageFlags.SETTING,
                StorageFlags.PLUGINS);
    }

    private static void backup(Invocation call, Installation installation) {
        FlagValues flags = call.flags();
        MemberBackup.Request request =
                new MemberBackup.Request(
                        SnapshotCommands.path(flags.text(DATA_DIR)),
                        SnapshotCommands.given(flags, WAL_DIR),
                        SnapshotCommands.path(flags.text(BACKUP_DIR)),
                        SnapshotCommands.given(flags, BACKUP_WAL_DIR),
                        flags.on(WITH_V3),
                        StorageFlags.ofWriters(flags, installation));
        Failures.told(() -> {
            MemberBackup.Result copied = MemberBackup.run(request);
            ConsoleLog log = new ConsoleLog(call.terminal(), Clock.systemUTC(), "etcdutl/backup");
            if (copied.leftOut()) {
                log.accept("the keys of the v3 API were left out; --with-v3 takes them", Map.of());
            }
            log.accept("backed up", Map.of("keys", copied.keys(), "v2-index", copied.index()));
        });
    }
}
