package io.quorate.etcdctl;

import io.quorate.api.common.Product;
import io.quorate.cli.Command;
import io.quorate.cli.Program;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;
import io.quorate.etcdctl.command.auth.AuthCommands;
import io.quorate.etcdctl.command.auth.CredentialsCommands;
import io.quorate.etcdctl.command.auth.RoleCommands;
import io.quorate.etcdctl.command.auth.UserCommands;
import io.quorate.etcdctl.command.check.CheckCommands;
import io.quorate.etcdctl.command.cluster.AlarmCommands;
import io.quorate.etcdctl.command.cluster.DowngradeCommands;
import io.quorate.etcdctl.command.cluster.EndpointCommands;
import io.quorate.etcdctl.command.cluster.MemberCommands;
import io.quorate.etcdctl.command.cluster.MoveLeaderCommand;
import io.quorate.etcdctl.command.cluster.SnapshotCommand;
import io.quorate.etcdctl.command.cluster.SupportCommands;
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
    private static final String KV_GROUP = "Key-value commands";
    private static final String CLUSTER_GROUP = "Cluster maintenance commands";
    private static final String CONCURRENCY_GROUP = "Concurrency commands";
    private static final String AUTH_GROUP = "Authentication commands";
    private static final String UTILITY_GROUP = "Utility commands";

    private Etcdctl() {}

    static Program program(Terminal terminal, Map<String, String> environment) {
        return new Program(
                rootCommand(),
                List.of(KV_GROUP, CLUSTER_GROUP, CONCURRENCY_GROUP, AUTH_GROUP, UTILITY_GROUP),
                "Use \"etcdctl options\" for a list of global command-line options (applies to all"
                        + " commands).",
                terminal,
                environment);
    }

    private static Command rootCommand() {
        return exitOnRpcFailure(
                Command.parent(
                                Product.CURRENT.client(),
                                "A simple command line client for etcd3.",
                                "",
                                KvCommands.get().withGroup(KV_GROUP),
                                KvCommands.put().withGroup(KV_GROUP),
                                KvCommands.delete().withGroup(KV_GROUP),
                                TxnCommand.command().withGroup(KV_GROUP),
                                KvCommands.compaction().withGroup(KV_GROUP),
                                AlarmCommands.command().withGroup(CLUSTER_GROUP),
                                EndpointCommands.defrag().withGroup(CLUSTER_GROUP),
                                EndpointCommands.command().withGroup(CLUSTER_GROUP),
                                MoveLeaderCommand.command().withGroup(CLUSTER_GROUP),
                                WatchCommand.command().withGroup(KV_GROUP),
                                UtilityCommands.version().withGroup(UTILITY_GROUP),
                                LeaseCommands.command().withGroup(KV_GROUP),
                                MemberCommands.command().withGroup(CLUSTER_GROUP),
                                SnapshotCommand.command().withGroup(CLUSTER_GROUP),
                                SupportCommands.archive().withGroup(CLUSTER_GROUP),
                                MakeMirrorCommand.command().withGroup(UTILITY_GROUP),
                                LockCommand.command().withGroup(CONCURRENCY_GROUP),
                                ElectCommand.command().withGroup(CONCURRENCY_GROUP),
                                AuthCommands.command().withGroup(AUTH_GROUP),
                                UserCommands.command().withGroup(AUTH_GROUP),
                                RoleCommands.command().withGroup(AUTH_GROUP),
                                CredentialsCommands.command().withGroup(AUTH_GROUP),
                                CheckCommands.command().withGroup(UTILITY_GROUP),
                                UtilityCommands.completion().withGroup(UTILITY_GROUP),
                                DowngradeCommands.command().withGroup(CLUSTER_GROUP),
                                DataDirCommand.migrate(),
                                UtilityCommands.options().withGroup(UTILITY_GROUP))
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
