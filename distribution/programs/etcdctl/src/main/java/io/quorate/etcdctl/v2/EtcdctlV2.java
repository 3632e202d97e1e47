package io.quorate.etcdctl.v2;

import io.quorate.api.common.EtcdRelease;
import io.quorate.api.common.Product;
import io.quorate.cli.Command;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagType;
import io.quorate.cli.flag.UsageException;
import io.quorate.cli.terminal.Terminal;
import io.quorate.etcdctl.command.utility.DataDirCommand;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The v2 command-line client that etcd shipped up to 3.5. */
public final class EtcdctlV2 {
    private static final Set<String> V2_ONLY_COMMANDS =
            Set.of(
                    "backup",
                    "cluster-health",
                    "exec-watch",
                    "ls",
                    "mk",
                    "mkdir",
                    "rm",
                    "rmdir",
                    "set",
                    "setdir",
                    "update",
                    "updatedir");

    /**
     * Commands of both APIs that a v2-only flag turns into v2 commands. The auth commands are not
     * among them: a misspelled flag must not enable v2 authentication instead of v3's.
     */
    private static final Set<String> SHARED_COMMANDS = Set.of("get", "member", "watch");

    private static final Set<String> SHARED_FLAGS =
            Set.of("--debug", "--discovery-srv", "--endpoints", "--insecure-discovery");

    private EtcdctlV2() {}

    /**
     * Returns whether a command line is meaningful only for the v2 API.
     *
     * @param args the arguments after the program name, as byte strings
     */
    public static boolean isV2Only(List<String> args) {
        V2FlagParser.Result parsed;
        try {
            parsed = new V2FlagParser(List.of(GLOBAL_FLAGS)).parse(args);
        } catch (UsageException e) {
            return false;
        }
        if (parsed.remainingArgs().isEmpty()) return false;
        String command = parsed.remainingArgs().getFirst();
        return V2_ONLY_COMMANDS.contains(command)
                || SHARED_COMMANDS.contains(command)
                        && parsed.flags().stream()
                                .anyMatch(flag -> !SHARED_FLAGS.contains(flag.split("=", 2)[0]));
    }

    /**
     * Runs one command line.
     *
     * @param args the arguments after the program name, as byte strings
     * @return the exit code
     */
    public static int run(Terminal terminal, Map<String, String> environment, List<String> args) {
        return new V2Program(rootCommand(), EtcdRelease.VERSION, terminal, environment).run(args);
    }

    private static Command rootCommand() {
        List<Command> commands = new ArrayList<>();
        commands.add(backupCommand());
        commands.add(V2HealthCommand.command());
        commands.addAll(V2KeyCommands.commands());
        commands.addAll(V2WatchCommands.commands());
        commands.add(V2MemberCommands.command());
        commands.addAll(V2AuthCommands.commands());
        return Command.parent(
                        Product.CURRENT.client(),
                        "A simple command line client for etcd.",
                        "",
                        commands.toArray(new Command[0]))
                .withPersistentFlags(GLOBAL_FLAGS);
    }

    /** Returns the only v2 command that works on a data directory rather than a cluster. */
    private static Command backupCommand() {
        return Command.leaf(
                "backup",
                "backup an etcd directory",
                invocation ->
                        DataDirCommand.delegateToEtcdutl(
                                invocation, List.of("data-dir", "backup-dir"), "backup"),
                Flag.string("data-dir", "Path to the etcd data dir"),
                Flag.string("wal-dir", "Path to the etcd wal dir"),
                Flag.string("backup-dir", "Path to the backup dir"),
                Flag.string("backup-wal-dir", "Path to the backup wal dir"),
                Flag.bool("with-v3", "Backup v3 backend data"));
    }

    private static final Flag[] GLOBAL_FLAGS = {
        Flag.bool("debug", "output cURL commands which can be used to reproduce the request"),
        Flag.bool("no-sync", "don't synchronize cluster information before sending request"),
        Flag.of(
                        "output",
                        FlagType.STRING,
                        "simple",
                        "output response in the given format (simple, extended or json)")
                .withShorthand("o"),
        Flag.string(
                        "discovery-srv",
                        "domain name to query for SRV records describing cluster endpoints")
                .withShorthand("D"),
        Flag.bool("insecure-discovery", "accept insecure SRV records describing cluster endpoints"),
        Flag.string("peers", "DEPRECATED - \"--endpoints\" should be used instead")
                .withShorthand("C"),
        Flag.string("endpoint", "DEPRECATED - \"--endpoints\" should be used instead"),
        Flag.string(
                "endpoints",
                "a comma-delimited list of machine addresses in the cluster (default:"
                        + " \"http://127.0.0.1:2379,http://127.0.0.1:4001\")"),
        Flag.string("cert-file", "identify HTTPS client using this SSL certificate file"),
        Flag.string("key-file", "identify HTTPS client using this SSL key file"),
        Flag.string("ca-file", "verify certificates of HTTPS-enabled servers using this CA bundle"),
        Flag.string(
                        "username",
                        "provide username[:password] and prompt if password is not" + " supplied.")
                .withShorthand("u"),
        Flag.of("timeout", FlagType.DURATION, "2s", "connection timeout per request"),
        Flag.of(
                "total-timeout",
                FlagType.DURATION,
                "5s",
                "timeout for the command execution (except watch)")
    };
}
