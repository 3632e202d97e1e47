package io.quorate.etcdutl;

import io.quorate.api.common.Latin1Strings;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.terminal.Terminal;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.server.offline.MemberRollback;
import io.quorate.engine.server.storage.MemberLayout;

import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Optional;

/** The {@code rollback} command, which etcd's {@code etcdutl} does not have. */
final class RollbackCommand {
    private static final String DATA_DIR = "data-dir";
    private static final String WAL_DIR = "wal-dir";

    private RollbackCommand() {}

    static Command command(Installation installation) {
        return Command.leaf(
                "rollback",
                "Converts the data directory of a stopped member in place, so that etcd can use it",
                new RequiredArguments(
                        List.of(DATA_DIR), 0, invocation -> rollBack(invocation, installation)),
                Flag.string(DATA_DIR, "Path to the member's data directory"),
                Flag.string(WAL_DIR, "Path to the member's WAL directory, if it is separate"),
                StorageFlags.SETTING,
                StorageFlags.PLUGINS_DIR);
    }

    private static void rollBack(Invocation invocation, Installation installation) {
        FlagValues flags = invocation.flags();
        Terminal terminal = invocation.terminal();
        var request =
                new MemberRollback.Request(
                        SnapshotCommands.toPath(flags.getString(DATA_DIR)),
                        SnapshotCommands.optionalPath(flags, WAL_DIR),
                        StorageFlags.forExistingData(flags, installation));
        var log = new ConsoleLog(terminal, Clock.systemUTC(), "etcdutl/rollback");
        StorageFlags.checkOwner(
                new MemberLayout(request.dataDir(), request.walDir()), invocation, installation);
        OfflineErrors.runAndTranslate(() -> {
            Optional<MemberRollback.Result> result = MemberRollback.run(request, log);
            println(terminal, request.dataDir() + " is in etcd's format.");
            result.ifPresent(converted -> printNextSteps(converted, terminal));
        });
    }

    private static void printNextSteps(MemberRollback.Result result, Terminal terminal) {
        // A cluster has version 3.0 until all of its initial members have started.
        String release =
                result.clusterVersion()
                        .filter(version -> !ServerVersion.isOlder(version, "3.5.0"))
                        .map(version -> "etcd " + ServerVersion.majorMinor(version))
                        .orElse("etcd");
        println(
                terminal,
                "Start %s on it to rejoin cluster %x as member %x."
                        .formatted(
                                release,
                                result.identity().clusterId(),
                                result.identity().memberId()));
        for (Path backup : result.backups()) {
            println(terminal, "Once etcd is running, you can delete " + backup);
        }
    }

    private static void println(Terminal terminal, String line) {
        terminal.println(Latin1Strings.encodeUtf8(line));
    }
}
