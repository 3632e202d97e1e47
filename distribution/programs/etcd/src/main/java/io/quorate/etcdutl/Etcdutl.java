package io.quorate.etcdutl;

import io.quorate.api.common.Product;
import io.quorate.cli.Action;
import io.quorate.cli.CliDialect;
import io.quorate.cli.Command;
import io.quorate.cli.CompletionScript;
import io.quorate.cli.Invocation;
import io.quorate.cli.Program;
import io.quorate.cli.ValidatingAction;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagType;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.flag.UsageException;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.server.plugin.CryptoPlugins;

import java.util.List;
import java.util.Map;

/** Builds and runs the command tree of {@code etcdutl}. */
final class Etcdutl {
    /** Name of the output format flag. */
    static final String WRITE_OUT_FLAG = "write-out";

    /** Name of the file lock timeout flag. */
    static final String TIMEOUT_FLAG = "timeout";

    /** Name of the flag that selects the cryptography plugin. */
    static final String CRYPTO_PLUGIN_FLAG = "crypto-plugin";

    private final Program program;

    Etcdutl(Terminal terminal, Map<String, String> environment, Installation installation) {
        Command root =
                Command.parent(
                                Product.CURRENT.offlineTool(),
                                "An administrative command line tool for etcd3.",
                                "",
                                BackupCommand.command(installation),
                                BackupsCommands.command(installation),
                                CompletionScript.command(Product.CURRENT.offlineTool()),
                                DefragCommand.command(installation),
                                HashKvCommand.command(installation),
                                MigrateCommand.command(installation),
                                RollbackCommand.command(installation),
                                SnapshotCommands.command(installation),
                                SupportArchiveCommand.command(installation),
                                Command.leaf(
                                        "version",
                                        "Prints the version of etcdutl",
                                        invocation -> printVersion(invocation.terminal())))
                        .mapActions(action -> new WithCryptography(action, installation))
                        .withPersistentFlags(
                                Flag.of(
                                        CRYPTO_PLUGIN_FLAG,
                                        FlagType.STRING,
                                        installation
                                                .distribution()
                                                .value(CRYPTO_PLUGIN_FLAG)
                                                .orElse(CryptoPlugins.JDK),
                                        "plugin that supplies the JCA and JSSE providers"),
                                Flag.of(
                                        TIMEOUT_FLAG,
                                        FlagType.DURATION,
                                        "10s",
                                        "time to wait to obtain a file lock on db file, 0 to block"
                                                + " indefinitely"),
                                Flag.of(
                                                WRITE_OUT_FLAG,
                                                FlagType.STRING,
                                                "simple",
                                                "set the output format (fields, json, protobuf,"
                                                        + " simple, table)")
                                        .withShorthand("w")
                                        .withChoices(
                                                "fields", "json", "protobuf", "simple", "table"));
        program = new Program(root, List.of(), "", CliDialect.ETCDUTL, terminal, environment);
    }

    /**
     * Runs one command line.
     *
     * @param args the arguments after the program name, as byte strings
     * @return the exit code
     */
    int run(List<String> args) {
        return program.run(args);
    }

    /** Installs the cryptography plugin once a command's arguments have been validated. */
    private record WithCryptography(Action action, Installation installation)
            implements ValidatingAction {
        @Override
        public void validate(FlagValues values) throws UsageException {
            if (action instanceof ValidatingAction validating) validating.validate(values);
        }

        @Override
        public void run(Invocation invocation) {
            StorageFlags.installCryptography(invocation, installation);
            action.run(invocation);
        }
    }

    private static void printVersion(Terminal terminal) {
        terminal.println(Product.CURRENT.offlineTool() + " version: " + ServerVersion.ETCD);
        int end = ServerVersion.ETCD.lastIndexOf('.');
        terminal.println("API version: " + ServerVersion.ETCD.substring(0, end));
    }

    /** Returns an exception that exits with code 1. */
    static ExitException errorExit(String message) {
        return new ExitException(ExitException.ERROR, message);
    }
}
