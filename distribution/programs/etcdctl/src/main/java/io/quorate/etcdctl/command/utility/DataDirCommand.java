package io.quorate.etcdctl.command.utility;

import io.quorate.api.common.Latin1Strings;
import io.quorate.api.common.Product;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagType;
import io.quorate.cli.terminal.ExitException;
import io.quorate.etcdctl.util.ChildProcess;
import io.quorate.etcdctl.util.ChildProcess.ExecException;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The data directory commands of older etcdctl releases. They delegate to {@code etcdutl}, so that
 * the client does not have to load storage plugins.
 */
public final class DataDirCommand {
    private static final String DATA_DIR = "data-dir";
    private static final Flag NO_TTL = Flag.bool("no-ttl", "Do not convert TTL keys");

    private DataDirCommand() {}

    /**
     * Returns the {@code migrate} command. The help omits it, because etcd's etcdctl no longer
     * lists it.
     */
    public static Command migrate() {
        return Command.leaf(
                "migrate",
                "Migrates keys in a v2 store to a mvcc store",
                invocation ->
                        delegateToEtcdutl(invocation, List.of(DATA_DIR), "migrate", "--v2-keys"),
                Flag.string(DATA_DIR, "Path to the data directory"),
                NO_TTL,
                Flag.string("transformer", "Path to the user-provided transformer program"),
                Flag.string("wal-dir", "Path to the WAL directory"));
    }

    /** Returns the {@code snapshot status} command of etcdctl 3.5. */
    public static Command snapshotStatus() {
        return Command.leaf(
                "status <filename>",
                "[deprecated] Gets backend snapshot status of a given file",
                invocation ->
                        runSnapshotCommand(
                                invocation,
                                "--legacy-output",
                                "--write-out=" + invocation.flags().getString("write-out")));
    }

    /** Returns the {@code snapshot restore} command of etcdctl 3.5. */
    public static Command snapshotRestore() {
        return Command.leaf(
                "restore <filename> [options]",
                "[deprecated] Restores an etcd member snapshot to an etcd directory",
                DataDirCommand::runSnapshotCommand,
                Flag.string(DATA_DIR, "Path to the data directory"),
                Flag.string("wal-dir", "Path to the WAL directory (use --data-dir if none given)"),
                Flag.of(
                        "initial-cluster",
                        FlagType.STRING,
                        "default=http://localhost:" + Product.CURRENT.peerPort(),
                        "Members of the restored cluster"),
                Flag.of(
                        "initial-cluster-token",
                        FlagType.STRING,
                        "etcd-cluster",
                        "Token of the restored cluster"),
                Flag.of(
                        "initial-advertise-peer-urls",
                        FlagType.STRING,
                        "http://localhost:" + Product.CURRENT.peerPort(),
                        "Peer URLs of this member"),
                Flag.of("name", FlagType.STRING, "default", "Name of this member"),
                Flag.bool("skip-hash-check", "Accept a copy from a data directory"),
                Flag.of(
                        "bump-revision",
                        FlagType.UINT,
                        "0",
                        "Amount to add to the revision. If unset, it rises above all earlier revisions"),
                Flag.bool("mark-compacted", "Compact at the revision that --bump-revision sets"),
                Flag.of("initial-memory-map-size", FlagType.UINT, "0", "Has no effect"));
    }

    private static void runSnapshotCommand(Invocation invocation, String... extraFlags) {
        String name = invocation.command().name();
        invocation
                .terminal()
                .printlnErr("Deprecated: Use `etcdutl snapshot " + name + "` instead.\n");
        String file =
                invocation.requireArgument("snapshot " + name + " requires exactly one argument");
        List<String> args = commandLine(invocation, "snapshot", name);
        args.addAll(List.of(extraFlags));
        args.addAll(List.of("--", file));
        run(invocation, args);
    }

    /**
     * Runs an {@code etcdutl} command with the flags of this invocation, and exits with its exit
     * code.
     *
     * @param requiredFlags the flags that must be set
     */
    public static void delegateToEtcdutl(
            Invocation invocation, List<String> requiredFlags, String... command) {
        for (String flag : requiredFlags) {
            if (!invocation.flags().isSet(flag)) {
                throw new ExitException(
                        ExitException.ERROR, "required flag(s) \"" + flag + "\" not set");
            }
        }
        run(invocation, commandLine(invocation, command));
    }

    /** Runs an {@code etcdutl} command with the flags and the arguments of this invocation. */
    public static void delegateWithArguments(Invocation invocation, String command) {
        List<String> args = commandLine(invocation, command);
        args.add("--");
        args.addAll(invocation.arguments());
        run(invocation, args);
    }

    private static List<String> commandLine(Invocation invocation, String... command) {
        List<String> args = new ArrayList<>(List.of(Latin1Strings.encodeUtf8(etcdutlPath())));
        args.addAll(List.of(command));
        for (Flag flag : invocation.command().flags()) {
            if (!invocation.flags().isSet(flag.name())) continue;
            String value =
                    flag.isBoolean()
                            ? String.valueOf(invocation.flags().getBoolean(flag.name()))
                            : invocation.flags().getString(flag.name());
            args.add("--" + flag.name() + "=" + value);
        }
        return args;
    }

    private static void run(Invocation invocation, List<String> args) {
        invocation.terminal().flush();
        try {
            int exitCode = ChildProcess.runAttached(args);
            if (exitCode != 0) throw ExitException.silently(exitCode);
        } catch (ExecException e) {
            throw new ExitException(ExitException.ERROR, e.getMessage());
        }
    }

    /**
     * Locates {@code etcdutl} through the {@code quorate.home} property, which {@code bin/etcdctl}
     * sets.
     */
    private static String etcdutlPath() {
        String home = System.getProperty("quorate.home");
        String tool = Product.CURRENT.offlineTool();
        return home == null ? tool : Path.of(home, "bin", tool).toString();
    }
}
