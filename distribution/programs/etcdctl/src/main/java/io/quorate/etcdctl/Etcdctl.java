package io.quorate.etcdctl;

import io.quorate.cli.Command;
import io.quorate.cli.Program;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;
import io.quorate.etcdctl.command.auth.AuthCommands;
import io.quorate.etcdctl.command.auth.RoleCommands;
import io.quorate.etcdctl.command.auth.UserCommands;
import io.quorate.etcdctl.command.check.CheckCommands;
import io.quorate.etcdctl.command.cluster.AlarmCommands;
import io.quorate.etcdctl.command.cluster.DowngradeCommands;
import io.quorate.etcdctl.command.cluster.EndpointCommands;
import io.quorate.etcdctl.command.cluster.MemberCommands;
import io.quorate.etcdctl.command.cluster.MoveLeaderCommand;
import io.quorate.etcdctl.command.cluster.SnapshotCommand;
import io.quorate.etcdctl.command.concurrency.ElectCommand;
import io.quorate.etcdctl.command.concurrency.LockCommand;
import io.quorate.etcdctl.command.kv.KvCommands;
import io.quorate.etcdctl.command.kv.LeaseCommands;
import io.quorate.etcdctl.command.kv.TxnCommand;
import io.quorate.etcdctl.command.kv.WatchCommand;
import io.quorate.etcdctl.command.utility.DataDirCommand;
import io.quorate.etcdctl.command.utility.MakeMirrorCommand;
import io.quorate.etcdctl.command.utility.UtilityCommands;
import io.quorate.etcdctl.connection.GlobalFlags;
import io.quorate.etcdctl.connection.RpcException;

import java.util.List;
import java.util.Map;

/** Builds the v3 command tree, grouped under the headings of etcdctl's help. */
final class Etcdctl {
    private static final String KEYS = "Key-value commands";
    private static final String CLUSTER = "Cluster maintenance commands";
    private static final String CONCURRENCY = "Concurrency commands";
    private static final String AUTH = "Authentication commands";
    private static final String UTILITY = "Utility commands";

    private Etcdctl() {}

    static Program program(Terminal terminal, Map<String, String> environment) {
        return new Program(
                root(),
                List.of(KEYS, CLUSTER, CONCURRENCY, AUTH, UTILITY),
                "Use \"etcdctl options\" for a list of global command-line options (applies to all"
                        + " commands).",
                terminal,
                environment);
    }

    private static Command root() {
        return exitOnRpcFailure(
                Command.parent(
                                "etcdctl",
                                "A simple command line client for etcd3.",
                                "",
                                KvCommands.get().withGroup(KEYS),
                                KvCommands.put().withGroup(KEYS),
                                KvCommands.delete().withGroup(KEYS),
                                TxnCommand.command().withGroup(KEYS),
                                KvCommands.compaction().withGroup(KEYS),
                                AlarmCommands.command().withGroup(CLUSTER),
                                EndpointCommands.defrag().withGroup(CLUSTER),
                                EndpointCommands.command().withGroup(CLUSTER),
                                MoveLeaderCommand.command().withGroup(CLUSTER),
                                WatchCommand.command().withGroup(KEYS),
                                UtilityCommands.version().withGroup(UTILITY),
                                LeaseCommands.command().withGroup(KEYS),
                                MemberCommands.command().withGroup(CLUSTER),
                                SnapshotCommand.command().withGroup(CLUSTER),
                                MakeMirrorCommand.command().withGroup(UTILITY),
                                LockCommand.command().withGroup(CONCURRENCY),
                                ElectCommand.command().withGroup(CONCURRENCY),
                                AuthCommands.command().withGroup(AUTH),
                                UserCommands.command().withGroup(AUTH),
                                RoleCommands.command().withGroup(AUTH),
                                CheckCommands.command().withGroup(UTILITY),
                                UtilityCommands.completion().withGroup(UTILITY),
                                DowngradeCommands.command().withGroup(CLUSTER),
                                DataDirCommand.migrate(),
                                UtilityCommands.options().withGroup(UTILITY))
                        .withPersistentFlags(GlobalFlags.ALL));
    }

    /** Makes every command exit with code 1 on an RPC failure that it does not handle itself. */
    private static Command exitOnRpcFailure(Command command) {
        return command.mapActions(action ->
                invocation -> {
                    try {
                        action.run(invocation);
                    } catch (RpcException e) {
                        throw new ExitException(ExitException.ERROR, e.getMessage());
                    }
                });
    }
}
