package io.quorate.etcdctl.command.utility;

import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.terminal.ExitException;
import io.quorate.etcdctl.util.ChildProcess;
import io.quorate.etcdctl.util.ChildProcess.ExecException;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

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
        List<String> args = new ArrayList<>(List.of(etcdutlPath()));
        args.addAll(List.of(command));
        for (Flag flag : invocation.command().flags()) {
            if (!invocation.flags().isSet(flag.name())) continue;
            String value =
                    flag.isBoolean()
                            ? String.valueOf(invocation.flags().getBoolean(flag.name()))
                            : invocation.flags().getString(flag.name());
            args.add("--" + flag.name() + "=" + value);
        }
        invocation.terminal().flush();
        try {
            int exitCode = ChildProcess.run(args, Map.of());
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
        return home == null ? "etcdutl" : Path.of(home, "bin", "etcdutl").toString();
    }
}
